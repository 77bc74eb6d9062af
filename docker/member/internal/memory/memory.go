// Package memory measures the memory of the member's container, in bytes.
package memory

import (
	"cmp"

	"serf-member/internal/disk"
)

// The beginnings of the paths of the container's memory controller.
const cgroupV2, cgroupV1 = "/sys/fs/cgroup/memory.", "/sys/fs/cgroup/memory/memory."

func OfHost() int64 { return disk.NumberIn("/proc/meminfo", "MemTotal:") << 10 }

// Limit returns the host's memory for a container without a limit.
func Limit() int64 {
	total := OfHost()
	return min(total, cmp.Or(disk.NumberIn(cgroupV2+"max", ""), disk.NumberIn(cgroupV1+"limit_in_bytes", ""), total))
}

// Usage is calculated like that of `docker stats`.
func Usage() int64 {
	usedOnHost := OfHost() - disk.NumberIn("/proc/meminfo", "MemAvailable:")<<10
	used := cmp.Or(disk.NumberIn(cgroupV2+"current", ""), disk.NumberIn(cgroupV1+"usage_in_bytes", ""), usedOnHost)
	cache := cmp.Or(disk.NumberIn(cgroupV2+"stat", "inactive_file "), disk.NumberIn(cgroupV1+"stat", "total_inactive_file "))
	return used - cache
}

// Kills returns the number of processes that the kernel has killed for lack of memory.
func Kills() int64 {
	return cmp.Or(disk.NumberIn(cgroupV2+"events", "oom_kill "), disk.NumberIn(cgroupV1+"oom_control", "oom_kill "))
}
