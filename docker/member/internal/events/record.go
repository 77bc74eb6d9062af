// Package events keeps a member's position in the user events.
package events

// A member follows its agent's event clock, so that its handlers run no event from before it was added or from before a first
// contact (see agent/contact.go), and none again after a crash: Serf may leave the last events out of its snapshot.

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/logs"
	"serf-member/internal/migrations"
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
	Position
	// What was Handled when the container started, since the agent itself delivers no event twice. For the names of the stack's
	// declared events it follows Handled: such an event is a version, and one that arrives late must not undo its successor.
	Earlier map[string]int
	// The Lamport times that it has leapt over, each range without its end. Events from before a leap may still wait for a handler.
	Skipped [][2]int
	// A deployment gives a new container the declared events, which the payloads that were sent before must not undo. These are
	// whether such a container has yet to return to its cluster, and the cluster's clock when it did.
	IsAway     bool
	ReturnedAt int
}

func (r *eventRecord) noteReturn(stats serfrpc.Stats) {
	if members, _ := strconv.Atoi(stats.Serf["members"]); r.IsAway && members > 1 {
		r.IsAway, r.ReturnedAt = false, stats.EventClock
	}
}

func (r *eventRecord) advance(clock int) {
	if IsLeap(r.Clock, clock) {
		r.Skipped = append(r.Skipped, [2]int{r.Clock + leap/2, clock})
	}
	// The first step from 1 is that of a new member into its cluster.
	if IsLeap(r.Clock, clock) || r.Clock == 1 {
		r.Settled = clock
	}
	r.Clock = max(r.Clock, clock)
	r.settle(0)
}

func (r *eventRecord) skips(lamportTime int) bool {
	return slices.ContainsFunc(r.Skipped, func(times [2]int) bool { return times[0] <= lamportTime && lamportTime < times[1] })
}

// The record is in memory, so that a full disk cannot make every event look like a leap. Only its Position is saved.
func eventRecordPath() string { return container.RunPath("events") }

// CreateRecord takes whether the member has been in its cluster before, and may catch up on events.
func CreateRecord(position Position, hasBeenMember bool) error {
	isAway := hasBeenMember && position.Container != container.Stamp()
	position.Container = container.Stamp()
	if position.Handled == nil {
		position.Handled = map[string]int{}
	}
	position.save()
	logs.WarnOf(disk.Remove(migrations.ClockPath()), "an outdated event clock stays")
	record := eventRecord{Position: position, Earlier: position.Handled, IsAway: isAway}
	return errors.Join(os.WriteFile(handlersPath(), nil, 0o600), disk.WriteJSON(eventRecordPath(), record, 0o600))
}

// updateEventRecord does nothing in a member that has no record.
func updateEventRecord(update func(*eventRecord)) {
	const consequence = "handlers may run past events"
	file, err := disk.Lock(eventRecordPath(), os.O_RDWR, syscall.LOCK_EX)
	if err != nil {
		logs.WarnOf(disk.UnlessMissing(err), consequence)
		return
	}
	defer file.Close()
	var record eventRecord
	previous, err := io.ReadAll(file)
	if err := errors.Join(err, json.Unmarshal(previous, &record)); err != nil {
		logs.WarnOf(err, consequence)
		return
	}
	update(&record)
	if content, _ := json.Marshal(record); !bytes.Equal(content, previous) {
		_, err := file.WriteAt(content, 0)
		logs.WarnOf(errors.Join(err, file.Truncate(int64(len(content)))), consequence)
		record.Position.save()
	}
}

// Admit records the event for which a handler is called, and returns false if the handler has had it, or if it is from before a
// first contact.
func Admit(handler string) bool {
	lamportTime, err := strconv.Atoi(os.Getenv("SERF_USER_LTIME"))
	if err != nil {
		return true
	}
	name, isAdmitted := os.Getenv("SERF_USER_EVENT"), true
	updateEventRecord(func(record *eventRecord) {
		if IsLeap(record.Clock, lamportTime) || record.IsAway && isDeclared(name) {
			// The agent takes the other side's clock before the first of its events.
			stats, err := serfrpc.Local().Stats()
			if err != nil {
				isAdmitted = false
				return
			}
			record.advance(stats.EventClock)
			record.noteReturn(stats)
		}
		key := keyOf(handler, name)
		record.Handled[key] = max(record.Handled[key], lamportTime)
		record.advance(lamportTime + 1)
		isAdmitted = !record.skips(lamportTime) && lamportTime > record.Earlier[key]
		if isAdmitted && isDeclared(name) {
			isAdmitted = lamportTime >= record.ReturnedAt
			// Two senders can give their events one time.
			record.Earlier[key] = lamportTime - 1
		}
	})
	return isAdmitted
}

// keyOf hashes the event's name, which can be long, and need not be text.
func keyOf(handler, name string) string {
	return fmt.Sprintf("%s %.8x", handler, sha256.Sum256([]byte(name)))
}

// SkipUpTo makes the handlers skip the events with this name, up to and including a Lamport time.
func SkipUpTo(handlers []string, name string, lamportTime int) {
	updateEventRecord(func(record *eventRecord) {
		for _, handler := range handlers {
			key := keyOf(handler, name)
			record.Handled[key], record.Earlier[key] = max(record.Handled[key], lamportTime), max(record.Earlier[key], lamportTime)
		}
	})
}

// isDeclared reads the names in the setting events; see lib/cluster/configuration/roster.ts.
func isDeclared(name string) bool {
	var names []string
	disk.ReadJSON(filepath.Join(container.ConfigFolder, "events"), &names)
	return slices.Contains(names, name)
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

// RecordReturn returns whether the member is still away from its cluster.
func RecordReturn(rpc *serfrpc.Client) (isAway bool) {
	stats, _ := rpc.Stats()
	updateEventRecord(func(record *eventRecord) {
		record.noteReturn(stats)
		isAway = record.IsAway
	})
	return isAway
}

// NewClock puts an older stack ahead, so that a new machine does not disturb a cluster. The random part separates the
// stacks of one minute. The result has 53 bits, which JSON and awk represent exactly.
func NewClock(now time.Time) int {
	minutesLeft := 1<<26 - int(now.Unix()/60)
	return (minutesLeft<<10 + rand.IntN(1<<10)) * 2 * leap
}
