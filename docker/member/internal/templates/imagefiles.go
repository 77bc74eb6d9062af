package templates

// Docker fills a new volume with the image's files, and the volume then hides them. So only a list from the image's build
// can tell such a default, which a template replaces, from the state that a program has left in the volume.

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

const imageFilesPath = "/etc/serf/image-files"

// These have most of the files, and are no place for a volume.
var systemFolders = []string{"/proc", "/sys", "/dev", "/bin", "/lib", "/lib64", "/usr/bin", "/usr/lib", "/usr/lib64"}

// ListImageFiles is a step of the image's build.
func ListImageFiles() error {
	var list []byte
	// A folder that cannot be read is left out.
	filepath.Walk("/", func(path string, info fs.FileInfo, err error) error {
		if slices.Contains(systemFolders, path) && err == nil && info.IsDir() {
			return filepath.SkipDir
		}
		if err == nil && info.Mode().IsRegular() {
			list = append(list, fingerprint(path, info)...)
		}
		return nil
	})
	return os.WriteFile(imageFilesPath, list, 0o644)
}

func isFromImage(path string, info fs.FileInfo) bool {
	path, _ = filepath.EvalSymlinks(path)
	list, _ := os.ReadFile(imageFilesPath)
	return bytes.Contains(list, fingerprint(path, info))
}

// fingerprint has whole seconds, as an image's layer does.
func fingerprint(path string, info fs.FileInfo) []byte {
	return fmt.Appendf(nil, "%.16s\n", checksum(fmt.Append(nil, path, " ", info.Size(), info.ModTime().Unix())))
}
