package main

import (
	"testing"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/expect"
)

func TestRetainedDataLeadsOnlyItsOwnStackBackIntoTheCluster(t *testing.T) {
	inSandbox(t)
	for name, test := range map[string]struct {
		// Empty for a stack that version 0.3.0 created.
		before, after string
		rejoins       bool
	}{
		"a restart":                      {"one", "one", true},
		"an upgrade":                     {"", "", true},
		"a new stack":                    {"one", "two", false},
		"a new stack with data of 0.3.0": {"", "two", false},
	} {
		t.Run(name, func(t *testing.T) {
			inSandbox(t)
			foreign := startSeed(t)
			members := []*testMember{newMember(t, "plain", nil), newMember(t, "web", nil).withWorkload("trap 'exit 0' TERM" + idle)}
			start := func(m *testMember, id string) {
				if id != "" {
					m.write(container.ConfigFolder+"/stack-id", id, 0o444)
				}
				m.start()
			}
			for _, m := range members {
				start(m.advertised(), test.before)
				m.awaitLog("EventMemberJoin")
				await(t, "the join", func() bool {
					m.rpc().Join([]string{foreign.address()}, false)
					return m.statusOf(foreign.name) == "alive"
				})
				m.awaitText(m.recordPath("advertised-snapshot"), "alive: "+foreign.name)
				m.stop()
				// Beside a workload, a start moves the addresses into another file.
				start(m, test.before)
				m.awaitJoin(foreign)
				m.stop()
				foreign.awaitStatus(m, "left")
				// As version 0.4.0 has left it.
				m.remove(m.recordPath(positionName))
				m.write(m.recordPath("event-clock"), "1000", 0o644)
			}
			// Gossip about a leave would reach the next agent at that address.
			time.Sleep(2 * time.Second)
			for _, m := range members {
				start(m, test.after)
				expect.Equal(t, "it has the cluster's event clock", m.eventClock() == 1000, test.rejoins)
			}
			for _, m := range members {
				if test.rejoins {
					m.awaitJoin(foreign)
					continue
				}
				time.Sleep(3 * time.Second)
				m.expectUnknown(foreign)
			}
		})
	}
}
