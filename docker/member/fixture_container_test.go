package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/expect"
	"serf-member/internal/proc"
	"serf-member/internal/wait"
)

// How long a test waits for something that takes seconds at most on an idle machine.
const patience = 60 * time.Second

// The machine's libraries, which the race detector needs, and its shell with the usual tools.
const libraryFolders, toolFolders = "/lib:/lib64:/usr/lib:/usr/lib64", "/bin:/usr/bin"

// A testContainer is a root file system in which commands run, each as the first process of a namespace; see sandbox_test.go.
type testContainer struct {
	t    *testing.T
	root string
	// Unique in the sandbox.
	number   int
	hostname string
	hasShell bool
	env      []string
	// The process that `launch` has started last.
	first *proc.Process
}

var containerCount atomic.Int32

// inSandbox begins each test that has containers.
func inSandbox(t *testing.T) {
	if skipReason != "" {
		t.Skip(skipReason)
	}
	t.Parallel()
}

func newContainer(t *testing.T) *testContainer {
	number := int(containerCount.Add(1))
	c := &testContainer{t: t, root: t.TempDir(), number: number, hostname: fmt.Sprint("container-", number), hasShell: true}
	// Every image has it.
	expect.NoError(t, os.MkdirAll(c.root+container.HandlerFolder, 0o755))
	t.Cleanup(func() {
		c.crash()
		races, _ := filepath.Glob(c.root + "/race.*")
		for _, file := range races {
			t.Error(c.read("/" + filepath.Base(file)))
		}
		if t.Failed() {
			polls := regexp.MustCompile(`.*Accepted client.*\n`)
			t.Logf("the log of %s:\n%s", c.hostname, polls.ReplaceAllString(c.log(), ""))
		}
	})
	return c
}

func (c *testContainer) command(arguments ...string) *exec.Cmd {
	folders := libraryFolders
	if c.hasShell {
		folders += ":" + toolFolders
	}
	command := exec.Command(testBinary, append([]string{c.root}, arguments...)...)
	command.Env = append([]string{
		stageVariable + "=enter", "SERF_TEST_SERF=" + serfBinary, "SERF_TEST_FOLDERS=" + folders,
		"GOCOVERDIR=" + os.Getenv("GOCOVERDIR"), raceOptions + " log_path=/race",
		// The resolver of a static build.
		"GODEBUG=netdns=go",
		"HOSTNAME=" + c.hostname, "PATH=" + toolFolders,
	}, c.env...)
	command.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWNS | syscall.CLONE_NEWUTS, Setsid: true}
	return command
}

type outcome struct {
	code           int
	stdout, stderr string
}

// run runs a command of serf-member until it exits.
func (c *testContainer) run(arguments ...string) outcome {
	c.t.Helper()
	var stdout, stderr bytes.Buffer
	command := c.command(append([]string{container.OwnPath}, arguments...)...)
	command.Stdout, command.Stderr = &stdout, &stderr
	expect.NoError(c.t, command.Start())
	defer time.AfterFunc(patience, func() { command.Process.Kill() }).Stop()
	command.Wait()
	return outcome{command.ProcessState.ExitCode(), stdout.String(), stderr.String()}
}

// succeed returns the standard output of a command that must exit with 0.
func (c *testContainer) succeed(arguments ...string) string {
	c.t.Helper()
	result := c.run(arguments...)
	if result.code != 0 {
		c.t.Fatalf("%v: %+v", arguments, result)
	}
	return result.stdout
}

// launch is `docker start`.
func (c *testContainer) launch(arguments ...string) {
	c.t.Helper()
	log, err := os.OpenFile(c.root+"/log", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	expect.NoError(c.t, err)
	defer log.Close()
	command := c.command(arguments...)
	command.Stdout, command.Stderr = log, log
	expect.NoError(c.t, command.Start())
	first := &proc.Process{PID: command.Process.Pid, Exited: make(chan struct{})}
	c.first = first
	go func() {
		command.Wait()
		first.Code = command.ProcessState.ExitCode()
		close(first.Exited)
	}()
}

func (c *testContainer) isRunning() bool { return c.first != nil && !wait.IsClosed(c.first.Exited) }

func (c *testContainer) signal(signal syscall.Signal) { c.first.Signal(signal) }

func (c *testContainer) expectExit(code int) {
	c.t.Helper()
	if !wait.ClosesWithin(c.first.Exited, patience) {
		c.t.Fatal("the container keeps running")
	}
	if c.first.Code != code {
		c.t.Fatalf("the container exited with %d, want %d", c.first.Code, code)
	}
}

// crash ends all processes at once, so that the agent does not leave.
func (c *testContainer) crash() {
	if c.isRunning() {
		c.signal(crashSignal)
		// A process that has only just started ignores that signal.
		wait.ClosesWithin(c.first.Exited, 2*time.Second)
		c.first.Stop(syscall.SIGKILL)
	}
}

// processes returns the command lines of the container's processes by their IDs in the sandbox. A zombie's is empty.
func (c *testContainer) processes() map[int]string {
	namespaceOf := func(pid int) string {
		link, _ := os.Readlink(fmt.Sprintf("/proc/%d/ns/pid", pid))
		return link
	}
	own, found := namespaceOf(c.first.PID), map[int]string{}
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		var pid int
		if fmt.Sscan(entry.Name(), &pid); own != "" && namespaceOf(pid) == own {
			line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
			found[pid] = strings.TrimSpace(strings.ReplaceAll(string(line), "\x00", " "))
		}
	}
	return found
}

// findProcess returns the ID of a process whose command line begins with the prefix, or zero.
func (c *testContainer) findProcess(prefix string) int {
	for pid, line := range c.processes() {
		if strings.HasPrefix(line, prefix) {
			return pid
		}
	}
	return 0
}

func (c *testContainer) write(path, content string, mode os.FileMode) {
	c.t.Helper()
	expect.NoError(c.t, errors.Join(os.MkdirAll(filepath.Dir(c.root+path), 0o755), disk.ReplaceFile(c.root+path, []byte(content), mode)))
}

func (c *testContainer) remove(path string) {
	c.t.Helper()
	expect.NoError(c.t, os.Remove(c.root+path))
}

// read returns nothing for a missing file.
func (c *testContainer) read(path string) string {
	content, _ := os.ReadFile(c.root + path)
	return string(content)
}

func (c *testContainer) has(path string) bool {
	_, err := os.Lstat(c.root + path)
	return err == nil
}

func (c *testContainer) expectMode(path string, want os.FileMode) {
	c.t.Helper()
	info, err := os.Stat(c.root + path)
	expect.NoError(c.t, err)
	if got := info.Mode() &^ os.ModeDir; got != want {
		c.t.Errorf("%s has the mode %v, want %v", path, got, want)
	}
}

// log lags behind the workload and the agent, whose lines come through pipes. While they run, wait with awaitLog.
func (c *testContainer) log() string { return c.read("/log") }

func (c *testContainer) awaitText(path, text string) {
	c.t.Helper()
	await(c.t, fmt.Sprintf("%q in %s", text, path), func() bool { return c.has(path) && strings.Contains(c.read(path), text) })
}

func (c *testContainer) awaitFile(path string) {
	c.t.Helper()
	c.awaitText(path, "")
}

func (c *testContainer) awaitLog(text string) {
	c.t.Helper()
	c.awaitText("/log", text)
}

func await(t *testing.T, what string, isDone func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !isDone(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("timed out waiting for", what)
		}
	}
}

func toJSON(value any) string {
	text, _ := json.Marshal(value)
	return string(text)
}
