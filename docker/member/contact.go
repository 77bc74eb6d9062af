package main

// When two clusters meet, Serf gives each member the recent events of the other side. Only the agent that joins can ignore them,
// and an event has neither a sender nor a date, only a Lamport time. So each stack starts its event clock far from that of any
// other. At a first contact, all members take the clock of the side that is ahead:
//
//   - Serf itself drops the past events of the side that was behind, because they are too old.
//   - The members of that side see their clocks leap, and skip the events that they have leapt over; see eventclock.go.
//
// Halves that have met before have the same clock, so they still get the events that they have missed.

import (
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"
)

// newEventClock puts an older stack ahead, so that a new machine does not disturb a cluster. The random part separates the
// stacks of one minute. The result has 53 bits, which JSON and awk represent exactly.
func newEventClock(now time.Time) int {
	minutesLeft := 1<<26 - int(now.Unix()/60)
	return (minutesLeft<<10 + rand.IntN(1<<10)) * 2 * leap
}

// See memberSuffix in lib/naming/names.ts.
var stackSuffix = regexp.MustCompile(`\.s[0-9a-f]{6}$`)

// firstEventClock returns the clock with which the seed starts its stack: that of the cluster that it is in or about to join, if
// possible. That spares plain agents a leap, after which they would complain of their own past events in every state sync.
func (a *agent) firstEventClock() int {
	addresses := without(a.known, a.ownAddress())
	// Members that run already would not notice a step as small as that to the clock of plain agents.
	if len(a.known) == 0 && !exists(filepath.Join(dataFolder(), "snapshot")) && slices.Contains(a.config.RetryJoin, a.argument("bind")) {
		for _, peer := range a.config.Peers {
			found, _ := resolve(peer)
			addresses = append(addresses, without(found, a.ownAddress())...)
		}
	}
	clock, isPlain := 0, func(name string) bool { return !stackSuffix.MatchString(name) }
	for _, state := range syncWithAll(addresses, serfState{}) {
		// The stacks of version 0.3.0 all start at 1.
		if isLeap(1, state.eventClock) || slices.ContainsFunc(slices.Collect(maps.Keys(state.alive)), isPlain) {
			clock = max(clock, state.eventClock)
		}
	}
	if clock == 0 {
		return newEventClock(time.Now())
	}
	return clock
}

// prepareContact precedes the join of a peer. It makes the side that is behind leap, and gives its members the time to notice.
// Their agents then drop the other side's past events themselves, which also keeps those from the clients of the RPC.
func prepareContact(peer string) {
	// The seed and a deployment may both be joining the peer, and neither must cut the other's wait short.
	if lock, err := openLocked(filepath.Join(runFolder(), "contact"), os.O_CREATE); err == nil {
		defer lock.Close()
	}
	theirs, peerErr := syncWith(peer, serfState{})
	own, err := local().stats()
	switch {
	case peerErr != nil || err != nil:
		return
	case isLeap(own.EventClock, theirs.eventClock):
		syncWithAll(aliveAddresses(), serfState{EventLTime: theirs.eventClock})
	case isLeap(theirs.eventClock, own.EventClock):
		syncWithAll(slices.Collect(maps.Values(theirs.alive)), serfState{EventLTime: own.EventClock})
	default:
		return
	}
	time.Sleep(2 * clockInterval)
}

// spreadEventClock runs in the seed, for contacts that no seed has prepared. Gossip carries no clock, so a member could stay behind
// for a minute, and all others would drop the events that it sends meanwhile.
func spreadEventClock() {
	rpc := newSession()
	// The addresses of the live members that have got the clock since its last leap.
	var informed []string
	for previous := 0; ; time.Sleep(clockInterval) {
		stats, err := rpc.stats()
		if err != nil {
			continue
		}
		clock := stats.EventClock
		if isLeap(previous, clock) {
			informed = nil
		}
		previous = clock
		members, _ := rpc.members()
		alive := aliveAmong(members)
		fresh := without(alive, informed...)
		informed = without(alive, fresh...)
		for address, state := range syncWithAll(fresh, serfState{EventLTime: clock}) {
			informed, clock = append(informed, address), max(clock, state.eventClock)
		}
		if isLeap(previous, clock) {
			syncWithAll(alive, serfState{EventLTime: clock})
		}
	}
}
