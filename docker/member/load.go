package main

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
)

// The beginnings of the paths of the container's memory controller.
const cgroupV2, cgroupV1 = "/sys/fs/cgroup/memory.", "/sys/fs/cgroup/memory/memory."

func hostMemory() int64 { return numberIn("/proc/meminfo", "MemTotal:") << 10 }

// memoryLimit returns the host's memory for a container without a limit.
func memoryLimit() int64 {
	total := hostMemory()
	return min(total, cmp.Or(numberIn(cgroupV2+"max", ""), numberIn(cgroupV1+"limit_in_bytes", ""), total))
}

// printLoad is the handler "load". The memory usage is calculated like that of `docker stats`.
func printLoad([]string) int {
	content, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return failure(err)
	}
	averages := strings.Join(strings.Fields(string(content))[:3], " ")
	usedOnHost := hostMemory() - numberIn("/proc/meminfo", "MemAvailable:")<<10
	used := cmp.Or(numberIn(cgroupV2+"current", ""), numberIn(cgroupV1+"usage_in_bytes", ""), usedOnHost)
	cache := cmp.Or(numberIn(cgroupV2+"stat", "inactive_file "), numberIn(cgroupV1+"stat", "total_inactive_file "))
	fmt.Printf("load %s, memory %d of %d MiB\n", averages, (used-cache)>>20, memoryLimit()>>20)
	return 0
}

// numberIn returns the number after the prefix in the first line of a file that has the prefix, or else zero.
func numberIn(path, prefix string) int64 {
	content, _ := os.ReadFile(path)
	for line := range strings.Lines(string(content)) {
		if rest, found := strings.CutPrefix(line, prefix); found {
			digits, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
			number, _ := strconv.ParseInt(digits, 10, 64)
			return number
		}
	}
	return 0
}
