package main

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"serf-member/internal/events"
	"serf-member/internal/expect"
	"serf-member/internal/gossip"
)

// A testStack is a seed, which comes first, and its joiners. Each notes the user events for which its handler runs.
type testStack []*testMember

const positionName = "event-position"

// newStack returns an advertising stack that has not started.
func newStack(t *testing.T, joiners int) testStack {
	seed := newMember(t, "", nil).advertised().notingEvents()
	seed.name, seed.config["tags"] = fmt.Sprintf("seed.s%06x", seed.number), object{"role": "seed"}
	stack := testStack{seed}
	for range joiners {
		stack = append(stack, stack.newJoiner())
	}
	return stack
}

// local turns the stack into one without advertise.
func (s testStack) local() testStack {
	for _, member := range s {
		member.name, _, _ = strings.Cut(member.name, ".")
		member.arguments = nil
	}
	return s
}

func (s testStack) newJoiner() *testMember {
	joiner := newMember(s[0].t, "", s[0]).advertised().notingEvents()
	joiner.name = fmt.Sprintf("joiner-%d.s%06x", joiner.number, s[0].number)
	return joiner
}

// startPlainAgents returns a cluster whose members leave their event clocks to Serf, as those of version 0.3.0 do too.
func startPlainAgents(t *testing.T, count int, arguments ...string) (agents testStack) {
	var first *testMember
	for index := range count {
		agent := newMember(t, fmt.Sprint("plain-", index), first).notingEvents()
		agent.arguments, agent.config["replay_on_join"] = arguments, true
		agents = append(agents, agent)
		first = agents[0]
	}
	return agents.start()
}

func (m *testMember) notingEvents() *testMember {
	return m.withHandler("note", "user", 30, "#!/bin/sh\necho $SERF_USER_EVENT >> /events")
}

func (m *testMember) notedEvents() []string { return strings.Fields(m.read("/events")) }

func (m *testMember) eventClock() int {
	m.t.Helper()
	return m.stats().EventClock
}

// list makes the member a peer of this seed, as a deployment does.
func (m *testMember) list(peer *testMember) *testMember {
	peers, _ := m.config["peers"].([]string)
	m.config["peers"] = append(peers, peer.address())
	m.deploy()
	return m
}

// syncWith does what Serf does at random times: it exchanges the members and the recent events.
func (m *testMember) syncWith(others ...*testMember) {
	var addresses []string
	for _, other := range others {
		addresses = append(addresses, other.address())
	}
	m.rpc().Join(addresses, true)
}

func (s testStack) start() testStack {
	for _, member := range s {
		member.start()
	}
	for _, member := range s {
		member.awaitJoin(s[0])
	}
	s.settle()
	return s
}

// syncAll gives every member every event that any other has kept.
func (s testStack) syncAll() {
	for _, member := range s {
		member.syncWith(s...)
	}
}

// settle returns at the end of a contact, from which on no event may be lost.
func (s testStack) settle() {
	s[0].t.Helper()
	await(s[0].t, "all members to see each other", func() bool {
		s.syncAll()
		return !slices.ContainsFunc(s, func(viewer *testMember) bool {
			return slices.ContainsFunc(s, func(other *testMember) bool { return viewer.statusOf(other.name) != "alive" })
		})
	})
	for _, member := range s {
		if member.has("/run/serf/events") {
			member.awaitText(member.recordPath(positionName), fmt.Sprint(`"Clock":`, member.eventClock()))
		}
	}
	// For the join with which each member follows a leap.
	time.Sleep(events.ClockInterval)
}

// send returns when each member's handler has run the event.
func (s testStack) send(sender *testMember, name string) {
	sender.t.Helper()
	sender.sendEvent(name)
	// Gossip may miss a member.
	sender.syncWith(s...)
	for _, member := range s {
		member.awaitText("/events", name+"\n")
	}
}

// expectEvents compares the events that each handler has run, in any order.
func (s testStack) expectEvents(names ...string) {
	s[0].t.Helper()
	for _, member := range s {
		got, want := slices.Sorted(slices.Values(member.notedEvents())), slices.Sorted(slices.Values(names))
		expect.Equal(member.t, "the events of "+member.name, strings.Join(got, " "), strings.Join(want, " "))
	}
}

// rekey cuts the stack off from all members with the previous key, or ends that partition.
func (s testStack) rekey(from, to string) {
	for _, member := range s {
		member.t.Helper()
		connection, err := net.Dial("udp4", member.address())
		expect.NoError(member.t, err)
		for _, query := range []gossip.KeyQuery{{Name: "install-key", Key: to}, {Name: "use-key", Key: to}, {Name: "remove-key", Key: from}} {
			packet, err := query.Packet(member.stats().QueryClock, connection.LocalAddr().(*net.UDPAddr), from)
			expect.NoError(member.t, err)
			connection.Write(packet)
			connection.SetReadDeadline(time.Now().Add(patience))
			_, err = connection.Read(make([]byte, 1))
			expect.NoError(member.t, err)
		}
		connection.Close()
		member.keys = []string{to}
		member.deploy()
	}
}
