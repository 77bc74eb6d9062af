package main

import (
	"bytes"
	"os"
	"path/filepath"
)

// forgetPreviousStack takes a member out of the cluster that a destroyed stack was in. With retainData, or from a backup, the
// data folder outlives its stack, and the addresses there would lead the new stack into that cluster without any peers.
//
// Each new configuration volume gets a random ID; see lib/cluster/membership/configurations.ts. One that version 0.3.0 created
// has none, so an upgrade forgets nothing.
func forgetPreviousStack() {
	const name = "stack-id"
	id, err := os.ReadFile(filepath.Join(configFolder, name))
	path := filepath.Join(dataFolder(), name)
	if previous, _ := os.ReadFile(path); err != nil || bytes.Equal(previous, id) {
		return
	}
	for _, file := range []string{advertisedSnapshotPath(), knownPath(), rotatedKeysPath(), savedClockPath()} {
		os.Remove(file)
	}
	replaceFile(path, id, 0o644)
}
