package migrations

import (
	"os"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/logs"
)

var recordNames = []string{
	"snapshot", "advertised-snapshot", "known", "stack-id", "rotated-keys", "event-position", "event-clock", "first-pid",
	".was-ready", ".kept-events",
}

// MoveRecords takes the member's records out of a workload's data folder, where earlier versions have them. It does so
// once, since from then on a file there with such a name is the workload's.
func MoveRecords() {
	mark := container.RecordPath("records-moved")
	if disk.Exists(mark) {
		return
	}
	for _, name := range recordNames {
		err := os.Rename(container.DataPath(name), container.RecordPath(name))
		logs.WarnOf(disk.UnlessMissing(err), "a record of the previous version is lost")
	}
	logs.WarnOf(disk.ReplaceFile(mark, nil, 0o644), "the records will be moved again")
}
