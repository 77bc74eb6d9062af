package events

import (
	"maps"
	"path/filepath"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/logs"
	"serf-member/internal/migrations"
)

// A Position says which events a member has had. It outlasts the member's containers, and counts for as long as the member
// is declared.
type Position struct {
	// The member's entry in the roster.
	ID string
	// The stamp of its last container.
	Container int64
	// The latest clock that the member has seen.
	Clock int
	// No event before this Lamport time still waits for a handler.
	Settled int
	// For later events, the last time at which each handler has run for each name. An earlier event of that name has either
	// run too, or Serf has coalesced it with that one.
	Handled map[string]int
}

func containerName() string { return filepath.Base(container.DataFolder()) }
func PositionPath() string  { return container.RecordPath("event-position") }

// ReadPosition returns one without a clock for a new member. The files of an earlier member with its name may still exist, so a
// deployment gives a member a new ID whenever it is added; see lib/cluster/configuration/roster.ts.
func ReadPosition() (position Position, isAddedAgain bool) {
	var roster map[string]string
	disk.ReadJSON(filepath.Join(container.ConfigFolder, "roster"), &roster)
	id, isKnown := roster[containerName()]
	if err := disk.ReadJSON(PositionPath(), &position); err != nil {
		logs.WarnOf(disk.UnlessMissing(err), "the position in the events is lost")
		clock := migrations.Clock()
		return Position{ID: id, Clock: clock, Settled: clock}, false
	}
	if isKnown && id != position.ID {
		return Position{ID: id}, true
	}
	return position, false
}

func (p Position) save() {
	logs.WarnOf(disk.WriteJSON(PositionPath(), p, 0o644), "events may run again after a restart")
}

// The number of Lamport times whose events Serf can replay.
const bufferSize = 512

func (p *Position) settle(lamportTime int) {
	p.Settled = max(p.Settled, lamportTime, p.Clock-bufferSize)
	maps.DeleteFunc(p.Handled, func(_ string, handled int) bool { return handled < p.Settled })
}
