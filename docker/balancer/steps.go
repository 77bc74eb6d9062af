package main

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// How long the command drain stays in effect. A task that still runs after that was not stopped, because its deployment
// failed.
const maxDrainTime = 5 * time.Minute

// A server is an entry of a backend in HAProxy.
type server struct {
	Backend string `json:"backend"`
	Name    string `json:"-"`
}

// String is the server in HAProxy's terms, BACKEND/NAME.
func (s server) String() string {
	return s.Backend + "/" + s.Name
}

// member returns the name of the server's endpoint; see serverAt.
func (s server) member() string {
	if member, _ := cutLast(s.Name, "_"); member != "" {
		return member
	}
	member, _, _ := strings.Cut(s.Name, ":")
	return member
}

// serverAt names a server. HAProxy keeps a server's state across a reload by its name. An instance keeps its server when
// its address changes, since not every backend can add one at runtime. A discovered name may have several addresses.
func (e endpoint) serverAt(address netip.Addr) server {
	if e.IsInstance {
		return server{e.Backend, fmt.Sprintf("%s:%s:%d", e.Name, e.Host, e.Port)}
	}
	return server{e.Backend, fmt.Sprintf("%s_%s:%d", e.Name, address, e.Port)}
}

// A target is where a server sends requests.
type target struct {
	Address    netip.AddrPort
	IsInstance bool
}

func sortedServers[V any](servers map[server]V) []server {
	return slices.SortedFunc(maps.Keys(servers), func(a, b server) int { return strings.Compare(a.String(), b.String()) })
}

// A record is what this program has done with a server of the current worker.
type record struct {
	target
	// False until the server may get requests, and again once it is being removed.
	isAdmitted bool
	// Zero unless the server is drained.
	drainedSince time.Time
}

// expectedServers returns the servers for the endpoints. addresses returns an endpoint's last allowed addresses.
func expectedServers(endpoints []endpoint, addresses func(endpoint) []netip.Addr, records map[server]*record) map[server]target {
	expected := map[server]target{}
	// Several members can advertise the same app. Each address becomes one server, named after the first member.
	taken := map[string]bool{}
	unresolved := map[string]bool{}
	for _, wanted := range endpoints {
		found := addresses(wanted)
		unresolved[wanted.Backend+"/"+wanted.Name] = len(found) == 0
		for _, address := range found {
			addressPort := netip.AddrPortFrom(address, wanted.Port)
			if key := wanted.Backend + "/" + addressPort.String(); wanted.IsInstance || !taken[key] {
				taken[key] = true
				expected[wanted.serverAt(address)] = target{addressPort, wanted.IsInstance}
			}
		}
	}
	// A name without an address says nothing about a discovered app, so its health checks decide.
	for known, recorded := range records {
		if !recorded.IsInstance && unresolved[known.Backend+"/"+known.member()] {
			expected[known] = recorded.target
		}
	}
	return expected
}

// steps lists the servers for each kind of change.
type steps struct {
	// Created in maintenance.
	add []server
	// Given a new address.
	move []server
	// From maintenance to ready.
	admit []server
	// From drained to ready.
	resume []server
	// Into maintenance, where requests finish.
	retire []server
	// Deleted if they have no connections left.
	remove []server
}

// stepsTo returns the steps from HAProxy's present servers to the expected ones. Servers without a record are those of
// custom lines, and are left alone.
func stepsTo(expected map[server]target, records map[server]*record, present map[server]serverState, now time.Time) steps {
	var next steps
	serving := map[string]bool{}
	for found, state := range present {
		if _, isExpected := expected[found]; state.serves() && (isExpected || records[found] == nil) {
			serving[found.Backend] = true
		}
	}
	for _, wanted := range sortedServers(expected) {
		state, isPresent := present[wanted]
		recorded := records[wanted]
		if !isPresent {
			next.add = append(next.add, wanted)
		} else if expected[wanted].IsInstance && state.address != expected[wanted].Address.Addr() {
			next.move = append(next.move, wanted)
		}
		switch {
		case !isPresent || recorded == nil || !recorded.isAdmitted:
			next.admit = append(next.admit, wanted)
		// A task that went down after a drain has been stopped. If it comes back, it is a new one at the same address.
		case !recorded.IsInstance && state.isDrained && (!state.isUp || now.Sub(recorded.drainedSince) > maxDrainTime):
			next.resume = append(next.resume, wanted)
		}
	}
	for _, known := range sortedServers(records) {
		switch _, isExpected := expected[known]; {
		case isExpected:
		case !records[known].isAdmitted:
			next.remove = append(next.remove, known)
		case !records[known].IsInstance && present[known].serves() && !serving[known.Backend]:
			// Keep the last healthy server until it fails: replacing an agent does not affect its app.
			serving[known.Backend] = true
		default:
			next.retire = append(next.retire, known)
		}
	}
	return next
}
