package workload

import (
	"syscall"

	"serf-member/internal/logs"
	"serf-member/internal/memory"
	"serf-member/internal/proc"
	"serf-member/internal/wait"
)

// ExplainExit logs that the workload has exited, and what to change if the cause is a common one.
func (w *Workload) ExplainExit() {
	advice := ""
	switch w.Code {
	case 0:
		advice = ". A workload must keep running in the foreground, and has no terminal and no input"
		if daemon := proc.FindOrphan(); daemon != "" {
			advice = ", and left " + daemon + " running in the background. A workload must stay in the foreground: turn off the program's daemon mode"
		}
	case 128 + int(syscall.SIGHUP), 128 + int(syscall.SIGUSR1), 128 + int(syscall.SIGUSR2):
		advice = ", as it does on a signal that it has no handler for. "
		if wait.IsClosed(w.WasReady) {
			advice += "Reload it with a signal or a command that it knows"
		} else {
			advice += "It was not ready yet: let it install its handler earlier, or reload it with a command"
		}
	}
	logs.Printf("ERR", "the workload exited with code %d%s", w.Code, advice)
}

// A MemoryWatch has the number of processes that the kernel is known to have killed for lack of memory.
type MemoryWatch struct{ kills int64 }

// Report logs new kills. Docker shows them only while the container stays stopped.
func (m *MemoryWatch) Report() {
	kills := memory.Kills()
	if kills <= m.kills {
		return
	}
	m.kills = kills
	const killed = "the kernel has killed a process of this container for lack of memory"
	if limit := memory.Limit(); limit < memory.OfHost() {
		logs.Printf("ERR", "%s; raise workload.limits.memory, which is %d MiB for the workload and the agent together", killed, limit>>20)
	} else {
		logs.Printf("ERR", "%s; the host has run out of it, and workload.limits.memory is not set", killed)
	}
}
