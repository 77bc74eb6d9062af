package agent

import (
	"bytes"
	"os"
	"path/filepath"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/keyring"
	"serf-member/internal/logs"
	"serf-member/internal/migrations"
)

// forgetPreviousStack takes a member out of the cluster that a destroyed stack was in. With retainData, or from a backup, the
// data folder outlives its stack, and the addresses there would lead the new stack into that cluster without any peers.
//
// Each new configuration volume gets a random ID; see lib/cluster/configuration/configurations.ts. One of state format 5
// has none, so an upgrade forgets nothing.
func forgetPreviousStack() {
	const name = "stack-id"
	id, err := os.ReadFile(filepath.Join(container.ConfigFolder, name))
	path := container.RecordPath(name)
	if previous, _ := os.ReadFile(path); err != nil || bytes.Equal(previous, id) {
		return
	}
	forgetCluster()
	logs.WarnOf(disk.ReplaceFile(path, id, 0o644), "the member will forget its cluster at its next start")
}

func forgetCluster() {
	for _, file := range []string{advertisedSnapshotPath(), knownPath(), keyring.RotatedPath(), migrations.ClockPath()} {
		logs.WarnOf(disk.Remove(file), "a file of the previous cluster stays")
	}
}
