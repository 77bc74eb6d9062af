package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// The tests run this binary as the program. None starts the agent, which takes a fixed port and never exits; see
// test/live/long/apps/unhealthy.test.ts.
func TestMain(m *testing.M) {
	if os.Getenv("IS_PROGRAM") != "" {
		main()
		return
	}
	os.Exit(m.Run())
}

func TestTheCommandDoesNotFindItselfInItsParent(t *testing.T) {
	check := exec.Command(os.Args[0], "3", "10s", "sh", "-c", `echo "$0"; cat /proc/$PPID/cmdline`, "worker")
	check.Env = append(os.Environ(), "IS_PROGRAM=1")
	output, err := check.Output()
	if err != nil || strings.Trim(string(output), "\x00\n") != "worker" {
		t.Fatalf("got %q, %v", output, err)
	}
}

func TestACommandThatHangsFails(t *testing.T) {
	if err := run([]string{"sleep", "60"}, 50*time.Millisecond); err == nil || err.Error() != "no result after 50ms" {
		t.Fatal(err)
	}
}
