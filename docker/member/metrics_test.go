package main

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/expect"
	"serf-member/internal/group"
)

func (m *testMember) declaring(names ...string) *testMember {
	m.write(container.ConfigFolder+"/declared", toJSON(object{"web": names}), 0o444)
	return m
}

func (m *testMember) withMetrics() *testMember {
	m.env = append(m.env, "SERF_METRICS_ADDR="+m.host+":9746")
	return m
}

func (m *testMember) awaitMetric(line string) {
	m.t.Helper()
	await(m.t, line, func() bool {
		connection, err := net.Dial("tcp", m.host+":9746")
		expect.NoError(m.t, err)
		defer connection.Close()
		io.WriteString(connection, "GET /metrics HTTP/1.0\r\n\r\n")
		text, _ := io.ReadAll(connection)
		return strings.Contains(string(text), "\n"+line+"\n")
	})
}

func TestMetricsFollowMembersPeersAndCounts(t *testing.T) {
	inSandbox(t)
	peer := newMember(t, "peer", nil).start()
	seed := newStack(t, 0)[0].withMetrics().declaring("a").list(peer).start()
	for _, key := range []string{"health_score", "event_queue", "intent_queue", "query_queue"} {
		expect.Equal(t, "Serf reports "+key, seed.stats().Serf[key] != "", true)
	}
	seed.awaitMetric(`serf_member_status{group="web",member="a",status="missing"} 1`)
	joiner := newMember(t, "a", seed).start()
	joiner.awaitJoin(seed)
	seed.awaitMetric(`serf_group_members_alive{group="web"} 1`)
	seed.awaitMetric(`serf_peer_joined{peer="` + peer.address() + `"} 1`)

	joiner.stop()
	peer.stop()
	seed.awaitMetric(`serf_member_status{group="web",member="a",status="left"} 1`)
	seed.awaitMetric(`serf_peer_joined{peer="` + peer.address() + `"} 0`)
	seed.declaring("b", "c").awaitMetric(`serf_group_members_declared{group="web"} 2`)
}

func TestFailingTemplatesAreGossipedOnlyForMetrics(t *testing.T) {
	inSandbox(t)
	seed := newMember(t, "seed", nil).withMetrics().declaring("lb").start()
	lb := newBalancer(t, seed, group.Template{Target: serversPath, Text: serversText}).start()
	lb.awaitReadiness("waits for the file")
	time.Sleep(6 * time.Second)
	expect.Equal(t, "the tag", lb.stats().Tags[group.FailingTemplatesTag], "")

	lb.declaring("lb")
	seed.awaitMetric(`serf_member_failing_templates{group="web",member="lb"} 1`)
	seed.setTag("role", "web")
	seed.awaitTags(lb, object{"role": "test", "ready": "true"})
}
