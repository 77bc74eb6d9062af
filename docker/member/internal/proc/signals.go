package proc

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"

	"serf-member/internal/logs"
)

// CheckSignals fails where a container's processes cannot signal each other. A reload would have no effect there, and every
// stop would end in a kill. Only a real signal tells: AppArmor has another rule for the signal 0, and a fixed Docker has the
// same label as a faulty one (https://github.com/moby/moby/issues/54099).
func CheckSignals() error {
	// Go's runtime sends SIGURG to itself anyway.
	if err := syscall.Kill(os.Getpid(), syscall.SIGURG); err != nil {
		return fmt.Errorf("this Docker host forbids signals within a container (%w), so a member could be neither reloaded nor stopped cleanly. "+
			"AppArmor does that on Ubuntu 26.04 before Docker 29.10.1: upgrade Docker, and reboot. "+
			"Elsewhere, allow signals in the engine's AppArmor or seccomp profile", err)
	}
	return nil
}

// Send signals a process, or the group of a negative ID, and logs a failure. It reports whether the signal was sent.
func Send(pid int, signal syscall.Signal) bool {
	err := syscall.Kill(pid, signal)
	// A process may exit at any moment.
	if err != nil && err != syscall.ESRCH {
		logs.Printf("ERR", "the signal %d (%v) cannot be sent to the process %d: %v", signal, signal, pid, err)
	}
	return err == nil
}

// The names that Docker accepts, without SIG; see signal(7). RTMIN is that of glibc, which keeps two signals for itself.
var SignalsByName = map[string]syscall.Signal{
	"ABRT": syscall.SIGABRT, "ALRM": syscall.SIGALRM, "BUS": syscall.SIGBUS, "CHLD": syscall.SIGCHLD, "CLD": syscall.SIGCLD,
	"CONT": syscall.SIGCONT, "FPE": syscall.SIGFPE, "HUP": syscall.SIGHUP, "ILL": syscall.SIGILL, "INT": syscall.SIGINT,
	"IO": syscall.SIGIO, "IOT": syscall.SIGIOT, "KILL": syscall.SIGKILL, "PIPE": syscall.SIGPIPE, "POLL": syscall.SIGPOLL,
	"PROF": syscall.SIGPROF, "PWR": syscall.SIGPWR, "QUIT": syscall.SIGQUIT, "SEGV": syscall.SIGSEGV, "STKFLT": syscall.SIGSTKFLT,
	"STOP": syscall.SIGSTOP, "SYS": syscall.SIGSYS, "TERM": syscall.SIGTERM, "TRAP": syscall.SIGTRAP, "TSTP": syscall.SIGTSTP,
	"TTIN": syscall.SIGTTIN, "TTOU": syscall.SIGTTOU, "URG": syscall.SIGURG, "USR1": syscall.SIGUSR1, "USR2": syscall.SIGUSR2,
	"VTALRM": syscall.SIGVTALRM, "WINCH": syscall.SIGWINCH, "XCPU": syscall.SIGXCPU, "XFSZ": syscall.SIGXFSZ,
	"RTMIN": 34, "RTMAX": 64,
}

// ParseSignal reads the value of STOPSIGNAL: a number, or a name with or without SIG, such as QUIT or SIGRTMIN+3.
func ParseSignal(text string) syscall.Signal {
	if number, err := strconv.Atoi(text); err == nil {
		return syscall.Signal(number)
	}
	name, offset := strings.TrimPrefix(strings.ToUpper(text), "SIG"), 0
	if sign := strings.IndexAny(name, "+-"); sign >= 0 {
		offset, _ = strconv.Atoi(name[sign:])
		name = name[:sign]
	}
	if signal, isKnown := SignalsByName[name]; isKnown {
		return signal + syscall.Signal(offset)
	}
	return syscall.SIGTERM
}
