package agent

// When two clusters meet, Serf gives each member the recent events of the other side. Only the agent that joins can ignore them,
// and an event has neither a sender nor a date, only a Lamport time. So each stack starts its event clock far from that of any
// other. At a first contact, all members take the clock of the side that is ahead:
//
//   - Serf itself drops the past events of the side that was behind, because they are too old.
//   - The members of that side see their clocks leap, and skip the events that they have leapt over; see events/record.go.
//
// A new member leaps in the same way, from 1. Halves that have met before have the same clock, so they still get the
// events that they have missed.

import (
	"maps"
	"regexp"
	"slices"
	"sync"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/events"
	"serf-member/internal/gossip"
	"serf-member/internal/keyring"
	"serf-member/internal/serfrpc"
	"serf-member/internal/wait"
)

// See memberSuffix in lib/naming/names.ts.
var stackSuffix = regexp.MustCompile(`\.s[0-9a-f]{6}$`)

// firstEventClock returns the clock with which the seed starts its stack: that of the cluster that it is in or about to join, if
// possible. That spares plain agents a leap, after which they would complain of their own past events in every state sync.
func (a *Agent) firstEventClock() int {
	addresses := sample(without(a.known, a.ownAddress()), 16)
	// Members that run already would not notice a step as small as that to the clock of plain agents.
	if len(a.known) == 0 && !disk.Exists(container.RecordPath("snapshot")) && slices.Contains(a.config.RetryJoin, a.argument("bind")) {
		for _, peer := range a.config.Peers {
			found, _ := resolve(peer)
			addresses = append(addresses, without(found, a.ownAddress())...)
		}
	}
	clock, isPlain := 0, func(name string) bool { return a.isAdvertised() && !stackSuffix.MatchString(name) }
	for _, state := range syncWithAll(addresses, gossip.SerfState{}) {
		// Stacks of state format 5 start at 1, and so do those without advertise up to format 8.
		if events.IsLeap(1, state.EventClock) || slices.ContainsFunc(slices.Collect(maps.Keys(state.Alive)), isPlain) {
			clock = max(clock, state.EventClock)
		}
	}
	if clock == 0 {
		return events.NewClock(time.Now())
	}
	return clock
}

// prepareContact precedes the join of a peer. It makes the side that is behind leap, and gives its members the time to notice.
// Their agents then drop the other side's past events themselves, which also keeps those from the clients of the RPC.
func prepareContact(peer string) {
	// The seed and a deployment may both be joining the peer, and neither must cut the other's wait short.
	defer lock("contact", "two first contacts may overlap")()
	theirs, peerErr := syncWith(peer, gossip.SerfState{})
	own, err := serfrpc.Local().Stats()
	switch {
	case peerErr != nil || err != nil:
		return
	case events.IsLeap(own.EventClock, theirs.EventClock):
		syncWithAll(aliveAddresses(), gossip.SerfState{EventLTime: theirs.EventClock})
	case events.IsLeap(theirs.EventClock, own.EventClock):
		syncWithAll(slices.Collect(maps.Values(theirs.Alive)), gossip.SerfState{EventLTime: own.EventClock})
	default:
		return
	}
	time.Sleep(2 * events.ClockInterval)
}

// spreadEventClock runs in the seed, for contacts that no seed has prepared. Gossip carries no clock, so a member could stay behind
// for a minute, and all others would drop the events that it sends meanwhile.
func spreadEventClock() {
	rpc := serfrpc.NewSession()
	// The addresses of the live members that have got the clock since its last leap.
	var informed []string
	for previous := 0; ; time.Sleep(events.ClockInterval) {
		stats, err := rpc.Stats()
		if err != nil {
			continue
		}
		clock := stats.EventClock
		if events.IsLeap(previous, clock) {
			informed = nil
		}
		previous = clock
		members, _ := rpc.Members()
		alive := aliveAmong(members)
		fresh := without(alive, informed...)
		informed = without(alive, fresh...)
		for address, state := range syncWithAll(fresh, gossip.SerfState{EventLTime: clock}) {
			informed, clock = append(informed, address), max(clock, state.EventClock)
		}
		if events.IsLeap(previous, clock) {
			syncWithAll(alive, gossip.SerfState{EventLTime: clock})
		}
	}
}

// syncWith is gossip.Sync with the keys of this container's agent.
func syncWith(address string, fields gossip.SerfState) (gossip.AgentState, error) {
	keys, err := keyring.Read(keyring.OwnPath())
	if err != nil {
		return gossip.AgentState{}, err
	}
	return gossip.Sync(address, fields, keys)
}

// syncWithAll returns the states of the agents that answer, by address.
func syncWithAll(addresses []string, fields gossip.SerfState) map[string]gossip.AgentState {
	states := map[string]gossip.AgentState{}
	var mutex sync.Mutex
	wait.Each(addresses, func(_ int, address string) {
		if state, err := syncWith(address, fields); err == nil {
			mutex.Lock()
			defer mutex.Unlock()
			states[address] = state
		}
	})
	return states
}
