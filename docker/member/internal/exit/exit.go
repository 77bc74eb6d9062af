// Package exit has the exit codes of this program's commands.
package exit

import (
	"fmt"
	"os"
)

// The exit codes of timeout(1), and of a shell for a program that it cannot run.
const (
	TimedOut = 124
	NotRun   = 127
)

func Usage(synopsis string) int {
	fmt.Fprintln(os.Stderr, "Usage:", synopsis)
	return 2
}

// Of returns the exit code for a command's error, which it prints, or for nil.
func Of(err error) int {
	if err == nil {
		return 0
	}
	fmt.Fprintln(os.Stderr, "serf-member:", err)
	return 1
}
