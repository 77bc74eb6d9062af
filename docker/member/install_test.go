package main

import (
	"os"
	"testing"

	"serf-member/internal/container"
	"serf-member/internal/expect"
	"serf-member/internal/workload"
)

func (c *testContainer) expectLink(path string) {
	c.t.Helper()
	target, _ := os.Readlink(c.root + path)
	expect.Equal(c.t, "the target of "+path, target, container.OwnPath)
}

func TestInstallTurnsAnEmptyImageIntoThatOfAMember(t *testing.T) {
	inSandbox(t)
	c := newContainer(t)
	c.hasShell = false
	c.write("/etc/passwd", "root:x:0:0::/:/bin/sh", 0o644)
	c.write(container.HandlerFolder+"/windows", "#!/bin/sh\r\necho\r\n", 0o700)
	c.write(container.HandlerFolder+"/data", "a\r\nb\r\n", 0o600)
	c.succeed("install")

	for _, command := range []string{"agent", "task", "handle", "serf", "member-address"} {
		c.expectLink(container.LinkFolder + "/" + command)
	}
	c.expectLink(container.ShellPath)
	expect.Equal(t, "the users", c.read("/etc/passwd"), "root:x:0:0::/:/bin/sh\nserf:x:7946:7946:Serf agent:/var/lib/serf:/bin/false\n")
	expect.Equal(t, "the groups", c.read("/etc/group"), "serf:x:7946:\n")
	expect.Equal(t, "a script", c.read(container.HandlerFolder+"/windows"), "#!/bin/sh\necho\n")
	expect.Equal(t, "another file", c.read(container.HandlerFolder+"/data"), "a\r\nb\r\n")
	for path, mode := range map[string]os.FileMode{
		container.HandlerFolder + "/windows": 0o755, container.HandlerFolder + "/data": 0o644,
		"/var/lib/serf": 0o775, "/run/serf": 0o775, "/tmp": 0o777 | os.ModeSticky,
	} {
		c.expectMode(path, mode)
	}
}

func TestInstallKeepsTheFilesOfAWorkloadsImage(t *testing.T) {
	inSandbox(t)
	c := newContainer(t)
	c.hasShell = false
	const program = `{"Cmd":["server"]}`
	c.env = []string{"WORKLOAD_PROGRAM=" + program}
	own := []string{container.ShellPath, "/etc/passwd", container.LinkFolder + "/agent", container.LinkFolder + "/task"}
	for _, path := range append(own, container.LinkFolder+"/handle") {
		c.write(path, "the image's own", 0o755)
	}
	refused := c.run("install")
	expect.Equal(t, "the exit code", refused.code, 1)
	expect.Text(t, refused.stderr, "event handlers need that path")
	expect.Equal(t, "the file in the way", c.read(container.LinkFolder+"/handle"), "the image's own")

	expect.NoError(t, os.Remove(c.root+container.LinkFolder+"/handle"))
	c.succeed("install")
	c.expectLink(container.LinkFolder + "/handle")
	for _, path := range own {
		expect.Equal(t, path, c.read(path), "the image's own")
	}

	c.env = []string{`WORKLOAD_PROGRAM={"Cmd":["agent"]}`}
	expect.Text(t, c.run("install").stderr, "already that of a member with a workload")
	expect.Equal(t, "the image's program", c.read(workload.ImageProgramPath), program)
}

func TestInstallKeepsTheModesOfTheImagesOwnFiles(t *testing.T) {
	inSandbox(t)
	for name, env := range map[string][]string{"a runtime image": nil, "a workload": {"WORKLOAD_PROGRAM={}"}} {
		t.Run(name, func(t *testing.T) {
			c := newContainer(t)
			c.env = env
			modes := map[string]os.FileMode{"/etc/serf/secret": 0o600, "/etc/serf/own/script": 0o700}
			if env != nil {
				modes[container.HandlerFolder+"/secret"], modes[container.HandlerFolder+"/script"] = 0o600, 0o700
			}
			for path, mode := range modes {
				c.write(path, "#!/bin/sh\r\n", mode)
			}
			expect.NoError(t, os.Chmod(c.root+"/etc/serf", 0o700))
			c.succeed("install")
			for path, mode := range modes {
				c.expectMode(path, mode)
			}
			expect.Equal(t, "a script that is no handler", c.read("/etc/serf/own/script"), "#!/bin/sh\r\n")
			// Any user must reach the configuration below it.
			c.expectMode("/etc/serf", 0o711)
		})
	}
}

