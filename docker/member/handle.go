package main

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
)

// The exit codes of timeout(1), and of a shell for a program that it cannot run.
const (
	codeTimedOut = 124
	codeNotRun   = 127
)

// The number of bytes of a handler's standard error that are logged.
const maxErrorSize = 1000

// handle runs an event handler for the agent.
//
// Serf runs one handler at a time, without a timeout, and handles no other event meanwhile. Of a failure it logs only the
// exit status. So handle enforces a timeout, and logs which handler failed, for which event and why. Serf gets the
// handler's standard output, which is the response to a query, only if the handler succeeds, and never its standard error.
func handle(arguments []string) int {
	seconds := 0
	if len(arguments) == 2 {
		seconds, _ = strconv.Atoi(arguments[1])
	}
	if seconds <= 0 {
		return usage("handle NAME SECONDS")
	}
	name := arguments[0]
	if !admitEvent() {
		logf("INFO", "handler %s skips %s, which is from before this member met its sender", name, eventName())
		return 0
	}
	// The agent's own join comes before the workload that the handler may want to reload.
	for hasWorkload() && !hasWorkloadStarted() {
		time.Sleep(100 * time.Millisecond)
	}
	code, reason := codeNotRun, ""
	run, err := startHandler(filepath.Join(handlerFolder, name))
	if err == nil {
		code, reason = run.finish(time.Duration(seconds) * time.Second)
	} else {
		reason = fmt.Sprintf("exit code %d: %v", code, err)
	}
	if code == 0 {
		os.Stdout.Write(run.stdout.content())
		if text := lastLines(string(run.stderr.content())); text != "" {
			logf("INFO", "handler %s on %s: %s", name, eventName(), text)
		}
	} else {
		logf("ERR", "handler %s on %s: %s", name, eventName(), reason)
	}
	return code
}

func eventName() string {
	name := variableOr("SERF_EVENT", "no event")
	if detail := variableOr("SERF_QUERY_NAME", os.Getenv("SERF_USER_EVENT")); detail != "" {
		return name + ":" + detail
	}
	return name
}

// A handlerRun is a handler that runs in a session of its own, and so in its own process group.
type handlerRun struct {
	*process
	stdout, stderr *capture
}

func startHandler(path string) (run handlerRun, err error) {
	// Serf keeps the last 8 KiB of a handler's output.
	if run.stdout, err = newCapture(8192); err != nil {
		return run, err
	}
	if run.stderr, err = newCapture(maxErrorSize); err != nil {
		return run, err
	}
	defer run.stdout.writer.Close()
	defer run.stderr.writer.Close()
	start := func(arguments ...string) (*process, error) {
		command := exec.Command(arguments[0], arguments[1:]...)
		command.Stdin, command.Stdout, command.Stderr = os.Stdin, run.stdout.writer, run.stderr.writer
		command.Env = handlerEnvironment()
		command.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		return startProcess(command)
	}
	run.process, err = start(path)
	// Serf itself runs a script without a #! line in the shell.
	if errors.Is(err, syscall.ENOEXEC) {
		run.process, err = start(shellPath, path)
	}
	return run, err
}

// handlerEnvironment undoes the agent's own GOMAXPROCS beside a workload, whose daemons a handler may restart.
func handlerEnvironment() []string {
	if !hasWorkload() {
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
	if !closesWithin(r.exited, timeout) {
		r.endGroup(syscall.SIGTERM)
		return codeTimedOut, r.withError(timedOut)
	}
	if hasWorkload() {
		r.stdout.detach()
		r.stderr.detach()
	} else {
		// Signal 0 gives a program that was just started with `setsid PROGRAM &` the time to leave the group.
		r.endGroup(0)
		grace := max(time.Until(deadline), time.Second)
		if !closesWithin(r.stdout.closed, grace) || !closesWithin(r.stderr.closed, time.Second) {
			return codeTimedOut, r.withError(timedOut + ", because a process that it left behind keeps its output open")
		}
	}
	return r.code, r.withError(fmt.Sprintf("exit code %d", r.code))
}

// endGroup sends a signal to the handler's process group, and kills what is left of it a second later.
func (r handlerRun) endGroup(signal syscall.Signal) {
	syscall.Kill(-r.pid, signal)
	for deadline := time.Now().Add(time.Second); syscall.Kill(-r.pid, 0) == nil; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			syscall.Kill(-r.pid, syscall.SIGKILL)
			return
		}
	}
}

// withError appends the end of the handler's standard error, where a traceback has its cause.
func (r handlerRun) withError(reason string) string {
	if text := lastLines(string(r.stderr.content())); text != "" {
		return reason + ": " + text
	}
	return reason
}

// lastLines joins the lines of a captured standard error, without a first one that the capture may have cut.
func lastLines(captured string) string {
	var lines []string
	for line := range strings.Lines(captured) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	if len(captured) == maxErrorSize && len(lines) > 1 {
		lines[0] = "..."
	}
	return strings.Join(lines, " | ")
}

// relay copies the output of a daemon that a handler has started to the container's log; see capture.detach.
func relay([]string) int {
	copyLines(os.Stdin, func(lines []byte) { containerLog().Write(lines) })
	return 0
}

// runHandlerCommand is /bin/sh in an image that has none, because Serf starts every handler with `/bin/sh -c`.
func runHandlerCommand(arguments []string) int {
	if len(arguments) == 2 && arguments[0] == "-c" {
		if rest, isHandler := strings.CutPrefix(arguments[1], linkFolder+"/handle "); isHandler {
			return handle(strings.Fields(rest))
		}
	}
	failure(errors.New("this image has no shell"))
	return codeNotRun
}
