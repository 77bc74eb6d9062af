package main

import (
	"os"
	"testing"

	"serf-member/internal/container"
	"serf-member/internal/expect"
)

// deploy gives the container an edition whose scripts print its name.
func (c *testContainer) deploy(edition string, scripts ...string) {
	for _, script := range scripts {
		c.write(container.ConfigFolder+"/editions/"+edition+"/"+script, "#!/bin/sh\necho "+edition+"\n", 0o755)
	}
	c.write("/run/serf/edition", "editions/"+edition+"\n", 0o644)
}

func TestAHandlerRunsInTheNewestEditionThatHasIt(t *testing.T) {
	inSandbox(t)
	c := newContainer(t)
	c.succeed("install")
	c.deploy("a", "old", "kept")
	expect.Equal(t, "the first edition", c.succeed("handle", "old", "30"), "a\n")

	c.write("/run/serf/edition", "editions/", 0o644)
	expect.Equal(t, "while the file is written", c.succeed("handle", "kept", "30"), "a\n")
	c.deploy("b", "renamed", "kept")
	expect.Equal(t, "before Serf has reloaded", c.succeed("handle", "old", "30"), "a\n")
	expect.Equal(t, "afterwards", c.succeed("handle", "renamed", "30"), "b\n")

	expect.NoError(t, os.Remove(c.root+container.HandlerFolder+"/kept"))
	c.write(container.HandlerFolder+"/kept", "#!/bin/sh\necho changed\n", 0o755)
	expect.Equal(t, "a script that was changed in the container", c.succeed("handle", "kept", "30"), "b\n")
}

func TestAFileOfAnEditionCanBecomeAFolderAndBack(t *testing.T) {
	inSandbox(t)
	c := newContainer(t)
	c.write(container.HandlerFolder+"/main", "#!/bin/sh\ncd "+container.HandlerFolder+"; ./lib 2> /dev/null || lib/helper\n", 0o755)
	c.succeed("install")
	for _, edition := range [][2]string{{"a", "lib"}, {"b", "lib/helper"}, {"c", "lib"}} {
		c.deploy(edition[0], edition[1])
		expect.Equal(t, edition[1], c.succeed("handle", "main", "30"), edition[0]+"\n")
	}
}
