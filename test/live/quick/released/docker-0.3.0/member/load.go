package main

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
)

// printLoad is the handler "load". The memory usage is calculated like that of `docker stats`. Without a limit, the
// host's total memory is shown.
func printLoad([]string) int {
	content, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return failure(err)
	}
	averages := strings.Join(strings.Fields(string(content))[:3], " ")
	total := numberIn("/proc/meminfo", "MemTotal:") << 10
	usedOnHost := total - numberIn("/proc/meminfo", "MemAvailable:")<<10
	const v2, v1 = "/sys/fs/cgroup/memory.", "/sys/fs/cgroup/memory/memory."
	used := cmp.Or(numberIn(v2+"current", ""), numberIn(v1+"usage_in_bytes", ""), usedOnHost)
	limit := cmp.Or(numberIn(v2+"max", ""), numberIn(v1+"limit_in_bytes", ""), total)
	cache := cmp.Or(numberIn(v2+"stat", "inactive_file "), numberIn(v1+"stat", "total_inactive_file "))
	fmt.Printf("load %s, memory %d of %d MiB\n", averages, (used-cache)>>20, min(limit, total)>>20)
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
