package main

// A signal that process 1 does not handle has no effect. The workload is not process 1, and would die of it. Its main
// process is also often a shell, which passes nothing on to the program that it runs. So signals go to the processes of
// the workload that handle them.

import (
	"slices"
	"syscall"
	"time"
)

// signal passes on a signal such as SIGHUP. It keeps the signal for a starting workload that does not handle it yet.
func (w *workload) signal(signal syscall.Signal) {
	if w.deliver(signal) {
		return
	}
	if _, isKept := w.keptSignals.LoadOrStore(signal, true); isKept {
		return
	}
	go func() {
		for !isClosed(w.wasReady) && len(readProcessTree().handlersOf(w.pid, signal)) == 0 {
			if closesWithin(w.exited, quickInterval) {
				return
			}
		}
		w.keptSignals.Delete(signal)
		w.deliver(signal)
	}()
}

// deliver returns false if it is too early for the signal.
func (w *workload) deliver(signal syscall.Signal) bool {
	tree := readProcessTree()
	handlers := tree.handlersOf(w.pid, signal)
	switch {
	case len(handlers) > 0:
		signalAll(handlers, signal)
	case !isClosed(w.wasReady):
		return false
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
