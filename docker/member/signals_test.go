package main

import (
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

func TestEveryStopSignalIsKnown(t *testing.T) {
	want := map[string]syscall.Signal{"": syscall.SIGTERM, "3": 3, "IOT": syscall.SIGABRT, "CLD": syscall.SIGCHLD, "POLL": syscall.SIGIO}
	// Bash has Docker's names, including those of the real-time signals.
	names, err := exec.Command("bash", "-c", "kill -l").Output()
	must(t, err)
	for fields := strings.Fields(string(names)); len(fields) > 0; fields = fields[2:] {
		number, _ := strconv.Atoi(strings.TrimSuffix(fields[0], ")"))
		want[fields[1]], want[strings.ToLower(fields[1][len("SIG"):])] = syscall.Signal(number), syscall.Signal(number)
	}
	expectEqual(t, "SIGRTMIN+3 in the list", want["SIGRTMIN+3"], 37)
	for name, signal := range want {
		expectEqual(t, name, parseSignal(name), signal)
	}
}
