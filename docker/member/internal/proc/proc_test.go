package proc

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"serf-member/internal/disk"
	"serf-member/internal/expect"
	"serf-member/internal/logs"
)

func TestEveryStopSignalIsKnown(t *testing.T) {
	want := map[string]syscall.Signal{"": syscall.SIGTERM, "3": 3, "IOT": syscall.SIGABRT, "CLD": syscall.SIGCHLD, "POLL": syscall.SIGIO}
	// Bash has Docker's names, including those of the real-time signals.
	names, err := exec.Command("bash", "-c", "kill -l").Output()
	expect.NoError(t, err)
	for fields := strings.Fields(string(names)); len(fields) > 0; fields = fields[2:] {
		number, _ := strconv.Atoi(strings.TrimSuffix(fields[0], ")"))
		want[fields[1]], want[strings.ToLower(fields[1][len("SIG"):])] = syscall.Signal(number), syscall.Signal(number)
	}
	expect.Equal(t, "SIGRTMIN+3 in the list", want["SIGRTMIN+3"], 37)
	for name, signal := range want {
		expect.Equal(t, name, ParseSignal(name), signal)
	}
}

func TestASignalThatFailsIsLoggedUnlessTheProcessIsGone(t *testing.T) {
	var log strings.Builder
	previous := logs.Writer
	defer func() { logs.Writer = previous }()
	logs.Writer = func() io.Writer { return &log }
	const noProcess, noSignal = 1<<22 + 1, 99

	expect.Equal(t, "a signal to nobody", Send(noProcess, 0), false)
	expect.Equal(t, "a signal to this process", Send(os.Getpid(), 0), true)
	expect.Equal(t, "the log", log.String(), "")
	expect.Equal(t, "an invalid signal", Send(os.Getpid(), noSignal), false)
	expect.Text(t, log.String(), "[ERR] the signal 99")
}

func TestParseSignal(t *testing.T) {
	for text, want := range map[string]syscall.Signal{
		"": syscall.SIGTERM, "SIGQUIT": syscall.SIGQUIT, "usr1": syscall.SIGUSR1, "28": syscall.SIGWINCH,
	} {
		if got := ParseSignal(text); got != want {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	}
}

func TestLinesOf(t *testing.T) {
	long := strings.Repeat("x", MaxErrorSize)
	for captured, want := range map[string]string{
		" \n": "",
		"Traceback:\r\n  File a\n\nKeyError: b\n": "Traceback: | File a | KeyError: b",
		long[4:] + "\nend":                        "... | end",
		long:                                      long,
	} {
		if got := strings.Join(LinesOf(captured), " | "); got != want {
			t.Errorf("%q: got %q, want %q", captured, got, want)
		}
	}
}

func TestACommandThatTimesOutLeavesNoProcessInAnotherSession(t *testing.T) {
	pidFile := filepath.Join(t.TempDir(), "pid")
	// su does the same.
	err := Run([]string{"setsid", "--fork", "--wait", "sh", "-c", "echo $$ > $0; exec sleep 30", pidFile}, 2*time.Second)
	expect.Text(t, err.Error(), "timed out")
	pid := int(disk.NumberIn(pidFile, ""))
	expect.Equal(t, "it has started", pid > 0, true)
	for deadline := time.Now().Add(5 * time.Second); ReadTree().Find(pid).pid != 0; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("it keeps running")
		}
	}
}
