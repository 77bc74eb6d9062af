// Package results records what the handlers of user events and queries have done, and reports it to the commands
// `event --wait` and `query`; see lib/cluster/results.
package results

import (
	"bytes"
	"crypto/sha256"
	"fmt"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/logs"
)

// The record is in memory, and takes 150 kB if all of these runs have failed with much output.
const maxRuns = 50

// A Run is one call of a handler.
type Run struct {
	// The digests of the event, as in "user:deploy", and of its payload. Two senders can give their events one Lamport time.
	Event, Payload string
	LamportTime    int
	Handler        string
	// "running", "succeeded", "failed", "timed out" or "skipped".
	State    string
	ExitCode int
	Seconds  float64
	// The bytes of standard output, which is the response to a query.
	Size int
	// The last lines of a handler that has not succeeded, masked.
	Output []byte
}

// Digest ignores the line feed that Serf adds to a payload.
func Digest(content []byte) string {
	return fmt.Sprintf("%.12x", sha256.Sum256(bytes.TrimSuffix(content, []byte("\n"))))
}

func recordPath() string { return container.RunPath("results") }

func readRuns() (runs []Run, err error) {
	err = disk.ReadJSON(recordPath(), &runs)
	return runs, disk.UnlessMissing(err)
}

// Save adds the run to the record, or updates it there. It needs no lock, because Serf runs one handler at a time.
func (r Run) Save() {
	if r.Event == "" {
		return
	}
	runs, err := readRuns()
	logs.WarnOf(err, "the results of earlier handlers are lost")
	if last := len(runs) - 1; last >= 0 && r.State != "running" && runs[last].State == "running" {
		runs = runs[:last]
	}
	runs = append(runs[max(0, len(runs)+1-maxRuns):], r)
	logs.WarnOf(disk.WriteJSON(recordPath(), runs, 0o600), "the result of handler "+r.Handler+" is not recorded")
}