func TestAHandlerFromWindowsRunsOrIsRefused(t *testing.T) {
	inSandbox(t)
	const byteOrderMark = "\ufeff"
	const body, windowsBody = "if true; then\necho yes\nfi\n", "if true; then\r\necho yes\r\nfi\r\n"
	const notText, notPlain = "is neither a Linux program nor a script in UTF-8", "has a byte order mark or a CR in its first line"
	tests := map[string]struct{ script, stdout, problem string }{
		"crlf":           {script: "#!/bin/sh\r\n" + windowsBody, stdout: "yes\n"},
		"bare-crlf":      {script: windowsBody, stdout: "yes\n"},
		"crlf-below":     {script: "#!/bin/sh\n" + windowsBody, stdout: "yes\n"},
		"mark":           {script: byteOrderMark + "#!/bin/cat\n", stdout: "#!/bin/cat\n"},
		"bare-mark":      {script: byteOrderMark + body, stdout: "yes\n"},
		"mark-and-crlf":  {script: byteOrderMark + "#!/bin/sh\r\n" + windowsBody, stdout: "yes\n"},
		"intended-cr":    {script: "#!/bin/sh\necho 'yes\r\n'\n", stdout: "yes\r\n\n"},
		"with-a-payload": {script: "#!/bin/sh\ntail -c 3 $0; exit\n\x00\r\n", stdout: "\x00\r\n"},
		"utf-16":         {script: "\xff\xfe#\x00!\x00\r\x00\n\x00", problem: notText},
		"only-cr":        {script: "#!/bin/sh\recho yes\r", problem: notPlain},
		"link":           {problem: notPlain},
	}
	c := newContainer(t)
	for name, test := range tests {
		if test.script != "" {
			c.write(container.HandlerFolder+"/"+name, test.script, 0o755)
		}
	}
	c.write("/target", byteOrderMark+body, 0o755)
	expect.NoError(t, os.Symlink("/target", c.root+container.HandlerFolder+"/link"))
	c.succeed("install")
	for name, test := range tests {
		if test.problem != "" {
			expect.Text(t, c.run("check-handlers", name).stdout, test.problem)
			continue
		}
		c.succeed("check-handlers", name)
		expect.Equal(t, name, c.run("handle", name, "30"), outcome{stdout: test.stdout})
	}
}

func TestHandlersThatCannotRunAreNamed(t *testing.T) {
	inSandbox(t)
	c := newContainer(t)
	c.hasShell = false
	c.write(container.HandlerFolder+"/hosts", "#!"+container.OwnPath+" hosts\n", 0o755)
	c.write(container.HandlerFolder+"/script", "echo\n", 0o755)
	c.write(container.HandlerFolder+"/ruby", "#!/usr/bin/ruby\n", 0o755)
	c.write(container.HandlerFolder+"/text", "#!/bin/sh\n", 0o644)
	expect.NoError(t, os.Symlink(container.OwnPath, c.root+container.HandlerFolder+"/binary"))
	c.succeed("install")
	c.write(container.HandlerFolder+"/private", "#!/bin/sh\n", 0o055)
	expect.Equal(t, "handlers that can run", c.succeed("check-handlers", "hosts", "binary"), "")
	expect.Equal(t, "the others", c.run("check-handlers", "script", "ruby", "text", "private", "missing", "hosts"), outcome{code: 1, stdout: "" +
		"script needs /bin/sh, which the image does not have\n" +
		"ruby needs /usr/bin/ruby, which the image does not have\n" +
		"text has a file /etc/serf/handlers/text that is not executable\n" +
		"private has a file /etc/serf/handlers/private that the user 7946 may not read and run; give it the mode 755\n" +
		"missing has no file /etc/serf/handlers/missing\n"})
}
