package proc

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/wait"
)

// As for checkCommand in components/apps/instanceArgs.ts.
const CommandTimeout = 10 * time.Second

// Run runs a short command of the user's, and leaves no process of its group behind. An error ends with the
// command's last words.
func Run(arguments []string, timeout time.Duration) error {
	return RunPrepared(exec.Command(arguments[0], arguments[1:]...), timeout)
}

// RunPrepared is Run for a command that may have its own standard input and output.
func RunPrepared(command *exec.Cmd, timeout time.Duration) error {
	output, err := NewCapture(MaxErrorSize)
	if err != nil {
		return err
	}
	defer output.reader.Close()
	command.Stdout, command.Stderr = cmp.Or(command.Stdout, io.Writer(output.Writer)), output.Writer
	command.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	run, err := Start(command)
	output.Writer.Close()
	if err != nil {
		return err
	}
	hasExited := wait.ClosesWithin(run.Exited, timeout)
	run.EndGroup(syscall.SIGKILL, 0)
	reason := fmt.Sprintf("timed out after %v s", timeout.Seconds())
	if hasExited {
		if run.Code == 0 {
			return nil
		}
		reason = fmt.Sprintf("exit code %d", run.Code)
	}
	wait.ClosesWithin(output.Closed, time.Second)
	captured := string(output.Content())
	text := strings.Join(LinesOf(captured), " | ")
	// A single line was cut, perhaps within a secret, whose end alone would not be masked.
	if len(captured) == MaxErrorSize && !strings.HasPrefix(text, "...") {
		_, rest, _ := strings.Cut(text, " ")
		text = "... " + rest
	}
	if text != "" {
		reason += ": " + text
	}
	return errors.New(reason)
}

func IsInstalled(program string) bool {
	path, err := exec.LookPath(program)
	if err != nil {
		return false
	}
	// The link that stands for a missing shell runs no scripts.
	target, _ := os.Readlink(path)
	return filepath.Base(path) != "sh" || target != container.OwnPath
}
