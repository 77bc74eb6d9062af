// Package handler runs event handlers, and has the built-in ones.
package handler

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/edition"
	"serf-member/internal/events"
	"serf-member/internal/exit"
	"serf-member/internal/logs"
	"serf-member/internal/proc"
	"serf-member/internal/wait"
)

// Run runs an event handler for the agent.
//
// Serf runs one handler at a time, without a timeout, and handles no other event meanwhile. Of a failure it logs only the
// exit status. So handle enforces a timeout, and logs which handler failed, for which event and why. Serf gets the
// handler's standard output, which is the response to a query, only if the handler succeeds, and never its standard error.
func Run(arguments []string) int {
	seconds := 0
	if len(arguments) == 2 {
		seconds, _ = strconv.Atoi(arguments[1])
	}
	if seconds <= 0 {
		return exit.Usage("handle NAME SECONDS")
	}
	name := arguments[0]
	defer events.BeginHandler()()
	// The agent's own join comes before the workload that the handler may want to reload.
	for container.HasWorkload() && !container.HasWorkloadStarted() {
		time.Sleep(100 * time.Millisecond)
	}
	defer edition.Hold(name)()
	if !events.Admit(name) {
		logs.Printf("INFO", "handler %s skips %s, which it has had, or which is from before this member met its sender", name, eventName())
		return 0
	}
	code, reason := exit.NotRun, ""
	run, err := startHandler(filepath.Join(container.HandlerFolder, name))
	if err == nil {
		code, reason = run.finish(time.Duration(seconds) * time.Second)
	} else {
		reason = fmt.Sprintf("exit code %d: %v", code, err)
	}
	if code == 0 {
		os.Stdout.Write(run.stdout.Content())
		if text := proc.LastLines(string(run.stderr.Content())); text != "" {
			logs.Printf("INFO", "handler %s on %s: %s", name, eventName(), text)
		}
	} else {
		logs.Printf("ERR", "handler %s on %s: %s", name, eventName(), reason)
	}
	return code
}

func eventName() string {
	name := container.VariableOr("SERF_EVENT", "no event")
	if detail := container.VariableOr("SERF_QUERY_NAME", os.Getenv("SERF_USER_EVENT")); detail != "" {
		return name + ":" + detail
	}
	return name
}

// A handlerRun is a handler that runs in a session of its own, and so in its own process group.
type handlerRun struct {
	*proc.Process
	stdout, stderr *proc.Capture
}

func startHandler(path string) (run handlerRun, err error) {
	// Serf keeps the last 8 KiB of a handler's output.
	if run.stdout, err = proc.NewCapture(8192); err != nil {
		return run, err
	}
	if run.stderr, err = proc.NewCapture(proc.MaxErrorSize); err != nil {
		return run, err
	}
	defer run.stdout.Writer.Close()
	defer run.stderr.Writer.Close()
	start := func(arguments ...string) (*proc.Process, error) {
		command := exec.Command(arguments[0], arguments[1:]...)
		command.Stdin, command.Stdout, command.Stderr = os.Stdin, run.stdout.Writer, run.stderr.Writer
		command.Env = handlerEnvironment()
		command.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		return proc.Start(command)
	}
	run.Process, err = start(path)
	// Serf itself runs a script without a #! line in the shell.
	if errors.Is(err, syscall.ENOEXEC) {
		run.Process, err = start(container.ShellPath, path)
	}
	return run, err
}

// handlerEnvironment undoes the agent's own GOMAXPROCS beside a workload, whose daemons a handler may restart.
func handlerEnvironment() []string {
	if !container.HasWorkload() {
		return os.Environ()
	}
	isCPUCount := func(variable string) bool { return strings.HasPrefix(variable, "GOMAXPROCS=") }
	ofContainer, _ := os.ReadFile("/proc/1/environ")
	return slices.Concat(strings.FieldsFunc(string(ofContainer), func(r rune) bool { return r == 0 }),
		slices.DeleteFunc(os.Environ(), isCPUCount))
}

// finish waits for the handler, and returns its exit code with the reason for a failure.
func (r handlerRun) finish(timeout time.Duration) (int, string) {
	deadline := time.Now().Add(timeout)
	timedOut := fmt.Sprintf("timed out after %.0f s", timeout.Seconds())
	if !wait.ClosesWithin(r.Exited, timeout) {
		r.endGroup(syscall.SIGTERM)
		return exit.TimedOut, r.withError(timedOut)
	}
	if container.HasWorkload() {
		r.stdout.Detach()
		r.stderr.Detach()
	} else {
		// Signal 0 gives a program that was just started with `setsid PROGRAM &` the time to leave the group.
		r.endGroup(0)
		grace := max(time.Until(deadline), time.Second)
		if !wait.ClosesWithin(r.stdout.Closed, grace) || !wait.ClosesWithin(r.stderr.Closed, time.Second) {
			return exit.TimedOut, r.withError(timedOut + ", because a process that it left behind keeps its output open")
		}
	}
	return r.Code, r.withError(fmt.Sprintf("exit code %d", r.Code))
}

// endGroup sends a signal to the handler's process group, and kills what is left of it a second later.
func (r handlerRun) endGroup(signal syscall.Signal) {
	syscall.Kill(-r.PID, signal)
	for deadline := time.Now().Add(time.Second); syscall.Kill(-r.PID, 0) == nil; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			syscall.Kill(-r.PID, syscall.SIGKILL)
			return
		}
	}
}

// withError appends the end of the handler's standard error, where a traceback has its cause.
func (r handlerRun) withError(reason string) string {
	if text := proc.LastLines(string(r.stderr.Content())); text != "" {
		return reason + ": " + text
	}
	return reason
}

// RunAsShell is /bin/sh in an image that has none, because Serf starts every handler with `/bin/sh -c`.
func RunAsShell(arguments []string) int {
	if len(arguments) == 2 && arguments[0] == "-c" {
		if rest, isHandler := strings.CutPrefix(arguments[1], container.LinkFolder+"/handle "); isHandler {
			return Run(strings.Fields(rest))
		}
	}
	exit.Failure(errors.New("this image has no shell"))
	return exit.NotRun
}
