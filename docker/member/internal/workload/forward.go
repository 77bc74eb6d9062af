package workload

// A signal that process 1 does not handle has no effect. The workload is not process 1, and would die of it. Its main
// process is also often a shell, which passes nothing on to the program that it runs. So signals go to the processes of
// the workload that handle them.

import (
	"cmp"
	"os"
	"path"
	"slices"
	"syscall"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/logs"
	"serf-member/internal/proc"
	"serf-member/internal/wait"
)

// ForwardedSignals has all signals but those that stop the container, the controlSignals, and those that are about this
// process itself or that Go's runtime keeps; see docs/reference/workload-process.md.
func ForwardedSignals() []os.Signal {
	signals := []os.Signal{
		syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGABRT, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGALRM, syscall.SIGCONT,
		syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU, syscall.SIGXCPU, syscall.SIGVTALRM, syscall.SIGWINCH, syscall.SIGIO,
		syscall.SIGPWR,
	}
	for signal := proc.SignalsByName["RTMIN"] + 1; signal <= proc.SignalsByName["RTMAX"]; signal++ {
		if signal != container.LeaveSignal && signal != container.ReloadSignal {
			signals = append(signals, signal)
		}
	}
	return signals
}

// How long a program that catches every signal gets to install its own handlers, if its port is open and otherwise.
const listeningGrace, startingGrace = 5 * time.Second, 30 * time.Second

// mayBeStarting ends before the workload is ready, since a clustered program may need a reload for that, or to open its port.
func mayBeStarting(age time.Duration, isPortOpen func() bool) bool {
	return age < listeningGrace || age < startingGrace && !isPortOpen()
}

// Signal passes on a signal such as SIGHUP. It keeps the signal for a starting workload that does not handle it yet.
func (w *Workload) Signal(signal syscall.Signal) {
	if w.deliver(signal) {
		return
	}
	if _, isKept := w.keptSignals.LoadOrStore(signal, true); isKept {
		return
	}
	go func() {
		for w.isTooEarly(proc.ReadTree(), signal) {
			if wait.ClosesWithin(w.Exited, quickInterval) {
				return
			}
		}
		w.keptSignals.Delete(signal)
		// The processes may just have changed again.
		w.Signal(signal)
	}()
}

// isTooEarly reports whether the signal could kill a workload that would handle it later.
func (w *Workload) isTooEarly(tree proc.Tree, signal syscall.Signal) bool {
	if wait.IsClosed(w.WasReady) {
		return false
	}
	isPortOpen := func() bool { return w.Port != 0 && w.checkPort().isNone() }
	handlers := tree.HandlersOf(w.PID, signal)
	return len(handlers) == 0 || slices.ContainsFunc(handlers, func(pid int) bool {
		if !tree.Find(pid).HandlesAll() {
			return false
		}
		// Not since the workload's start: a script may run for long before it becomes that program.
		since, _ := w.firstSeen.LoadOrStore(pid, time.Now())
		return mayBeStarting(time.Since(since.(time.Time)), isPortOpen)
	})
}

// deliver returns false if it is too early for the signal.
func (w *Workload) deliver(signal syscall.Signal) bool {
	tree := proc.ReadTree()
	handlers := tree.HandlersOf(w.PID, signal)
	switch {
	case w.isTooEarly(tree, signal):
		return false
	case len(handlers) > 0:
		signalAll(handlers, signal)
	case tree.Find(w.PID).IsShell:
		logs.Printf("WARN", "no process of the workload handles the signal %d (%v); start its program with exec", signal, signal)
	default:
		// It may wait for the signal without a handler.
		w.Process.Signal(signal)
	}
	return true
}

// ListensFor reports whether the workload has been ready, and would handle the signal at once.
func (w *Workload) ListensFor(signal syscall.Signal) bool {
	if !wait.IsClosed(w.WasReady) {
		return false
	}
	tree := proc.ReadTree()
	return slices.ContainsFunc(tree.HandlersOf(w.PID, signal), func(pid int) bool { return !tree.Find(pid).Blocks(signal) })
}

// stopTimeout is in seconds. Only here is the image known, which may give the workload data without any setting.
func (w *Workload) stopTimeout() int {
	for folder := range w.image.Volumes {
		if !slices.Contains(w.Scratch, path.Join("/", folder)) {
			return cmp.Or(w.StopTimeoutWithData, w.StopTimeout)
		}
	}
	return w.StopTimeout
}

// Terminate sends the stop signal, kills a workload that does not exit in time, and returns the exit code. If a
// shell has no trap for the signal, the programs that it runs get the signal too, and the time.
func (w *Workload) Terminate() int {
	if w.Process == nil {
		return 0
	}
	signal, tree := proc.ParseSignal(cmp.Or(w.StopSignal, w.image.StopSignal)), proc.ReadTree()
	var programs []int
	if main := tree.Find(w.PID); main.IsShell && !main.Handles(signal) {
		// The others, such as a tee at the end of a pipe, must outlast those that handle it.
		if programs = tree.HandlersOf(w.PID, signal); len(programs) == 0 {
			programs = tree.ChildrenOf(w.PID)
		}
	}
	// The shell first, so that it starts nothing else.
	w.Process.Signal(signal)
	signalAll(programs, signal)
	deadline := time.Now().Add(time.Duration(w.stopTimeout()) * time.Second)
	isRunning := func(pid int) bool { return proc.Send(pid, 0) }
	for !wait.ClosesWithin(w.Exited, time.Until(deadline)) || slices.ContainsFunc(programs, isRunning) {
		if !time.Now().Before(deadline) {
			logs.Printf("WARN", "the workload is killed, because it has not exited %d s after its stop signal (setting stopTimeout)", w.stopTimeout())
			w.Stop(syscall.SIGKILL)
			return 128 + int(syscall.SIGKILL)
		}
		time.Sleep(50 * time.Millisecond)
	}
	return w.Code
}

func signalAll(pids []int, signal syscall.Signal) {
	for _, pid := range pids {
		proc.Send(pid, signal)
	}
}
