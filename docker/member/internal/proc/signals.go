package proc

import (
	"strconv"
	"strings"
	"syscall"
)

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
