package main

import (
	"cmp"
	"os"
	"syscall"
)

// The exit code of a process that got SIGKILL.
const codeKilled = 128 + int(syscall.SIGKILL)

// explainExit logs that the workload has exited, and what to change if the cause is a common one.
func (w *workload) explainExit() {
	advice := ""
	switch w.code {
	case 0:
		advice = ". A workload must keep running in the foreground, and has no terminal and no input"
		if daemon := findOrphan(); daemon != "" {
			advice = ", and left " + daemon + " running in the background. A workload must stay in the foreground: turn off the program's daemon mode"
		}
	case 128 + int(syscall.SIGHUP), 128 + int(syscall.SIGUSR1), 128 + int(syscall.SIGUSR2):
		advice = ", as it does on a signal that it has no handler for. "
		if isClosed(w.wasReady) {
			advice += "Reload it with a signal or a command that it knows"
		} else {
			advice += "It was not ready yet: let it install its handler earlier, or reload it with a command"
		}
	}
	logf("ERR", "the workload exited with code %d%s", w.code, advice)
}

// findOrphan returns the name of a process that this one has inherited, or nothing.
func findOrphan() string {
	children.Lock()
	defer children.Unlock()
	for _, process := range readProcessTree() {
		if process.parent == os.Getpid() && children.byID[process.pid] == nil {
			return process.name
		}
	}
	return ""
}

// A memoryWatch has the number of processes that the kernel is known to have killed for lack of memory.
type memoryWatch struct{ kills int64 }

// report logs new kills. Docker shows them only while the container stays stopped.
func (m *memoryWatch) report() {
	kills := cmp.Or(numberIn(cgroupV2+"events", "oom_kill "), numberIn(cgroupV1+"oom_control", "oom_kill "))
	if kills <= m.kills {
		return
	}
	m.kills = kills
	const killed = "the kernel has killed a process of this container for lack of memory"
	if limit := memoryLimit(); limit < hostMemory() {
		logf("ERR", "%s; raise workload.limits.memory, which is %d MiB for the workload and the agent together", killed, limit>>20)
	} else {
		logf("ERR", "%s; the host has run out of it, and workload.limits.memory is not set", killed)
	}
}
