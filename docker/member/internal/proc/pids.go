package proc

// A program that was killed leaves its pid file, and refuses to start if another process or a thread has that ID. In
// plain Docker it is process 1 each time, and so finds only itself. Here the agent and this program take a varying
// number of IDs before it.
//
// The invariant: when the workload starts, the IDs with which it started last time belong to nothing of ours. IDs are
// handed out in ascending order, so it is enough to skip some. The workload starts at the beginning of a block of IDs,
// and never in the same block twice in a row: the old IDs, with those of its children, were skipped or are still far
// ahead. A new container, whose volume may have an old pid file, knows no last time. There the old main process had
// the first ID of a block, which is again unused or the workload's own.

import (
	"os"
	"strconv"
	"strings"
	"syscall"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/logs"
)

// Far more IDs than a start takes. Skipping one costs a failed exec.
const blockSize = 250

// SkipIDs makes the next process the first of a block.
func SkipIDs() {
	path := container.RecordPath("first-pid")
	first := (lastProcessID()/blockSize + 1) * blockSize
	if first == int(disk.NumberIn(path, "")) {
		first += blockSize
	}
	logs.WarnOf(disk.ReplaceFile(path, []byte(strconv.Itoa(first)), 0o644), "the workload may get the same process ID after a restart")
	// The reaper would compete with ForkExec for the failed children.
	children.Lock()
	defer children.Unlock()
	// The limit is for a kernel that does not tell the last ID, and for one whose IDs wrap around.
	for limit := 2 * blockSize; limit > 0 && lastProcessID() < first-1; limit-- {
		// It is meant to fail.
		syscall.ForkExec("", nil, nil)
	}
}

// lastProcessID returns the ID that the container's latest process or thread got; see proc_loadavg(5).
func lastProcessID() int {
	content, _ := os.ReadFile("/proc/loadavg")
	id, _ := strconv.Atoi(strings.TrimSpace(string(content[strings.LastIndexByte(string(content), ' ')+1:])))
	return id
}
