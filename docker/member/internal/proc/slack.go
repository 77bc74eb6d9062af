package proc

import (
	"os/exec"
	"runtime"
	"syscall"
	"time"
)

// DefaultSlack is the kernel's.
const DefaultSlack = 50 * time.Microsecond

// StartWithSlack is Start for a process whose timers the kernel may delay by that much. Its children inherit the slack.
// Source: https://man7.org/linux/man-pages/man2/PR_SET_TIMERSLACK.2const.html
func StartWithSlack(command *exec.Cmd, slack time.Duration) (*Process, error) {
	// A process gets the slack of the thread that starts it. A refusal only costs CPU time.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(slack), 0)
	// Zero restores the thread's own.
	defer syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, 0, 0)
	return Start(command)
}
