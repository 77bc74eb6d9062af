// Package events keeps a member's position in the user events.
package events

// An advertised member follows its agent's event clock, so that its handlers run no event from before a first contact (see
// agent/contact.go), and none again after a crash: Serf may leave the last events out of its snapshot.

import (
	"encoding/json"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/serfrpc"
)

const (
	// No events move a clock this far between two looks at it.
	leap          = 1 << 16
	ClockInterval = time.Second
)

func IsLeap(from, to int) bool { return to-from > leap }

// An eventRecord is shared by the container's first process and the handlers. Either may be the first to see a leap.
type eventRecord struct {
	// The latest clock that one of them has seen.
	Clock int
	// The Lamport times that it has leapt over, each range without its end. Events from before a leap may still wait for a handler.
	Skipped [][2]int
}

func (r *eventRecord) advance(clock int) {
	if IsLeap(r.Clock, clock) {
		r.Skipped = append(r.Skipped, [2]int{r.Clock + leap/2, clock})
	}
	r.Clock = max(r.Clock, clock)
}

func (r *eventRecord) skips(lamportTime int) bool {
	return slices.ContainsFunc(r.Skipped, func(times [2]int) bool { return times[0] <= lamportTime && lamportTime < times[1] })
}

// The record is in memory, so that a full disk cannot make every event look like a leap. Only its clock is saved.
func eventRecordPath() string { return filepath.Join(container.RunFolder(), "events") }
func SavedClockPath() string  { return filepath.Join(container.DataFolder(), "event-clock") }

func saveClock(clock int) {
	container.ReplaceFile(SavedClockPath(), []byte(strconv.Itoa(clock)), 0o644)
}

func CreateRecord(clock int) error {
	saveClock(clock)
	content, _ := json.Marshal(eventRecord{Clock: clock})
	return container.ReplaceFile(eventRecordPath(), content, 0o600)
}

// updateEventRecord does nothing in a member that has no record.
func updateEventRecord(update func(*eventRecord)) {
	file, err := container.OpenLocked(eventRecordPath(), 0)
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

// Admit records the event for which a handler is called, and returns false if it is from before a first contact.
func Admit() bool {
	lamportTime, err := strconv.Atoi(os.Getenv("SERF_USER_LTIME"))
	if err != nil {
		return true
	}
	isAdmitted := true
	updateEventRecord(func(record *eventRecord) {
		if IsLeap(record.Clock, lamportTime) {
			// The agent takes the other side's clock before the first of its events.
			stats, err := serfrpc.Local().Stats()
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

// RecordClock returns the agent's clock, or the previous one if the agent does not answer.
func RecordClock(rpc *serfrpc.Client, previous int) int {
	stats, _ := rpc.Stats()
	clock := stats.EventClock
	if clock > previous {
		updateEventRecord(func(record *eventRecord) { record.advance(clock) })
	}
	return max(clock, previous)
}

// NewClock puts an older stack ahead, so that a new machine does not disturb a cluster. The random part separates the
// stacks of one minute. The result has 53 bits, which JSON and awk represent exactly.
func NewClock(now time.Time) int {
	minutesLeft := 1<<26 - int(now.Unix()/60)
	return (minutesLeft<<10 + rand.IntN(1<<10)) * 2 * leap
}
