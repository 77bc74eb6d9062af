package group

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"serf-member/internal/container"
	"serf-member/internal/disk"
)

func countPath() string { return filepath.Join(container.RunFolder(), "count") }

// LinkCount gives the file with the group's count the same path in every member. It takes the name of the group's configuration.
func LinkCount(file string) { os.Symlink(besideConfig(file, ".count"), countPath()) }

// Count is zero if it is unknown.
func Count() int { return int(disk.NumberIn(countPath(), "")) }

// IndexOf returns the number at the end of a host name such as web-2, or zero.
func IndexOf(hostname string) int {
	index, _ := strconv.Atoi(hostname[strings.LastIndexByte(hostname, '-')+1:])
	return index
}
