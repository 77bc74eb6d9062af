package agent

import (
	"fmt"
	"os"
	"strconv"
	"time"

	"serf-member/internal/events"
	"serf-member/internal/serfrpc"
)

// prepareEventClock follows prepareSnapshot. The agent will ignore all events before the clock with which it starts.
//
// That is all that a member needs which has been in its cluster. A join without a replay would also make it ignore the events
// that it has missed.
func (a *Agent) prepareEventClock() error {
	content, _ := os.ReadFile(a.snapshotPath())
	clock := parseSnapshot(content).lastEvent + 1
	content, _ = os.ReadFile(events.SavedClockPath())
	saved, err := strconv.Atoi(string(content))
	// A member that has never joined has saved the clock 1, and knows only itself.
	a.resumesEvents = err == nil && (saved > 1 || len(a.known) > 1)
	switch {
	case err != nil:
		if a.config.IsOfSeed() && !events.IsLeap(1, clock) {
			clock = max(clock, a.firstEventClock())
		}
	// After a crash in the middle of a leap, the snapshot may have only the first of the other side's events.
	case saved > clock || events.IsLeap(saved, clock):
		clock = saved
	}
	appendLineToSnapshot(a.snapshotPath(), fmt.Sprint("event-clock: ", clock-1))
	return events.CreateRecord(clock)
}

// followEventClock notices a leap before the first event after it, which a handler could not tell from the last one before it.
func (a *Agent) followEventClock() {
	rpc := serfrpc.NewSession()
	previous := events.RecordClock(rpc, 0)
	// A new member leaps when it joins its stack, whose deployment may send events right afterwards.
	for pause := events.ClockInterval / 20; ; pause = min(pause+pause/50, events.ClockInterval) {
		time.Sleep(pause)
		clock := events.RecordClock(rpc, previous)
		if events.IsLeap(previous, clock) {
			// From now on the agent drops earlier events itself, and without a warning for each.
			go joinAny([]string{a.argument("bind")}, false)
		}
		previous = clock
	}
}
