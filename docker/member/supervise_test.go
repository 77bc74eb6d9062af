package main

import (
	"syscall"
	"testing"

	"serf-member/internal/expect"
)

// joiningFirst makes the workload's first line record the members that it sees.
func (m *testMember) joiningFirst(script string) *testMember {
	m.settings.JoinFirst = true
	return m.withWorkload("serf members -status alive >/partial; mv /partial /members; " + script + idle)
}

func (m *testMember) expectFirstLineSees(others ...*testMember) {
	m.t.Helper()
	m.awaitFile("/members")
	for _, other := range others {
		expect.Text(m.t, m.read("/members"), other.address())
	}
	m.remove("/members")
}

func TestWithJoinFirstTheFirstLineSeesTheCluster(t *testing.T) {
	inSandbox(t)
	seed := newMember(t, "seed", nil).withHandler("note", "user:hello", 30, "#!/bin/sh\ntouch /greeted").start()
	other := newMember(t, "other", seed).start()
	seed.awaitJoin(other)
	// The port stays closed.
	web := newMember(t, "web", seed).advertised().withPort().joiningFirst("member-address other >/address; serf event hello")
	web.withHandler("hosts", membershipEvents, 30, "").withHandler("note", "member-join", 30, "#!/bin/sh\ntouch /handled")
	web.start().expectFirstLineSees(seed, other)
	web.awaitText("/address", other.host)
	seed.awaitFile("/greeted")
	web.awaitFile("/handled")
	seed.awaitTags(web, object{"role": "test", "ready": "false"})

	// As after a restart of the host. The snapshot is complete after a stop.
	web.signal(workloadLeaveSignal)
	await(t, "the agent's exit", func() bool { return web.agentID() == 0 })
	web.crash()
	other.crash()
	seed.crash()
	other.remove("/var/lib/serf/snapshot")
	other.config["retry_join"] = []string{other.address()}
	other.start()
	web.boot().expectFirstLineSees(other)

	// A new seed knows nobody.
	web.crash()
	other.crash()
	other.remove("/var/lib/serf/snapshot")
	seed.remove("/var/lib/serf/snapshot")
	other.start()
	seed.start()
	web.boot().expectFirstLineSees(seed, other)
}

func TestAStopSignalEndsTheWaitForTheJoin(t *testing.T) {
	inSandbox(t)
	web := newMember(t, "web", newMember(t, "absent", nil)).joiningFirst("")
	web.start().awaitReadiness("waits for the member to join")
	web.signal(syscall.SIGHUP)
	web.stop()
	expect.Equal(t, "the workload has run", web.has("/members"), false)
}
