package workload

// The member's part in a preStopCommand or a leaveCommand; see lib/cluster/rollout/handover.ts.

import (
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/logs"
	"serf-member/internal/proc"
	"serf-member/internal/wait"
)

// Tells `exec` that its command is one of the two, and has the name of the setting.
const leavingVariable = "SERF_LEAVING"

// How long a command has to clean up when it is stopped.
const leaveGrace = 5 * time.Second

// wasReadyPath returns a file that exists while the member may have something to hand over, also in a later container.
func wasReadyPath() string { return container.RecordPath(".was-ready") }

// markAsReady ignores a workload that exits at once, which without checks and minUptime is ready for that moment.
func (w *Workload) markAsReady() {
	if !wait.ClosesWithin(w.Exited, startTime) {
		logs.WarnOf(os.WriteFile(wasReadyPath(), nil, 0o644), "the member may be removed although its leaveCommand fails")
	}
}

// lockLeaveCommands returns nil if it cannot.
func lockLeaveCommands(how int) *os.File {
	file, _ := disk.Lock(container.RunPath("leaving"), os.O_CREATE, how)
	return file
}

// AwaitLeaveCommand lets a command finish that has stopped the workload itself, as the switchover of a database does.
func AwaitLeaveCommand() { lockLeaveCommands(syscall.LOCK_EX).Close() }

// runLeaveCommand stops the command when its own input ends. Docker cannot stop a command, but closes that input when the
// deployment gives up or is killed. A member that stays must not go on draining.
func runLeaveCommand(path string, arguments []string) (int, error) {
	isForGood := os.Getenv(leavingVariable) == "leaveCommand"
	os.Unsetenv(leavingVariable)
	defer lockLeaveCommands(syscall.LOCK_SH).Close()
	command := &exec.Cmd{Path: path, Args: arguments, Stdout: os.Stdout, Stderr: os.Stderr}
	command.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	process, err := proc.Start(command)
	if err != nil {
		return 0, err
	}
	defer process.EndGroup(syscall.SIGTERM, leaveGrace)
	abandoned := wait.Start(func() { io.Copy(io.Discard, os.Stdin) })
	select {
	case <-abandoned:
		return 128 + int(syscall.SIGTERM), nil
	case <-process.Exited:
		if process.Code == 0 && isForGood {
			logs.WarnOf(disk.Remove(wasReadyPath()), "the leaveCommand may have to succeed again")
		}
		return process.Code, nil
	}
}
