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
	steps := []error{createFolders(), eachHandlerFile(repairScript), provideShell(), link("serf"), link("member-address")}
	if program := os.Getenv("WORKLOAD_PROGRAM"); program != "" {
		steps = append(steps, installWorkload(program))
	} else {
		steps = append(steps, link("handle"), link("agent"), link("task"), addUser(), eachHandlerFile(makeReadable))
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
	for _, folder := range []string{configFolder, handlerFolder, linkFolder, "/var/lib/serf", "/run/serf"} {
		steps = append(steps, os.MkdirAll(folder, 0o755))
	}
	for _, folder := range []string{"/var/lib/serf", "/run/serf"} {
		steps = append(steps, os.Chown(folder, agentID, agentID), os.Chmod(folder, 0o775))
	}
	// The image may have these folders already, for its owner alone.
	for _, folder := range []string{filepath.Dir(handlerFolder), handlerFolder} {
		if info, err := os.Stat(folder); err == nil {
			steps = append(steps, os.Chmod(folder, info.Mode()|0o111))
		}
	}
	return errors.Join(steps...)
}

// eachHandlerFile visits the handlers' folder and everything in it, except links.
func eachHandlerFile(visit func(path string, mode fs.FileMode) error) error {
	return filepath.Walk(handlerFolder, func(path string, info fs.FileInfo, err error) error {
		if err != nil || info.Mode()&fs.ModeSymlink != 0 {
			return err
		}
		return visit(path, info.Mode())
	})
}

// makeReadable undoes the strict umask of a checkout. A workload's image gets the stack's handlers with this already
// done, and its own files keep their mode.
func makeReadable(path string, mode fs.FileMode) error {
	if mode&0o100 != 0 {
		mode |= 0o111
	}
	return os.Chmod(path, mode|0o444)
}

const byteOrderMark = "\ufeff"

// repairScript undoes what editors and checkouts on Windows do to a script. A byte order mark hides its #! from the
// kernel, and a CR becomes a part of the interpreter's name, or of a command's last word.
func repairScript(path string, mode fs.FileMode) error {
	if !mode.IsRegular() {
		return nil
	}
	content, err := os.ReadFile(path)
	script := bytes.TrimPrefix(content, []byte(byteOrderMark))
	isScript := mode&0o111 != 0 || bytes.HasPrefix(script, []byte("#!"))
	if err != nil || !isScript || bytes.IndexByte(script, 0) >= 0 {
		return err
	}
	// A script that has a CR only in between, as in an HTTP request, means it.
	firstLine, _, _ := bytes.Cut(script, []byte("\n"))
	wholeLines := script[:bytes.LastIndexByte(script, '\n')+1]
	if bytes.HasSuffix(firstLine, []byte("\r")) || bytes.HasSuffix(wholeLines, []byte("\r\n")) {
		script = bytes.ReplaceAll(script, []byte("\r\n"), []byte("\n"))
	}
	if len(script) == len(content) {
		return nil
	}
	return os.WriteFile(path, script, mode)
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
