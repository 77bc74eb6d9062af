package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"serf-member/internal/exit"
	"serf-member/internal/gossip"
	"serf-member/internal/logs"
	"serf-member/internal/serfrpc"
	"serf-member/internal/wait"
)

// Peers are members of other stacks, or of a cluster that somebody else runs. Serf's retry_join stops at its first success,
// and Serf looks for members that have failed only for a day, and not for those that have left. So the seed checks its peers
// for as long as it runs. One join is enough to merge two halves of a cluster.

const (
	peerInterval   = 5 * time.Second
	resolveTimeout = 2 * time.Second
	// How long a deployment waits for its peers.
	peerTimeout = 8 * time.Second
)

// keepJoiningPeers reads the configuration each time, so that it needs no reload. Each request to the agent leaves a line in
// its log, so there is none while the peers stay joined, or stay down.
func (a *Agent) keepJoiningPeers() {
	var losses lossWatch
	hadLoss := false
	isJoined, lastErrors := map[string]bool{}, map[string]string{}
	note := func(name string, err error) {
		if err != nil && logs.CauseOf(err) != lastErrors[name] {
			logs.Printf("WARN", "the peer %s cannot be joined: %v", name, err)
		}
		lastErrors[name] = logs.CauseOf(err)
	}
	for ; ; time.Sleep(peerInterval) {
		config := a.DeclaredConfig()
		hasLoss := len(config.Peers) > 0 && losses.haveHappened()
		// An agent that has left accepts joins for a few more seconds, so the next round checks again.
		if hasLoss || hadLoss {
			clear(isJoined)
		}
		hadLoss = hasLoss
		round := map[string]bool{}
		for _, peer := range config.Peers {
			addresses, err := resolve(peer)
			if err != nil {
				round[peer] = false
			}
			if isName := !slices.Contains(addresses, peer); isName {
				note(peer, err)
			}
			for _, address := range addresses {
				name := nameOf(peer, address)
				if !isJoined[name] && (lastErrors[name] == "" || gossip.CheckAgent(address) == nil) {
					err := joinPeer(address)
					isJoined[name] = err == nil
					note(name, err)
				}
				round[name] = isJoined[name]
			}
		}
		a.joinedPeers.Store(round)
	}
}

// JoinedPeers returns the result of the last round of keepJoiningPeers, by nameOf.
func (a *Agent) JoinedPeers() map[string]bool {
	round, _ := a.joinedPeers.Load().(map[string]bool)
	return round
}

// nameOf tells the addresses of a DNS name apart, since each of them is a peer.
func nameOf(peer, address string) string {
	if peer == address {
		return peer
	}
	host, _, _ := net.SplitHostPort(address)
	return peer + " at " + host
}

// A lossWatch follows the agent's events about members that fail or leave.
type lossWatch struct{ events net.Conn }

// haveHappened reports whether a member may have failed or left since the last call.
func (w *lossWatch) haveHappened() bool {
	if w.events == nil {
		// It stays nil after an error, so the next call tries again.
		w.events, _ = serfrpc.Stream("member-failed,member-leave")
		return true
	}
	w.events.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
	size, err := io.Copy(io.Discard, w.events)
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		w.events.Close()
		w.events = nil
		return true
	}
	return size > 0
}

// ReportPeers joins the given peers if necessary, and prints the error for each as JSON, by nameOf: empty if it is a member.
func ReportPeers(peers []string) int {
	if _, err := serfrpc.Local().Members(); err != nil {
		return exit.Of(err)
	}
	report := map[string]string{}
	var mutex sync.Mutex
	note := func(name string, err error) {
		mutex.Lock()
		defer mutex.Unlock()
		if report[name] = ""; err != nil {
			report[name] = err.Error()
		}
	}
	attempt := func(_ int, peer string) {
		addresses, err := resolve(peer)
		if err != nil {
			note(peer, err)
		}
		wait.Each(addresses, func(_ int, address string) {
			// Stays if the join takes too long.
			note(nameOf(peer, address), gossip.ErrNoAgent)
			note(nameOf(peer, address), joinPeer(address))
		})
	}
	wait.ClosesWithin(wait.Start(func() { wait.Each(peers, attempt) }), peerTimeout)
	mutex.Lock()
	defer mutex.Unlock()
	return exit.Of(json.NewEncoder(os.Stdout).Encode(report))
}

// joinPeer does nothing if a live member has the address.
func joinPeer(address string) error {
	members, err := serfrpc.Local().Members()
	if err != nil || slices.Contains(aliveAmong(members), address) {
		return err
	}
	if err := gossip.CheckAgent(address); err != nil {
		return err
	}
	prepareContact(address)
	// The replay is for halves that have been apart; see contact.go.
	return joinAny([]string{address}, true)
}

// resolve returns the IPv4 addresses of HOST:PORT, each with the port.
func resolve(peer string) (addresses []string, err error) {
	host, port, err := net.SplitHostPort(peer)
	if err != nil {
		return nil, err
	}
	timeout, cancel := context.WithTimeout(context.Background(), resolveTimeout)
	defer cancel()
	found, err := net.DefaultResolver.LookupIP(timeout, "ip4", host)
	if err != nil {
		return nil, fmt.Errorf("%s: its name does not resolve in the seed's container", host)
	}
	for _, address := range found {
		addresses = append(addresses, net.JoinHostPort(address.String(), port))
	}
	return addresses, nil
}

// aliveOfOtherStacks returns addresses. The members of one stack share a suffix; see memberSuffix in lib/naming/names.ts.
func aliveOfOtherStacks() []string {
	members, _ := serfrpc.Local().Members()
	stats, _ := serfrpc.Local().Stats()
	ownSuffix := stats.Name[max(strings.LastIndexByte(stats.Name, '.'), 0):]
	return aliveAmong(slices.DeleteFunc(members, func(m serfrpc.Member) bool { return strings.HasSuffix(m.Name, ownSuffix) }))
}

// greetOthers makes a new agent exchange its state with a member of another stack. If this stack's members were all replaced at
// once, only the others remember that its predecessor has left, and they ignore the agent until it has heard of that and objected.
func greetOthers() {
	for _, seconds := range []time.Duration{1, 2, 4, 8} {
		time.Sleep(seconds * time.Second)
		for _, address := range sample(aliveOfOtherStacks(), 2) {
			if gossip.CheckAgent(address) == nil && joinAny([]string{address}, true) == nil {
				return
			}
		}
	}
}
