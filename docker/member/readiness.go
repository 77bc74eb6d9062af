package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"
)

// The tag that tells other members whether the workload is ready.
const readyTag = "ready"

const (
	// The pauses between two checks: while readiness may be about to change, and otherwise.
	quickInterval, steadyInterval = 500 * time.Millisecond, 2 * time.Second
	// How many checks in a row end readiness, and bring it back. These are HAProxy's defaults.
	failuresToFall, passesToRise = 3, 2
)

func (s workloadSettings) hasReadyTag() bool {
	return s.JoinFirst || s.Check != "" || len(s.CheckCommand) > 0
}

// A readiness sums up the checks of one run of a workload. It is first ready when all checks have passed for minUptime.
// After that, only several checks in a row change it, since each change is gossiped and may reload other members' programs.
type readiness struct {
	minUptime time.Duration
	// Why the workload is not ready; empty if it is.
	reason   string
	wasReady bool
	// The number of the latest checks that contradict the reason, and the time of the first of them.
	streak int
	since  time.Time
}

func (r readiness) isReady() bool { return r.wasReady && r.reason == "" }

// add takes the result of a check, and returns the pause until the next one.
func (r *readiness) add(failure error, now time.Time) time.Duration {
	if r.isReady() == (failure == nil) {
		r.streak = 0
	} else if r.streak++; r.streak == 1 {
		r.since = now
	}
	switch remaining := r.minUptime - now.Sub(r.since); {
	case failure != nil && (r.streak == 0 || r.streak == failuresToFall):
		r.reason, r.streak = failure.Error(), 0
	case failure == nil && !r.wasReady && remaining > 0:
		r.reason = fmt.Sprintf("its workload has not run and passed its checks for %.0f s yet (setting minUptime)", r.minUptime.Seconds())
		return min(remaining, quickInterval)
	case failure == nil && (!r.wasReady || r.streak == passesToRise):
		r.reason, r.streak, r.wasReady = "", 0, true
	}
	if r.wasReady && r.streak == 0 {
		return steadyInterval
	}
	return quickInterval
}

// followChecks keeps the recorded readiness and the tag up to date while the workload runs.
func (w *workload) followChecks() {
	recordReadiness("its workload has not passed its checks yet")
	state := readiness{minUptime: time.Duration(w.MinUptime) * time.Second}
	updateTag := make(chan struct{}, 1)
	if w.hasReadyTag() {
		go keepReadyTag(updateTag)
	}
	for pause := time.Duration(0); !closesWithin(w.exited, pause); {
		previous := state
		pause = state.add(w.runChecks(), time.Now())
		if isClosed(w.exited) {
			return
		}
		if state.reason != recordedReadiness() {
			recordReadiness(state.reason)
		}
		if state.isReady() == previous.isReady() {
			continue
		}
		if !previous.wasReady {
			close(w.wasReady)
		}
		// Without a tag only reportReadiness needs further checks, and it runs them itself.
		if !w.hasReadyTag() {
			return
		}
		if state.isReady() {
			logf("INFO", "the member is ready")
		} else {
			logf("WARN", "the member is no longer ready: %s", state.reason)
		}
		select {
		case updateTag <- struct{}{}:
		default:
		}
	}
}

// keepReadyTag also compares the tag at intervals, because the workload can change any tag, and a reload sets them all.
func keepReadyTag(updates <-chan struct{}) {
	lastCause := ""
	for ticks := time.Tick(steadyInterval); ; {
		select {
		case <-updates:
		case <-ticks:
		}
		stats, err := local().stats()
		if value := strconv.FormatBool(recordedReadiness() == ""); err == nil && stats.Tags[readyTag] != value {
			err := local().setTag(readyTag, value)
			// Serf also reports an error if it has set the tag, but was slow to gossip it.
			if stats, statsErr := local().stats(); statsErr == nil && stats.Tags[readyTag] != value && err != nil && causeOf(err) != lastCause {
				logf("ERR", "the tag %s cannot be set to %s: %v", readyTag, value, err)
				lastCause = causeOf(err)
			}
		}
	}
}

// readinessPath returns a file that lasts for one run of the container.
func readinessPath() string { return filepath.Join(runFolder(), "readiness") }

// recordReadiness sets what `ready` prints: a reason that begins with "its workload", or nothing if the workload is ready.
func recordReadiness(reason string) {
	if err := replaceFile(readinessPath(), []byte(reason), 0o644); err != nil {
		logf("ERR", "%v", err)
	}
}

func recordedReadiness() string {
	reason, err := os.ReadFile(readinessPath())
	if err != nil {
		return "its workload has not started yet"
	}
	return string(reason)
}

// reportReadiness prints why the workload is not ready, or nothing if it is.
func reportReadiness([]string) int {
	settings, err := readSettings()
	if err != nil {
		return failure(err)
	}
	if reason := recordedReadiness(); reason != "" {
		fmt.Println(reason)
	} else if settings.Port != 0 && !settings.hasReadyTag() {
		if err := settings.checkPort(); err != nil {
			fmt.Println(err)
		}
	}
	return 0
}
