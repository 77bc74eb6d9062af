package agent

import (
	"fmt"
	"os"
	"time"

	"serf-member/internal/disk"
	"serf-member/internal/events"
	"serf-member/internal/gossip"
	"serf-member/internal/logs"
	"serf-member/internal/serfrpc"
	"serf-member/internal/wait"
)

// prepareEventClock follows prepareSnapshot. The agent will ignore all events before the clock with which it starts.
//
// That is all that a member needs which has been in its cluster. A join without a replay would also make it ignore the events
// that it has missed.
func (a *Agent) prepareEventClock(position events.Position) error {
	// A member that has never joined has saved the clock 1, and knows only itself.
	a.resumesEvents = position.Clock > 1 || position.Clock == 1 && len(a.known) > 1
	if position.Clock == 0 {
		content, _ := os.ReadFile(a.snapshotPath())
		position.Clock = parseSnapshot(content).lastEvent + 1
		// A member that knows others but has no position is of an earlier state format. Its snapshot lacks the events from before it was added.
		if (a.isSeed(a.config) || len(a.known) > 1) && !events.IsLeap(1, position.Clock) {
			position.Clock = max(position.Clock, a.firstEventClock())
		}
	}
	// Unlike handlers, the clients of the RPC get the unsettled events twice.
	if !a.resumesEvents || !a.config.HandlesUserEvents() {
		position.Settled = position.Clock
	}
	a.position = position
	appendLineToSnapshot(a.snapshotPath(), fmt.Sprint("event-clock: ", position.Settled-1))
	return events.CreateRecord(position, a.resumesEvents)
}

// forgetEvents keeps a member that was removed from catching up on the events since then.
func (a *Agent) forgetEvents() {
	forgetCluster()
	// The seed is only added with a new stack, whose clock goes on: handlers may have kept Lamport times in the retained data.
	if !a.isSeed(a.config) {
		logs.WarnOf(disk.Remove(a.snapshotPath()), "the snapshot of the previous member stays")
	}
}

// restoreEventClock keeps new events from getting the times of those that have been handled.
func (a *Agent) restoreEventClock() {
	if a.position.Settled < a.position.Clock {
		syncWith(a.argument("bind"), gossip.SerfState{EventLTime: a.position.Clock})
	}
}

// followEventClock notices a leap before the first event after it, which a handler could not tell from the last one before it.
func (a *Agent) followEventClock() {
	rpc := serfrpc.NewSession()
	previous := events.RecordClock(rpc, 0)
	unsettled, since := previous, time.Now()
	isAway := a.resumesEvents
	// A new member leaps when it joins its stack, whose deployment may send events right afterwards.
	for pause := events.ClockInterval / 20; !wait.ClosesWithin(a.Exited, pause); pause = min(pause+pause/50, events.ClockInterval) {
		clock := events.RecordClock(rpc, previous)
		isAway = isAway && events.RecordReturn(rpc)
		if events.IsLeap(previous, clock) {
			// From now on the agent drops earlier events itself, and without a warning for each.
			go joinAny([]string{a.argument("bind")}, false)
		}
		if time.Since(since) > events.SettleTime && events.Settle(unsettled) {
			unsettled, since = clock, time.Now()
		}
		if previous = clock; clock > 1 {
			pause = events.ClockInterval
		}
	}
}
