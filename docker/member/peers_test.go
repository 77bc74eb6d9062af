package main

import (
	"encoding/json"
	"net"
	"strings"
	"testing"

	"serf-member/internal/expect"
	"serf-member/internal/gossip"
)

// peerErrors returns what a deployment is told about its peers: nothing for one that is joined.
func (m *testMember) peerErrors(peers ...string) map[string]string {
	m.t.Helper()
	var report map[string]string
	expect.NoError(m.t, json.Unmarshal([]byte(m.succeed(append([]string{"peers"}, peers...)...)), &report))
	return report
}

func TestEachPeerIsJoinedOrHasAReason(t *testing.T) {
	inSandbox(t)
	seed, peer := newMember(t, "seed.here", nil).start(), newMember(t, "seed.there", nil).start()
	stranger := newMember(t, "seed.stranger", nil)
	stranger.keys = []string{otherKey}
	stranger.start()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	expect.NoError(t, err)
	defer silent.Close()
	// The first address of the name has no agent.
	seed.write("/etc/hosts", "127.0.0.9 peer.test\n"+peer.host+" peer.test\n", 0o644)

	reasons := map[string]string{
		"127.0.0.9:7946":       "connection refused",
		silent.Addr().String(): "it does not answer as a Serf agent",
		stranger.address():     "serf join",
		"missing.test:7946":    "its name does not resolve",
		"no-port":              "missing port",
	}
	peers := []string{"peer.test:7946"}
	for address := range reasons {
		peers = append(peers, address)
	}
	report := seed.peerErrors(peers...)
	for address, reason := range reasons {
		expect.Text(t, report[address], reason)
	}
	expect.Text(t, report["peer.test:7946 at 127.0.0.9"], "connection refused")
	expect.Text(t, toJSON(report), `"peer.test:7946 at `+peer.host+`":""`)
	expect.Equal(t, "the number of peers in the report", len(report), len(reasons)+2)
	expect.Equal(t, "the running peer", seed.statusOf(peer.name), "alive")
	seed.expectUnknown(stranger)

	seed.crash()
	if result := seed.run("peers", peer.address()); result.code != 1 || result.stdout != "" {
		t.Errorf("without an agent: %+v", result)
	}
}

func TestAPeerThatIsGoneDoesNotCountAsJoined(t *testing.T) {
	inSandbox(t)
	for status, end := range map[string]func(*testMember){"failed": (*testMember).crash, "left": (*testMember).stop} {
		t.Run(status, func(t *testing.T) {
			inSandbox(t)
			seed, peer := newMember(t, "seed.here", nil).start(), newMember(t, "seed.there", nil).start()
			expect.Equal(t, "the report", toJSON(seed.peerErrors(peer.address())), toJSON(object{peer.address(): ""}))
			peer.awaitJoin(seed)
			end(peer)
			seed.awaitStatus(peer, status)
			expect.Text(t, seed.peerErrors(peer.address())[peer.address()], "connection refused")
		})
	}
}

func TestTheSeedKeepsJoiningItsPeers(t *testing.T) {
	inSandbox(t)
	seed, peer := newMember(t, "seed.here", nil).advertised(), newMember(t, "seed.there", nil)
	seed.config["peers"] = []string{peer.address()}
	seed.start().awaitLog("the peer " + peer.address() + " cannot be joined")
	seed.awaitJoin(peer.start())

	// Serf does not look for a member that has left, and its successor has no snapshot.
	peer.stop()
	seed.awaitStatus(peer, "left")
	successor := newMember(t, peer.name, peer)
	successor.host = peer.host
	seed.awaitStatus(successor.start(), "alive")
}

func TestEachAddressOfANameIsAPeer(t *testing.T) {
	inSandbox(t)
	seed := newMember(t, "seed.here", nil).advertised()
	first, second := newMember(t, "seed.first", nil).start(), newMember(t, "seed.second", nil).start()
	seed.config["peers"] = []string{"127.0.0.9:7946", "missing.test:7946", "cluster.test:7946"}
	hosts := seed.host + " cluster.test\n" + first.host + " cluster.test\n"
	seed.write("/etc/hosts", hosts, 0o644)
	seed.start().awaitJoin(first)
	// A machine is added later.
	seed.write("/etc/hosts", hosts+second.host+" cluster.test\n", 0o644)
	seed.awaitJoin(second)
	expect.Equal(t, "the warnings of the two other peers", strings.Count(seed.log(), "cannot be joined"), 2)
}

func TestALiveMemberDoesNotStayLeaving(t *testing.T) {
	inSandbox(t)
	viewer := newMember(t, "seed.here", nil).advertised().start()
	other := newMember(t, "laptop", viewer).start()
	viewer.awaitJoin(other)
	// What an agent sends that has forced the member to leave, and has not seen it return yet.
	_, err := gossip.Sync(viewer.address(), gossip.LeaveOf(other.name, viewer.stats().MemberClock), viewer.keys)
	expect.NoError(t, err)
	viewer.awaitStatus(other, "leaving")
	viewer.awaitStatus(other, "alive")
}

func TestAnAgentThatIsNoLongerAdvertisedForgetsOtherMachines(t *testing.T) {
	inSandbox(t)
	peer := newMember(t, "seed.there", nil).start()
	seed := newMember(t, "seed.here", nil).advertised().start()
	seed.peerErrors(peer.address())
	peer.awaitJoin(seed)
	seed.stop()
	peer.awaitStatus(seed, "left")
	seed.arguments = nil
	seed.boot().awaitAgent()
	outlastJoin(t, seed)
	seed.expectUnknown(peer)
}
