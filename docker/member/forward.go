package main

// A signal that process 1 does not handle has no effect. The workload is not process 1, and would die of it. Its main
// process is also often a shell, which passes nothing on to the program that it runs. So signals go to the processes of
// the workload that handle them.

import (
	"os"
	"slices"
	"syscall"
	"time"
)

// forwardedSignals has all signals but those that stop the container, the controlSignals, and those that are about this
// process itself or that Go's runtime keeps; see docs/workloads/process.md.
func forwardedSignals() []os.Signal {
	signals := []os.Signal{
		syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGABRT, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGALRM, syscall.SIGCONT,
		syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU, syscall.SIGXCPU, syscall.SIGVTALRM, syscall.SIGWINCH, syscall.SIGIO,
		syscall.SIGPWR,
	}
	for signal := signalsByName["RTMIN"] + 1; signal <= signalsByName["RTMAX"]; signal++ {
		if signal != leaveSignal && signal != reloadSignal {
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

// signal passes on a signal such as SIGHUP. It keeps the signal for a starting workload that does not handle it yet.
func (w *workload) signal(signal syscall.Signal) {
	if w.deliver(signal) {
		return
	}
	if _, isKept := w.keptSignals.LoadOrStore(signal, true); isKept {
		return
	}
	go func() {
		for w.isTooEarly(readProcessTree(), signal) {
			if closesWithin(w.exited, quickInterval) {
				return
			}
		}
		w.keptSignals.Delete(signal)
		// The processes may just have changed again.
		w.signal(signal)
	}()
}

// isTooEarly reports whether the signal could kill a workload that would handle it later.
func (w *workload) isTooEarly(tree processTree, signal syscall.Signal) bool {
	if isClosed(w.wasReady) {
		return false
	}
	isPortOpen := func() bool { return w.Port != 0 && w.checkPort() == nil }
	handlers := tree.handlersOf(w.pid, signal)
	return len(handlers) == 0 || slices.ContainsFunc(handlers, func(pid int) bool {
		if !tree.find(pid).handlesAll() {
			return false
		}
		// Not since the workload's start: a script may run for long before it becomes that program.
		since, _ := w.firstSeen.LoadOrStore(pid, time.Now())
		return mayBeStarting(time.Since(since.(time.Time)), isPortOpen)
	})
}

// deliver returns false if it is too early for the signal.
func (w *workload) deliver(signal syscall.Signal) bool {
	tree := readProcessTree()
	handlers := tree.handlersOf(w.pid, signal)
	switch {
	case w.isTooEarly(tree, signal):
		return false
	case len(handlers) > 0:
		signalAll(handlers, signal)
	case tree.find(w.pid).isShell:
		logf("WARN", "no process of the workload handles the signal %d (%v); start its program with exec", signal, signal)
	default:
		// It may wait for the signal without a handler.
		w.process.signal(signal)
	}
	return true
}

// listensFor reports whether the workload has been ready, and would handle the signal at once.
func (w *workload) listensFor(signal syscall.Signal) bool {
	if !isClosed(w.wasReady) {
		return false
	}
	tree := readProcessTree()
	return slices.ContainsFunc(tree.handlersOf(w.pid, signal), func(pid int) bool { return !tree.find(pid).blocks(signal) })
}

// terminate sends the image's stop signal, kills a workload that does not exit in time, and returns the exit code. If a
// shell has no trap for the signal, the programs that it runs get the signal too, and the time.
func (w *workload) terminate() int {
	if w.process == nil {
		return 0
	}
	signal, tree := parseSignal(w.image.StopSignal), readProcessTree()
	var programs []int
	if main := tree.find(w.pid); main.isShell && !main.handles(signal) {
		// The others, such as a tee at the end of a pipe, must outlast those that handle it.
		if programs = tree.handlersOf(w.pid, signal); len(programs) == 0 {
			programs = tree.childrenOf(w.pid)
		}
	}
	// The shell first, so that it starts nothing else.
	w.process.signal(signal)
	signalAll(programs, signal)
	deadline := time.Now().Add(time.Duration(w.StopTimeout) * time.Second)
	isRunning := func(pid int) bool { return syscall.Kill(pid, 0) == nil }
	for !closesWithin(w.exited, time.Until(deadline)) || slices.ContainsFunc(programs, isRunning) {
		if !time.Now().Before(deadline) {
			logf("WARN", "the workload is killed, because it has not exited %d s after its stop signal (setting stopTimeout)", w.StopTimeout)
			w.stop(syscall.SIGKILL)
			return codeKilled
		}
		time.Sleep(50 * time.Millisecond)
	}
	return w.code
}

func signalAll(pids []int, signal syscall.Signal) {
	for _, pid := range pids {
		syscall.Kill(pid, signal)
	}
}
