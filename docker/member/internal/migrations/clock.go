// Package migrations reads what the members of earlier state formats have left in their data folder.
package migrations

import (
	"serf-member/internal/container"
	"serf-member/internal/disk"
)

// ClockPath returns the file in which a member of state format 6 has its event clock, instead of a position.
func ClockPath() string { return container.RecordPath("event-clock") }

// Clock returns 0 for a member of any other format.
func Clock() int { return int(disk.NumberIn(ClockPath(), "")) }
