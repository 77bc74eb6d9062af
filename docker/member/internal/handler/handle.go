// Package handler runs event handlers, and has the built-in ones.
package handler

import (
	"cmp"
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
	"serf-member/internal/results"
	"serf-member/internal/wait"
)

// Run runs an event handler for the agent.
//
// Serf runs one handler at a time, without a timeout, and handles no other event meanwhile. Of a failure it logs only the
// exit status. So handle enforces a timeout, and logs which handler failed, for which event and why. Serf gets the
// handler's standard output, which is the response to a query, only if the handler succeeds, and never its standard error.
// Whoever has the gossip key can send a query, so secrets are masked here. The result is recorded for the command that has sent the event.
func Run(arguments []string) int {
	name, timeout := parseArguments(arguments)
	if timeout <= 0 {
		return exit.Usage("handle NAME SECONDS")
	}
	defer events.BeginHandler()()
	result, payload, input, err := beginResult(name)
	defer func() { result.Save() }()
	// The agent's own join comes before the workload that the handler may want to reload.
	for container.HasWorkload() && !container.HasWorkloadStarted() {
		time.Sleep(100 * time.Millisecond)
	}
	defer events.TakeTurn(syscall.LOCK_SH)()
	if !events.Admit(name) {
		logs.Printf("INFO", "handler %s skips %s, which it has had, or which is from before this member met its sender", name, eventName())
		result.State = "skipped"
		return 0
	}
	if err != nil {
		return fail(&result, name, exit.NotRun, "", []string{err.Error()})
	}
	defer edition.Hold(name, edition.Declared())()
	code := execute(&result, name, timeout, input)
	noteIfDeclared(result, payload)
	return code
}

// RunDeclared runs a handler for a declared event, which does not come from Serf. It prints why the handler has failed.
// The last argument is the folder of the edition to run it in, or empty for the declared one.
func RunDeclared(arguments []string) int {
	if len(arguments) != 3 {
		return exit.Usage("handle-declared NAME SECONDS EDITION")
	}
	name, timeout := parseArguments(arguments[:2])
	defer events.BeginHandler()()
	defer events.TakeTurn(syscall.LOCK_EX)()
	results.NoteDeclared(name, os.Getenv("SERF_USER_EVENT"))
	defer edition.Hold(name, cmp.Or(arguments[2], edition.Declared()))()
	var result results.Run
	code := execute(&result, name, timeout, os.Stdin)
	os.Stderr.Write(result.Output)
	if result.State == "timed out" {
		fmt.Fprintf(os.Stderr, "\ntimed out after %.0f s", timeout.Seconds())
	}
	return code
}

// parseArguments returns no timeout for invalid ones.
func parseArguments(arguments []string) (name string, timeout time.Duration) {
	if len(arguments) != 2 {
		return "", 0
	}
	seconds, _ := strconv.Atoi(arguments[1])
	return arguments[0], time.Duration(seconds) * time.Second
}

// execute runs the script, notes in the result how it has ended, and returns its exit code.
func execute(result *results.Run, name string, timeout time.Duration, input *os.File) int {
	run, err := startHandler(filepath.Join(container.HandlerFolder, name), input)
	if err != nil {
		return fail(result, name, exit.NotRun, "", []string{err.Error()})
	}
	start := time.Now()
	code, timedOut := run.finish(timeout)
	result.Seconds = time.Since(start).Seconds()
	if code != 0 {
		// Many scripts print the cause to standard output.
		return fail(result, name, code, timedOut, slices.Concat(lastLines(run.stdout), lastLines(run.stderr)))
	}
	response := masked(run.stdout)
	result.State, result.Size = "succeeded", len(response)
	os.Stdout.WriteString(response)
	if lines := lastLines(run.stderr); len(lines) > 0 {
		logs.Printf("INFO", "handler %s on %s: %s", name, eventName(), strings.Join(lines, " | "))
	}
	return 0
}

// fail logs a failure, notes it in the result, and returns its exit code.
func fail(result *results.Run, handler string, code int, timedOut string, lines []string) int {
	result.State, result.ExitCode, result.Output = "failed", code, []byte(strings.Join(lines, "\n"))
	reason := fmt.Sprintf("exit code %d", code)
	if timedOut != "" {
		result.State, reason = "timed out", timedOut
	}
	if len(lines) > 0 {
		reason += ": " + strings.Join(lines, " | ")
	}
	logs.Printf("ERR", "handler %s on %s: %s", handler, eventName(), reason)
	return code
}

func eventName() string {
	name := cmp.Or(os.Getenv("SERF_EVENT"), "no event")
	if detail := cmp.Or(os.Getenv("SERF_QUERY_NAME"), os.Getenv("SERF_USER_EVENT")); detail != "" {
		return name + ":" + detail
	}
	return name
}

// A handlerRun is a handler that runs in a session of its own, and so in its own process group.
type handlerRun struct {
	*proc.Process
	stdout, stderr *proc.Capture
}

// Serf keeps this much of the end of a handler's output.
const maxOutputSize = 8192

func startHandler(path string, input *os.File) (run handlerRun, err error) {
	if run.stdout, err = proc.NewCapture(maxOutputSize); err != nil {
		return run, err
	}
	if run.stderr, err = proc.NewCapture(maxOutputSize); err != nil {
		return run, err
	}
	defer run.stdout.Writer.Close()
	defer run.stderr.Writer.Close()
	start := func(arguments ...string) (*proc.Process, error) {
		command := exec.Command(arguments[0], arguments[1:]...)
		command.Stdin, command.Stdout, command.Stderr = input, run.stdout.Writer, run.stderr.Writer
		command.Env = handlerEnvironment()
		command.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		// Not the agent's, which a daemon of the handler would keep.
		return proc.StartWithSlack(command, proc.DefaultSlack)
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

// finish waits for the handler, and returns its exit code. The string is empty unless the handler has timed out.
func (r handlerRun) finish(timeout time.Duration) (int, string) {
	deadline := time.Now().Add(timeout)
	timedOut := fmt.Sprintf("timed out after %.0f s", timeout.Seconds())
	if !wait.ClosesWithin(r.Exited, timeout) {
		r.EndGroup(syscall.SIGTERM, time.Second)
		return exit.TimedOut, timedOut
	}
	if container.HasWorkload() {
		r.stdout.Detach()
		r.stderr.Detach()
	} else {
		// Signal 0 gives a program that was just started with `setsid PROGRAM &` the time to leave the group.
		r.EndGroup(0, time.Second)
		grace := max(time.Until(deadline), time.Second)
		if !wait.ClosesWithin(r.stdout.Closed, grace) || !wait.ClosesWithin(r.stderr.Closed, time.Second) {
			return exit.TimedOut, timedOut + ", because a process that it left behind keeps its output open"
		}
	}
	return r.Code, ""
}

// RunAsShell is /bin/sh in an image that has none, because Serf starts every handler with `/bin/sh -c`.
func RunAsShell(arguments []string) int {
	if len(arguments) == 2 && arguments[0] == "-c" {
		if rest, isHandler := strings.CutPrefix(arguments[1], container.LinkFolder+"/handle "); isHandler {
			return Run(strings.Fields(rest))
		}
	}
	exit.Of(errors.New("this image has no shell"))
	return exit.NotRun
}
