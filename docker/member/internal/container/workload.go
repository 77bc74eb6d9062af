package container

import (
	"os"
	"syscall"

	"serf-member/internal/disk"
)

// The container's variable with the workload's settings; see lib/cluster/containers/workload.ts.
const SettingsVariable = "SERF_WORKLOAD"

func HasWorkload() bool { return os.Getenv(SettingsVariable) != "" }

// StartedPath returns a file that exists once the workload has started.
func StartedPath() string { return RunPath("started") }

func HasWorkloadStarted() bool {
	return disk.Exists(StartedPath())
}

// controlSignals returns the signals with which a deployment makes the agent leave while the container keeps running, and
// reload its configuration; see lib/cluster/containers/lifecycle.ts. To remove many members, a deployment lets all agents
// leave at once, and then removes the containers one by one.
//
// A workload has its own use for SIGUSR1 and SIGUSR2, so its container takes two real-time signals instead.
func controlSignals() (leave, reload syscall.Signal) {
	if HasWorkload() {
		return 61, 62
	}
	return syscall.SIGUSR1, syscall.SIGUSR2
}

var LeaveSignal, ReloadSignal = controlSignals()
