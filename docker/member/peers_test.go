package main

import (
	"encoding/json"
	"net"
	"testing"
)

// peerErrors returns what a deployment is told about its peers: nothing for one that is joined.
func (m *testMember) peerErrors(peers ...string) map[string]string {
	m.t.Helper()
	var report map[string]string
	must(m.t, json.Unmarshal([]byte(m.succeed(append([]string{"peers"}, peers...)...)), &report))
	expectEqual(m.t, "the number of peers in the report", len(report), len(peers))
	return report
}

func TestEachPeerIsJoinedOrHasAReason(t *testing.T) {
	inSandbox(t)
	seed, peer := newMember(t, "seed.here", nil).start(), newMember(t, "seed.there", nil).start()
	stranger := newMember(t, "seed.stranger", nil)
	stranger.keys = []string{otherKey}
	stranger.start()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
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
		expectText(t, report[address], reason)
	}
	expectEqual(t, "the error of the running peer", report["peer.test:7946"], "")
	expectEqual(t, "the running peer", seed.statusOf(peer.name), "alive")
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
			expectEqual(t, "the error of the running peer", seed.peerErrors(peer.address())[peer.address()], "")
			peer.awaitJoin(seed)
			end(peer)
			seed.awaitStatus(peer, status)
			expectText(t, seed.peerErrors(peer.address())[peer.address()], "connection refused")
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
