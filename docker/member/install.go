package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/edition"
	"serf-member/internal/exit"
	"serf-member/internal/handler"
	"serf-member/internal/proc"
	"serf-member/internal/templates"
	"serf-member/internal/workload"
)

// install is the one step of a Dockerfile that turns any image into that of a member. For a workload, the build
// argument WORKLOAD_PROGRAM has the workload.ImageProgram as JSON.
func install([]string) int {
	// A build is the last step before running members are replaced by ones that would refuse to start.
	steps := []error{proc.CheckSignals(), createFolders(), eachHandlerFile(handler.RepairScript), provideShell(), link("serf"), link("member-address")}
	if program := os.Getenv("WORKLOAD_PROGRAM"); program != "" {
		steps = append(steps, installWorkload(program))
	} else {
		steps = append(steps, link("handle"), link("agent"), link("task"), addUser(), eachHandlerFile(makeReadable))
		steps = append(steps, os.MkdirAll("/tmp", 0o777), os.Chmod("/tmp", 0o777|os.ModeSticky))
	}
	return exit.Of(errors.Join(append(steps, edition.Install())...))
}

func installWorkload(program string) error {
	if _, err := os.Stat(workload.ImageProgramPath); err == nil {
		return errors.New("the image is already that of a member with a workload; name the image that it was made from")
	}
	handlePath := filepath.Join(container.LinkFolder, "handle")
	if target, _ := os.Readlink(handlePath); target != container.OwnPath && disk.Exists(handlePath) {
		return fmt.Errorf("the image has a file %s, but event handlers need that path; rename the file", handlePath)
	}
	return errors.Join(
		link("handle"),
		os.WriteFile(workload.ImageProgramPath, []byte(program), 0o644),
		os.Chmod(container.SharedFolder, container.OpenFolderMode),
		templates.ListImageFiles(),
	)
}

// createFolders gives the agent's group write access, because a workload runs as any user, with that group added.
func createFolders() error {
	var steps []error
	for _, folder := range []string{container.ConfigFolder, container.HandlerFolder, container.LinkFolder, container.SharedFolder, container.WorkloadFolder, "/run/serf"} {
		steps = append(steps, os.MkdirAll(folder, 0o755))
	}
	for _, folder := range []string{container.SharedFolder, container.WorkloadFolder, "/run/serf"} {
		steps = append(steps, os.Chown(folder, container.AgentID, container.AgentID), os.Chmod(folder, 0o775))
	}
	// The image may have these folders already, for its owner alone.
	for _, folder := range []string{filepath.Dir(container.HandlerFolder), container.HandlerFolder} {
		if info, err := os.Stat(folder); err == nil {
			steps = append(steps, os.Chmod(folder, info.Mode()|0o111))
		}
	}
	return errors.Join(steps...)
}

// eachHandlerFile visits the handlers' folder and everything in it, except links.
func eachHandlerFile(visit func(path string, mode fs.FileMode) error) error {
	return filepath.Walk(container.HandlerFolder, func(path string, info fs.FileInfo, err error) error {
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

// provideShell lets Serf start handlers in an image without a shell; see handler.RunAsShell.
func provideShell() error {
	if disk.Exists(container.ShellPath) {
		return nil
	}
	return errors.Join(disk.Remove(container.ShellPath), os.MkdirAll(filepath.Dir(container.ShellPath), 0o755), os.Symlink(container.OwnPath, container.ShellPath))
}

func link(command string) error {
	path := filepath.Join(container.LinkFolder, command)
	return errors.Join(disk.Remove(path), os.Symlink(container.OwnPath, path))
}

// addUser names the agent's user and group, for handlers that look them up.
func addUser() error {
	return errors.Join(
		appendLine("/etc/group", fmt.Sprintf("serf:x:%d:", container.AgentID)),
		appendLine("/etc/passwd", fmt.Sprintf("serf:x:%d:%[1]d:Serf agent:/var/lib/serf:/bin/false", container.AgentID)),
	)
}

func appendLine(path, line string) error {
	content, _ := os.ReadFile(path)
	if len(content) > 0 && !bytes.HasSuffix(content, []byte("\n")) {
		content = append(content, '\n')
	}
	return os.WriteFile(path, append(content, line+"\n"...), 0o644)
}
