package agent

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/logs"
)

func advertisedSnapshotPath() string {
	return container.RecordPath("advertised-snapshot")
}

func knownPath() string { return container.RecordPath("known") }

// A snapshot is what an agent has recorded before it stopped. Source of the format: serf/snapshot.go in Serf.
type snapshot struct {
	// The length of the complete lines. A kill or a full disk can leave half a line at the end.
	length int
	clock  int64
	// The Lamport time of the last user event.
	lastEvent int
	// The addresses of the members that were alive.
	known []string
}

func parseSnapshot(content []byte) snapshot {
	parsed := snapshot{length: bytes.LastIndexByte(content, '\n') + 1}
	addresses := map[string]string{}
	for line := range strings.Lines(string(content[:parsed.length])) {
		kind, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": ")
		switch kind {
		case "clock":
			parsed.clock, _ = strconv.ParseInt(value, 10, 64)
		case "event-clock":
			parsed.lastEvent, _ = strconv.Atoi(value)
		case "alive":
			// A name may contain spaces.
			if space := strings.LastIndexByte(value, ' '); space >= 0 {
				addresses[value[:space]] = value[space+1:]
			}
		case "not-alive":
			delete(addresses, value)
		}
	}
	parsed.known = slices.Sorted(maps.Values(addresses))
	return parsed
}

// prepareSnapshot readies the snapshot for the agent's start, and returns the addresses of the members that it knew.
//
// It sets the agent's Lamport clock ahead of everything that the agent has announced before. Serf uses this clock to
// decide whether a member's return or its leave is the later event. A member that starts at zero takes the cluster's
// clock, which may equal the time of its own leave; members that hear of both events at once then see it as leaving
// forever. The time of day in milliseconds grows faster than any cluster's clock.
//
// Errors are ignored, because the agent also runs without a snapshot, as on a full disk.
func prepareSnapshot(path string, mayJoin bool) []string {
	content, _ := os.ReadFile(path)
	parsed := parseSnapshot(content)
	// Half a line would swallow the next one. Cutting it off needs no space on the disk.
	if parsed.length < len(content) {
		logs.WarnOf(os.Truncate(path, int64(parsed.length)), "the snapshot keeps an unfinished line")
	}
	if !mayJoin {
		parsed.known = withholdKnown(path, content[:parsed.length], parsed.known)
	}
	if now := time.Now().UnixMilli(); now > parsed.clock {
		appendLineToSnapshot(path, fmt.Sprint("clock: ", now))
	}
	return parsed.known
}

func appendLineToSnapshot(path, line string) {
	if file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644); err == nil {
		fmt.Fprintln(file, line)
		file.Close()
	}
}

// withholdKnown moves the members from the snapshot into a file of their own, since Serf joins them at once.
func withholdKnown(snapshotPath string, content []byte, known []string) []string {
	var clocks []byte
	for line := range bytes.Lines(content) {
		if kind, _, _ := bytes.Cut(line, []byte(": ")); bytes.HasSuffix(kind, []byte("clock")) {
			clocks = append(clocks, line...)
		}
	}
	logs.WarnOf(disk.ReplaceFile(snapshotPath, clocks, 0o644), "the agent may join before its workload has started")
	path := knownPath()
	// An agent that never joined has recorded only itself.
	if len(known) > 1 {
		logs.WarnOf(disk.ReplaceFile(path, []byte(strings.Join(known, "\n")), 0o644), "the known members are not saved")
		return known
	}
	withheld, _ := os.ReadFile(path)
	return strings.Fields(string(withheld))
}
