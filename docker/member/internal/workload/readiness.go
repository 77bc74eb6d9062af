package workload

import (
	"cmp"
	"strconv"
	"time"

	"serf-member/internal/group"
	"serf-member/internal/logs"
	"serf-member/internal/serfrpc"
	"serf-member/internal/wait"
)

const (
	// The pauses between two checks: until the workload is ready for the first time, and from then on.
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
	reason    Reason
	wasReady  bool
	// The number of the latest checks that contradict the reason, and the time of the first of them.
	streak int
	since  time.Time
}

func (r readiness) isReady() bool { return r.wasReady && r.reason.isNone() }

// add takes the result of a check and the time that it took, and returns the pause until the next one. A failed check also
// counts for those that were due while it hung.
func (r *readiness) add(failure Reason, took time.Duration, now time.Time) time.Duration {
	hasPassed := failure.isNone()
	if r.isReady() == hasPassed {
		r.streak = 0
	} else if r.streak++; !hasPassed {
		r.streak += int(took / steadyInterval)
	} else if r.streak == 1 {
		r.since = now
	}
	switch remaining := r.minUptime - now.Sub(r.since); {
	case !hasPassed && (r.streak == 0 || r.streak >= failuresToFall):
		r.reason, r.streak = failure, 0
	case hasPassed && !r.wasReady && remaining > 0:
		r.reason = Because(Starting, "has not run and passed its checks for %.0f s yet (setting minUptime)", r.minUptime.Seconds())
		return min(remaining, quickInterval)
	case hasPassed && (!r.wasReady || r.streak == passesToRise):
		r.reason, r.streak, r.wasReady = Reason{}, 0, true
	}
	if r.wasReady {
		return steadyInterval
	}
	return quickInterval
}

func (s Settings) newReadiness() readiness {
	return readiness{minUptime: time.Duration(s.MinUptime) * time.Second, reason: Because(Starting, "has not passed its checks yet")}
}

// RestartUptime is for a workload that has got another configuration. For a deployment it is not ready until it has passed
// its checks for minUptime again. Its tag stays, so other members keep using it.
func (w *Workload) RestartUptime() {
	w.checksMutex.Lock()
	defer w.checksMutex.Unlock()
	w.sinceChange = w.newReadiness()
	RecordReadiness(w.sinceChange.reason)
}

// Await counts like a failing check until it is called with the zero value. As after RestartUptime, a workload that is ready
// keeps its tag.
func (w *Workload) Await(reason Reason) {
	w.checksMutex.Lock()
	defer w.checksMutex.Unlock()
	if w.awaited = reason; !reason.isNone() {
		w.sinceChange = w.newReadiness()
		RecordReadiness(reason)
	}
	wait.Notify(w.checkRequests)
}

// How long a workload keeps serving after its agent has left, or has withdrawn it. Other agents collect membership events
// for up to 3 s. Their handlers get the rest.
const DrainTime = 4 * time.Second

// LeaveTraffic lasts until the workload is ready again, as at its start. It gets the tag if it has none.
func (w *Workload) LeaveTraffic() (wasServing bool) {
	w.checksMutex.Lock()
	wasServing = w.sinceStart.isReady()
	w.sinceStart = w.newReadiness()
	w.checksMutex.Unlock()
	w.tagKeeper.Do(func() { go w.keepReadyTag() })
	wait.Notify(w.tagRequests)
	return wasServing
}

// Withdraw leaves the traffic, and waits until the other members have acted on that.
func (w *Workload) Withdraw() {
	if w.LeaveTraffic() {
		wait.ClosesWithin(w.Exited, DrainTime)
	}
}

// IsUp reports whether a deployment counts the workload as ready.
func (w *Workload) IsUp() bool { return recordedReadiness().isNone() }

func (w *Workload) currentReadiness() (sinceStart readiness, awaited Reason) {
	w.checksMutex.Lock()
	defer w.checksMutex.Unlock()
	return w.sinceStart, w.awaited
}

// check records the result of one round of checks, and returns the pause until the next one.
func (w *Workload) check() time.Duration {
	// Without a tag only whyNotReady needs further checks, and it runs them itself.
	if !w.HasReadyTag() && w.IsUp() {
		return steadyInterval
	}
	begun := time.Now()
	_, awaitedBefore := w.currentReadiness()
	failure := w.RunChecks()
	w.checksMutex.Lock()
	defer w.checksMutex.Unlock()
	if wait.IsClosed(w.Exited) {
		return 0
	}
	// A check says nothing about the handlers that have ended while it ran.
	now, awaitedOrFailure := time.Now(), cmp.Or(w.awaited, awaitedBefore, failure)
	if !w.sinceStart.wasReady {
		failure = awaitedOrFailure
	}
	pause := min(w.sinceStart.add(failure, now.Sub(begun), now), w.sinceChange.add(awaitedOrFailure, now.Sub(begun), now))
	if reason := cmp.Or(w.awaited, w.sinceStart.reason, w.sinceChange.reason); reason != recordedReadiness() {
		RecordReadiness(reason)
	}
	return pause
}

// FollowChecks keeps the recorded readiness and the tag up to date while the workload runs.
func (w *Workload) FollowChecks() {
	w.RestartUptime()
	if w.HasReadyTag() {
		w.tagKeeper.Do(func() { go w.keepReadyTag() })
	}
	for pause, isReady := time.Duration(0), false; ; {
		select {
		case <-w.Exited:
			return
		case <-w.checkRequests:
		case <-time.After(pause):
		}
		pause = w.check()
		state, _ := w.currentReadiness()
		if state.isReady() == isReady {
			continue
		}
		isReady = state.isReady()
		wait.Notify(w.tagRequests)
		if !wait.IsClosed(w.WasReady) {
			go w.markAsReady()
			close(w.WasReady)
		}
		if !w.HasReadyTag() {
			continue
		}
		if isReady {
			logs.Printf("INFO", "the member is ready")
		} else {
			logs.Printf("WARN", "the member is no longer ready: %s", state.reason.Text)
		}
	}
}

// keepReadyTag also compares the tag at intervals, because the workload can change any tag, and a reload sets them all.
func (w *Workload) keepReadyTag() {
	lastCause := ""
	for ticks := time.Tick(steadyInterval); ; {
		select {
		case <-w.tagRequests:
		case <-ticks:
		}
		stats, err := serfrpc.Local().Stats()
		state, _ := w.currentReadiness()
		if value := strconv.FormatBool(state.isReady() && !wait.IsClosed(w.Exited)); err == nil && stats.Tags[group.ReadyTag] != value {
			err := serfrpc.Local().SetTag(group.ReadyTag, value)
			// Serf also reports an error if it has set the tag, but was slow to gossip it.
			if stats, statsErr := serfrpc.Local().Stats(); statsErr == nil && stats.Tags[group.ReadyTag] != value && err != nil && logs.CauseOf(err) != lastCause {
				logs.Printf("ERR", "the tag %s cannot be set to %s: %v", group.ReadyTag, value, err)
				lastCause = logs.CauseOf(err)
			}
		}
	}
}
