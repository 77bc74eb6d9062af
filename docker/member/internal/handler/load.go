package handler

import (
	"fmt"
	"os"
	"strings"

	"serf-member/internal/exit"
	"serf-member/internal/memory"
)

// PrintLoad is the handler "load".
func PrintLoad([]string) int {
	content, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return exit.Of(err)
	}
	averages := strings.Join(strings.Fields(string(content))[:3], " ")
	fmt.Printf("load %s, memory %d of %d MiB\n", averages, memory.Usage()>>20, memory.Limit()>>20)
	return 0
}
