package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// The folder of the links through which this program is run.
const linkFolder = "/usr/local/bin"

// install is the one step of a Dockerfile that turns any image into that of a member. For a workload, the build
// argument WORKLOAD_PROGRAM has the imageProgram as JSON.
func install([]string) int {
	steps := []error{createFolders(), prepareHandlers(), provideShell(), link("serf"), link("member-address")}
	if program := os.Getenv("WORKLOAD_PROGRAM"); program != "" {
		steps = append(steps, installWorkload(program))
	} else {
		steps = append(steps, link("handle"), link("agent"), link("task"), addUser())
		steps = append(steps, os.MkdirAll("/tmp", 0o777), os.Chmod("/tmp", 0o777|os.ModeSticky))
	}
	if err := errors.Join(steps...); err != nil {
		return failure(err)
	}
	return 0
}

func installWorkload(program string) error {
	if _, err := os.Stat(imageProgramPath); err == nil {
		return errors.New("the image is already that of a member with a workload; name the image that it was made from")
	}
	handlePath := filepath.Join(linkFolder, "handle")
	if target, _ := os.Readlink(handlePath); target != ownPath && exists(handlePath) {
		return fmt.Errorf("the image has a file %s, but event handlers need that path; rename the file", handlePath)
	}
	return errors.Join(link("handle"), os.WriteFile(imageProgramPath, []byte(program), 0o644))
}

// createFolders gives the agent's group write access, because a workload runs as any user, with that group added.
func createFolders() error {
	var steps []error
	for _, folder := range []string{configFolder, linkFolder, "/var/lib/serf", "/run/serf"} {
		steps = append(steps, os.MkdirAll(folder, 0o755))
	}
	for _, folder := range []string{"/var/lib/serf", "/run/serf"} {
		steps = append(steps, os.Chown(folder, agentID, agentID), os.Chmod(folder, 0o775))
	}
	return errors.Join(steps...)
}

// prepareHandlers repairs what a checkout does to scripts. With a strict umask only their owner can read them. On Windows
// their lines may end in CR LF, and the kernel would look for an interpreter whose name ends in CR.
func prepareHandlers() error {
	return filepath.WalkDir(filepath.Dir(handlerFolder), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.Type()&fs.ModeSymlink != 0 {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		mode := info.Mode().Perm() | 0o444
		if mode&0o100 != 0 {
			mode |= 0o111
		}
		if err := os.Chmod(path, mode); err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		firstLine, _, _ := bytes.Cut(content, []byte("\n"))
		if bytes.HasPrefix(firstLine, []byte("#!")) && bytes.HasSuffix(firstLine, []byte("\r")) {
			return os.WriteFile(path, bytes.ReplaceAll(content, []byte("\r\n"), []byte("\n")), mode)
		}
		return err
	})
}

// provideShell lets Serf start handlers in an image without a shell; see runHandlerCommand.
func provideShell() error {
	if exists(shellPath) {
		return nil
	}
	os.Remove(shellPath)
	return errors.Join(os.MkdirAll(filepath.Dir(shellPath), 0o755), os.Symlink(ownPath, shellPath))
}

func link(command string) error {
	path := filepath.Join(linkFolder, command)
	os.Remove(path)
	return os.Symlink(ownPath, path)
}

// addUser names the agent's user and group, for handlers that look them up.
func addUser() error {
	return errors.Join(
		appendLine("/etc/group", fmt.Sprintf("serf:x:%d:", agentID)),
		appendLine("/etc/passwd", fmt.Sprintf("serf:x:%d:%[1]d:Serf agent:/var/lib/serf:/bin/false", agentID)),
	)
}

func appendLine(path, line string) error {
	content, _ := os.ReadFile(path)
	if len(content) > 0 && !bytes.HasSuffix(content, []byte("\n")) {
		content = append(content, '\n')
	}
	return os.WriteFile(path, append(content, line+"\n"...), 0o644)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
