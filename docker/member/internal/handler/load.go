package handler

import (
	"fmt"
	"os"
	"strings"

	"serf-member/internal/container"
	"serf-member/internal/exit"
)

// PrintLoad is the handler "load".
func PrintLoad([]string) int {
	content, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return exit.Failure(err)
	}
	averages := strings.Join(strings.Fields(string(content))[:3], " ")
	fmt.Printf("load %s, memory %d of %d MiB\n", averages, container.MemoryUsage()>>20, container.MemoryLimit()>>20)
	return 0
}
