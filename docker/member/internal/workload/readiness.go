package workload

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/exit"
	"serf-member/internal/group"
	"serf-member/internal/logs"
	"serf-member/internal/serfrpc"
	"serf-member/internal/wait"
)

const (
	// The pauses between two checks: while readiness may be about to change, and otherwise.
	quickInterval, steadyInterval = 500 * time.Millisecond, 2 * time.Second
	// How many checks in a row end readiness, and bring it back. These are HAProxy's defaults.
	failuresToFall, passesToRise = 3, 2
)

func (s Settings) HasReadyTag() bool {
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

// FollowChecks keeps the recorded readiness and the tag up to date while the workload runs.
func (w *Workload) FollowChecks() {
	RecordReadiness("its workload has not passed its checks yet")
	state := readiness{minUptime: time.Duration(w.MinUptime) * time.Second}
	updateTag := make(chan struct{}, 1)
	if w.HasReadyTag() {
		go keepReadyTag(updateTag)
	}
	for pause := time.Duration(0); !wait.ClosesWithin(w.Exited, pause); {
		previous := state
		pause = state.add(w.RunChecks(), time.Now())
		if wait.IsClosed(w.Exited) {
			return
		}
		if state.reason != recordedReadiness() {
			RecordReadiness(state.reason)
		}
		if state.isReady() == previous.isReady() {
			continue
		}
		if !previous.wasReady {
			close(w.WasReady)
		}
		// Without a tag only ReportReadiness needs further checks, and it runs them itself.
		if !w.HasReadyTag() {
			return
		}
		if state.isReady() {
			logs.Printf("INFO", "the member is ready")
		} else {
			logs.Printf("WARN", "the member is no longer ready: %s", state.reason)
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
		stats, err := serfrpc.Local().Stats()
		if value := strconv.FormatBool(recordedReadiness() == ""); err == nil && stats.Tags[group.ReadyTag] != value {
			err := serfrpc.Local().SetTag(group.ReadyTag, value)
			// Serf also reports an error if it has set the tag, but was slow to gossip it.
			if stats, statsErr := serfrpc.Local().Stats(); statsErr == nil && stats.Tags[group.ReadyTag] != value && err != nil && logs.CauseOf(err) != lastCause {
				logs.Printf("ERR", "the tag %s cannot be set to %s: %v", group.ReadyTag, value, err)
				lastCause = logs.CauseOf(err)
			}
		}
	}
}

// readinessPath returns a file that lasts for one run of the container.
func readinessPath() string { return filepath.Join(container.RunFolder(), "readiness") }

// RecordReadiness sets what `ready` prints: a reason that begins with "its workload", or nothing if the workload is ready.
func RecordReadiness(reason string) {
	if err := container.ReplaceFile(readinessPath(), []byte(reason), 0o644); err != nil {
		logs.Printf("ERR", "%v", err)
	}
}

func recordedReadiness() string {
	reason, err := os.ReadFile(readinessPath())
	if err != nil {
		return "its workload has not started yet"
	}
	return string(reason)
}

// ReportReadiness prints why the workload is not ready, or nothing if it is.
func ReportReadiness([]string) int {
	settings, err := readSettings()
	if err != nil {
		return exit.Failure(err)
	}
	if reason := recordedReadiness(); reason != "" {
		fmt.Println(reason)
	} else if settings.Port != 0 && !settings.HasReadyTag() {
		if err := settings.checkPort(); err != nil {
			fmt.Println(err)
		}
	}
	return 0
}
