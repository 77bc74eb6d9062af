package edition

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"serf-member/internal/container"
	"serf-member/internal/disk"
)

// Has the image's own handlers once more, for when an edition no longer overrides one, or a tmpfs hides them all.
const imageFolder = "/etc/serf/image-handlers"

// Install prepares the handler folder of an image, so that the agent's group can put links into it.
func Install() error {
	if err := os.RemoveAll(imageFolder); err != nil {
		return err
	}
	return filepath.Walk(container.HandlerFolder+"/", func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		second := imageFolder + strings.TrimPrefix(path, container.HandlerFolder)
		if !info.IsDir() {
			return os.Link(path, second)
		}
		if isPrivate := info.Mode()&0o001 == 0; isPrivate {
			return fs.SkipDir
		}
		share := func(folder string, access fs.FileMode) error {
			return errors.Join(os.Chown(folder, -1, container.AgentID), os.Chmod(folder, info.Mode()|access))
		}
		return errors.Join(os.Mkdir(second, 0o700), share(second, 0o050), share(path, 0o070))
	})
}

// link fills the handler folder. A workload's `files` take precedence, then the edition, then the image. An empty edition
// stands for the present one.
func link(edition string) error {
	if edition != "" {
		if err := replaceWithLink(currentPath, edition); err != nil {
			return err
		}
	}
	// See lib/cluster/containers/workload.ts.
	var settings struct{ HandlerFiles []string }
	if err := json.Unmarshal([]byte(cmp.Or(os.Getenv(container.SettingsVariable), "{}")), &settings); err != nil {
		return err
	}
	return linkFolder("", settings.HandlerFiles)
}

func linkFolder(folder string, uploaded []string) error {
	present, inEdition, inImage := list(container.HandlerFolder, folder), list(currentPath, folder), list(imageFolder, folder)
	var steps []error
	for _, name := range namesIn(present, inEdition, inImage) {
		path := filepath.Join(container.HandlerFolder, folder, name)
		ofEdition, ofImage := filepath.Join(currentPath, folder, name), filepath.Join(imageFolder, folder, name)
		target, _ := os.Readlink(path)
		isFree := present[name] == nil || target == ofEdition
		switch {
		case slices.Contains(uploaded, path):
		case isFolder(inEdition[name]) && (isFolder(present[name]) || isFolder(inImage[name])):
			steps = append(steps, makeWritable(path, present[name]), linkFolder(filepath.Join(folder, name), uploaded))
		case inEdition[name] != nil:
			steps = append(steps, replaceWithLink(path, ofEdition))
		case isFolder(present[name]):
			steps = append(steps, linkFolder(filepath.Join(folder, name), uploaded))
		case isFree && inImage[name] != nil:
			steps = append(steps, replaceWithLink(path, ofImage))
		case isFree:
			steps = append(steps, os.Remove(path))
		}
	}
	return errors.Join(steps...)
}

type entries map[string]fs.DirEntry

// list returns nothing for a folder that is missing, or private to another user of the image.
func list(root, folder string) entries {
	found, _ := os.ReadDir(filepath.Join(root, folder))
	byName := entries{}
	for _, entry := range found {
		byName[entry.Name()] = entry
	}
	return byName
}

func namesIn(folders ...entries) []string {
	all := entries{}
	for _, folder := range folders {
		maps.Copy(all, folder)
	}
	return slices.Sorted(maps.Keys(all))
}

func isFolder(entry fs.DirEntry) bool { return entry != nil && entry.IsDir() }

// makeWritable provides a real folder at the path, in which files of several origins can meet.
func makeWritable(path string, present fs.DirEntry) error {
	const mayWrite = 2
	if !isFolder(present) {
		return errors.Join(disk.Remove(path), os.Mkdir(path, 0o755))
	}
	if syscall.Access(path, mayWrite) == nil {
		return nil
	}
	// Docker has created the folder for `files`, so only root can write to it.
	original := disk.Sibling(path, "uploaded")
	if err := os.Rename(path, original); err != nil {
		return err
	}
	return os.CopyFS(path, os.DirFS(original))
}

// replaceWithLink leaves no moment in which a file is missing.
func replaceWithLink(path, target string) error {
	if present, _ := os.Readlink(path); present == target {
		return nil
	}
	temporary := disk.Sibling(path, "new")
	// The link fails if this does.
	os.Remove(temporary)
	if err := os.Symlink(target, temporary); err != nil {
		return err
	}
	// A file cannot be renamed to a folder's name. So the rename fails if this does.
	if info, err := os.Lstat(path); err == nil && info.IsDir() {
		os.RemoveAll(path)
	}
	return os.Rename(temporary, path)
}
