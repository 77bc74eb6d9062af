package main

// An advertised member follows its agent's event clock, so that its handlers run no event from before a first contact (see
// contact.go), and none again after a crash: Serf may leave the last events out of its snapshot.

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"
)

const (
	// No events move a clock this far between two looks at it.
	leap          = 1 << 16
	clockInterval = time.Second
)

func isLeap(from, to int) bool { return to-from > leap }

// An eventRecord is shared by the container's first process and the handlers. Either may be the first to see a leap.
type eventRecord struct {
	// The latest clock that one of them has seen.
	Clock int
	// The Lamport times that it has leapt over, each range without its end. Events from before a leap may still wait for a handler.
	Skipped [][2]int
}

func (r *eventRecord) advance(clock int) {
	if isLeap(r.Clock, clock) {
		r.Skipped = append(r.Skipped, [2]int{r.Clock + leap/2, clock})
	}
	r.Clock = max(r.Clock, clock)
}

func (r *eventRecord) skips(lamportTime int) bool {
	return slices.ContainsFunc(r.Skipped, func(times [2]int) bool { return times[0] <= lamportTime && lamportTime < times[1] })
}

// The record is in memory, so that a full disk cannot make every event look like a leap. Only its clock is saved.
func eventRecordPath() string { return filepath.Join(runFolder(), "events") }
func savedClockPath() string  { return filepath.Join(dataFolder(), "event-clock") }

func saveClock(clock int) { replaceFile(savedClockPath(), []byte(strconv.Itoa(clock)), 0o644) }

// prepareEventClock follows prepareSnapshot. The agent will ignore all events before the clock with which it starts.
//
// That is all that a member needs which has been in its cluster. A join without a replay would also make it ignore the events
// that it has missed.
func (a *agent) prepareEventClock() error {
	content, _ := os.ReadFile(a.snapshotPath())
	clock := parseSnapshot(content).lastEvent + 1
	content, _ = os.ReadFile(savedClockPath())
	saved, err := strconv.Atoi(string(content))
	// A member that has never joined has saved the clock 1, and knows only itself.
	a.resumesEvents = err == nil && (saved > 1 || len(a.known) > 1)
	switch {
	case err != nil:
		if a.config.isOfSeed() && !isLeap(1, clock) {
			clock = max(clock, a.firstEventClock())
		}
	// After a crash in the middle of a leap, the snapshot may have only the first of the other side's events.
	case saved > clock || isLeap(saved, clock):
		clock = saved
	}
	appendLineToSnapshot(a.snapshotPath(), fmt.Sprint("event-clock: ", clock-1))
	saveClock(clock)
	content, _ = json.Marshal(eventRecord{Clock: clock})
	return replaceFile(eventRecordPath(), content, 0o600)
}

// updateEventRecord does nothing in a member that has no record.
func updateEventRecord(update func(*eventRecord)) {
	file, err := openLocked(eventRecordPath(), 0)
	if err != nil {
		return
	}
	defer file.Close()
	var record eventRecord
	if json.NewDecoder(file).Decode(&record) != nil {
		return
	}
	previous := record.Clock
	if update(&record); record.Clock != previous {
		// The record never gets shorter.
		content, _ := json.Marshal(record)
		file.WriteAt(content, 0)
		saveClock(record.Clock)
	}
}

// openLocked waits until no other process or goroutine has the file open in this way.
func openLocked(path string, flags int) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_RDWR|flags, 0o600)
	if err == nil {
		syscall.Flock(int(file.Fd()), syscall.LOCK_EX)
	}
	return file, err
}

// admitEvent records the event for which a handler is called, and returns false if it is from before a first contact.
func admitEvent() bool {
	lamportTime, err := strconv.Atoi(os.Getenv("SERF_USER_LTIME"))
	if err != nil {
		return true
	}
	isAdmitted := true
	updateEventRecord(func(record *eventRecord) {
		if isLeap(record.Clock, lamportTime) {
			// The agent takes the other side's clock before the first of its events.
			stats, err := local().stats()
			if err != nil {
				isAdmitted = false
				return
			}
			record.advance(stats.EventClock)
		}
		record.advance(lamportTime + 1)
		isAdmitted = !record.skips(lamportTime)
	})
	return isAdmitted
}

// recordEventClock returns the agent's clock, or the previous one if the agent does not answer.
func recordEventClock(rpc *client, previous int) int {
	stats, _ := rpc.stats()
	clock := stats.EventClock
	if clock > previous {
		updateEventRecord(func(record *eventRecord) { record.advance(clock) })
	}
	return max(clock, previous)
}

// followEventClock notices a leap before the first event after it, which a handler could not tell from the last one before it.
func (a *agent) followEventClock() {
	rpc := newSession()
	previous := recordEventClock(rpc, 0)
	// A new member leaps when it joins its stack, whose deployment may send events right afterwards.
	for pause := clockInterval / 20; ; pause = min(pause+pause/50, clockInterval) {
		time.Sleep(pause)
		clock := recordEventClock(rpc, previous)
		if isLeap(previous, clock) {
			// From now on the agent drops earlier events itself, and without a warning for each.
			go joinAny([]string{a.argument("bind")}, false)
		}
		previous = clock
	}
}
