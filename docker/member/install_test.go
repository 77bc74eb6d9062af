package main

import (
	"os"
	"testing"
)

func (c *container) expectLink(path string) {
	c.t.Helper()
	target, _ := os.Readlink(c.root + path)
	expectEqual(c.t, "the target of "+path, target, ownPath)
}

func TestInstallTurnsAnEmptyImageIntoThatOfAMember(t *testing.T) {
	inSandbox(t)
	c := newContainer(t)
	c.hasShell = false
	c.write("/etc/passwd", "root:x:0:0::/:/bin/sh", 0o644)
	c.write(handlerFolder+"/windows", "#!/bin/sh\r\necho\r\n", 0o700)
	c.write(handlerFolder+"/data", "a\r\nb\r\n", 0o600)
	c.succeed("install")

	for _, command := range []string{"agent", "task", "handle", "serf", "member-address"} {
		c.expectLink(linkFolder + "/" + command)
	}
	c.expectLink(shellPath)
	expectEqual(t, "the users", c.read("/etc/passwd"), "root:x:0:0::/:/bin/sh\nserf:x:7946:7946:Serf agent:/var/lib/serf:/bin/false\n")
	expectEqual(t, "the groups", c.read("/etc/group"), "serf:x:7946:\n")
	expectEqual(t, "a script", c.read(handlerFolder+"/windows"), "#!/bin/sh\necho\n")
	expectEqual(t, "another file", c.read(handlerFolder+"/data"), "a\r\nb\r\n")
	for path, mode := range map[string]os.FileMode{
		handlerFolder + "/windows": 0o755, handlerFolder + "/data": 0o644,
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
	own := []string{shellPath, "/etc/passwd", linkFolder + "/agent", linkFolder + "/task"}
	for _, path := range append(own, linkFolder+"/handle") {
		c.write(path, "the image's own", 0o755)
	}
	refused := c.run("install")
	expectEqual(t, "the exit code", refused.code, 1)
	expectText(t, refused.stderr, "event handlers need that path")
	expectEqual(t, "the file in the way", c.read(linkFolder+"/handle"), "the image's own")

	must(t, os.Remove(c.root+linkFolder+"/handle"))
	c.succeed("install")
	c.expectLink(linkFolder + "/handle")
	for _, path := range own {
		expectEqual(t, path, c.read(path), "the image's own")
	}

	c.env = []string{`WORKLOAD_PROGRAM={"Cmd":["agent"]}`}
	expectText(t, c.run("install").stderr, "already that of a member with a workload")
	expectEqual(t, "the image's program", c.read(imageProgramPath), program)
}

func TestInstallKeepsTheModesOfTheImagesOwnFiles(t *testing.T) {
	inSandbox(t)
	for name, env := range map[string][]string{"a runtime image": nil, "a workload": {"WORKLOAD_PROGRAM={}"}} {
		t.Run(name, func(t *testing.T) {
			c := newContainer(t)
			c.env = env
			modes := map[string]os.FileMode{"/etc/serf/secret": 0o600, "/etc/serf/own/script": 0o700}
			if env != nil {
				modes[handlerFolder+"/secret"], modes[handlerFolder+"/script"] = 0o600, 0o700
			}
			for path, mode := range modes {
				c.write(path, "#!/bin/sh\r\n", mode)
			}
			must(t, os.Chmod(c.root+"/etc/serf", 0o700))
			c.succeed("install")
			for path, mode := range modes {
				c.expectMode(path, mode)
			}
			expectEqual(t, "a script that is no handler", c.read("/etc/serf/own/script"), "#!/bin/sh\r\n")
			// Any user must reach the configuration below it.
			c.expectMode("/etc/serf", 0o711)
		})
	}
}

func TestAHandlerFromWindowsRunsOrIsRefused(t *testing.T) {
	inSandbox(t)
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
			c.write(handlerFolder+"/"+name, test.script, 0o755)
		}
	}
	c.write("/target", byteOrderMark+body, 0o755)
	must(t, os.Symlink("/target", c.root+handlerFolder+"/link"))
	c.succeed("install")
	for name, test := range tests {
		if test.problem != "" {
			expectText(t, c.run("check-handlers", name).stdout, test.problem)
			continue
		}
		c.succeed("check-handlers", name)
		expectEqual(t, name, c.run("handle", name, "30"), outcome{stdout: test.stdout})
	}
}

func TestHandlersThatCannotRunAreNamed(t *testing.T) {
	inSandbox(t)
	c := newContainer(t)
	c.hasShell = false
	c.write(handlerFolder+"/hosts", "#!"+ownPath+" hosts\n", 0o755)
	c.write(handlerFolder+"/script", "echo\n", 0o755)
	c.write(handlerFolder+"/ruby", "#!/usr/bin/ruby\n", 0o755)
	c.write(handlerFolder+"/text", "#!/bin/sh\n", 0o644)
	must(t, os.Symlink(ownPath, c.root+handlerFolder+"/binary"))
	c.succeed("install")
	c.write(handlerFolder+"/private", "#!/bin/sh\n", 0o055)
	expectEqual(t, "handlers that can run", c.succeed("check-handlers", "hosts", "binary"), "")
	expectEqual(t, "the others", c.run("check-handlers", "script", "ruby", "text", "private", "missing", "hosts"), outcome{code: 1, stdout: "" +
		"script needs /bin/sh, which the image does not have\n" +
		"ruby needs /usr/bin/ruby, which the image does not have\n" +
		"text has a file /etc/serf/handlers/text that is not executable\n" +
		"private has a file /etc/serf/handlers/private that the user 7946 may not read and run; give it the mode 755\n" +
		"missing has no file /etc/serf/handlers/missing\n"})
}
