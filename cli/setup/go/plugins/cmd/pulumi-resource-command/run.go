package main

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"

	p "github.com/pulumi/pulumi-go-provider"
)

// run starts a command and waits until it has exited and its output is closed. If it leaves a daemon
// behind that keeps the streams open, run waits for that as well.
func run(ctx context.Context, command string, in Inputs, previous *Results) (Results, error) {
	if err := ctx.Err(); err != nil {
		return Results{}, failure(err, command, "")
	}

	program := []string{"/bin/sh", "-c"}
	if in.Interpreter != nil && len(*in.Interpreter) > 0 {
		program = *in.Interpreter
	}
	args := append(append([]string{}, program[1:]...), command)
	cmd := exec.Command(program[0], args...)
	cmd.Env = environment(in, previous)
	// In its own process group, so that a cancellation also kills the command's children.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if in.Dir != nil {
		cmd.Dir = *in.Dir
	}
	if in.Stdin != nil {
		cmd.Stdin = strings.NewReader(*in.Stdin)
	}

	outRead, err := cmd.StdoutPipe()
	if err != nil {
		return Results{}, err
	}
	errRead, err := cmd.StderrPipe()
	if err != nil {
		return Results{}, err
	}
	if err := cmd.Start(); err != nil {
		return Results{}, failure(err, command, "")
	}

	// As with the official plugin, a process that has left the group can still finish and report.
	stop := context.AfterFunc(ctx, func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) })
	defer stop()

	var stdout, stderr bytes.Buffer
	var both sharedBuffer
	var readers sync.WaitGroup
	logOut, logErr := loggers(ctx, in.Logging)
	readers.Go(func() { copyLines(outRead, io.MultiWriter(&stdout, &both), logOut) })
	readers.Go(func() { copyLines(errRead, io.MultiWriter(&stderr, &both), logErr) })
	readers.Wait()
	err = cmd.Wait()
	if cancelled := ctx.Err(); cancelled != nil {
		err = cancelled
	}
	if err != nil {
		return Results{}, failure(err, command, both.content.String())
	}
	return Results{Stdout: trim(stdout.String()), Stderr: trim(stderr.String())}, nil
}

// environment returns the plugin's environment, the user's additions and the output of the last run.
func environment(in Inputs, previous *Results) []string {
	env := os.Environ()
	if in.Environment != nil {
		for name, value := range *in.Environment {
			env = append(env, name+"="+value)
		}
	}
	if previous == nil || (in.AddPreviousOutputInEnv != nil && !*in.AddPreviousOutputInEnv) {
		return env
	}
	if previous.Stdout != "" {
		env = append(env, "PULUMI_COMMAND_STDOUT="+previous.Stdout)
	}
	if previous.Stderr != "" {
		env = append(env, "PULUMI_COMMAND_STDERR="+previous.Stderr)
	}
	return env
}

// loggers returns the functions that show a line of stdout and stderr to the user; nil shows nothing.
// As with the official plugin the lines are status messages, which Pulumi leaves out of its summary.
func loggers(ctx context.Context, logging *Logging) (func(string), func(string)) {
	show := p.GetLogger(ctx).InfoStatus
	if logging == nil {
		return show, show
	}
	switch *logging {
	case "none":
		return nil, nil
	case "stdout":
		return show, nil
	case "stderr":
		return nil, show
	default:
		return show, show
	}
}

// sharedBuffer collects the lines of both streams in the order of their arrival.
type sharedBuffer struct {
	mutex   sync.Mutex
	content bytes.Buffer
}

func (b *sharedBuffer) Write(data []byte) (int, error) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return b.content.Write(data)
}

func copyLines(from io.Reader, to io.Writer, show func(string)) {
	lines := bufio.NewReader(from)
	for {
		line, err := lines.ReadString('\n')
		if line != "" {
			_, _ = io.WriteString(to, line)
			if show != nil {
				show(trim(line))
			}
		}
		if err != nil {
			return
		}
	}
}

func failure(err error, command, output string) error {
	return fmt.Errorf("%w: running %q:\n%s", err, command, trim(output))
}

// trim removes one trailing newline only: the others belong to the output.
func trim(s string) string {
	return strings.TrimSuffix(s, "\n")
}
