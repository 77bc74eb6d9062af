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
	expectEqual(t, "handlers that can run", c.succeed("check-handlers", "hosts", "binary"), "")
	expectEqual(t, "the others", c.run("check-handlers", "script", "ruby", "text", "missing", "hosts"), outcome{code: 1, stdout: "" +
		"script needs /bin/sh, which the image does not have\n" +
		"ruby needs /usr/bin/ruby, which the image does not have\n" +
		"text has a file /etc/serf/handlers/text that is not executable\n" +
		"missing has no file /etc/serf/handlers/missing\n"})
}
