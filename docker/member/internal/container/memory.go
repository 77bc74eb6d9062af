package container

import "cmp"

// The beginnings of the paths of the container's memory controller.
const cgroupV2, cgroupV1 = "/sys/fs/cgroup/memory.", "/sys/fs/cgroup/memory/memory."

func HostMemory() int64 { return NumberIn("/proc/meminfo", "MemTotal:") << 10 }

// MemoryLimit returns the host's memory for a container without a limit.
func MemoryLimit() int64 {
	total := HostMemory()
	return min(total, cmp.Or(NumberIn(cgroupV2+"max", ""), NumberIn(cgroupV1+"limit_in_bytes", ""), total))
}

// MemoryUsage is calculated like that of `docker stats`.
func MemoryUsage() int64 {
	usedOnHost := HostMemory() - NumberIn("/proc/meminfo", "MemAvailable:")<<10
	used := cmp.Or(NumberIn(cgroupV2+"current", ""), NumberIn(cgroupV1+"usage_in_bytes", ""), usedOnHost)
	cache := cmp.Or(NumberIn(cgroupV2+"stat", "inactive_file "), NumberIn(cgroupV1+"stat", "total_inactive_file "))
	return used - cache
}

// MemoryKills returns the number of processes that the kernel has killed for lack of memory.
func MemoryKills() int64 {
	return cmp.Or(NumberIn(cgroupV2+"events", "oom_kill "), NumberIn(cgroupV1+"oom_control", "oom_kill "))
}
