package main

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/hashicorp/serf/client"
)

var web = config{
	Networks: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/24")},
	Apps:     map[string]app{"web": {Hosts: []string{"old:80"}, Guests: []string{"web-*", "other"}}, "api": {Guests: []string{"*"}}},
}

func member(name, status, role, app string) client.Member {
	tags := map[string]string{"role": role, "app": app}
	return client.Member{Name: name, Addr: net.ParseIP("10.0.0.9"), Status: status, Tags: tags}
}

// The DNS of the tests: web-1 is being replaced, and has the old and the new instance.
func lookUp(host string) []netip.Addr {
	answers := map[string][]string{"web-1": {"10.0.0.1", "10.0.0.2"}, "api-1": {"10.0.0.3"}}
	var found []netip.Addr
	for _, address := range answers[host] {
		found = append(found, netip.MustParseAddr(address))
	}
	return found
}

func set(paths ...string) map[server]bool {
	servers := map[server]bool{}
	for _, path := range paths {
		servers[parsed(path)] = true
	}
	return servers
}

func parsed(path string) server {
	item, isManaged := parseServer(path)
	if !isManaged {
		panic(path)
	}
	return item
}

func state(path string, is ...func(*serverState)) serverState {
	found := serverState{server: parsed(path), isUp: true}
	for _, change := range is {
		change(&found)
	}
	return found
}

func isDown(item *serverState)        { item.isUp = false }
func isDrained(item *serverState)     { item.isDrained = true }
func inMaintenance(item *serverState) { item.isUp, item.isInMaintenance = false, true }

// A server in the deployment's own configuration, for the backend.
func configured(backend string) serverState {
	return serverState{server: server{Backend: backend}, isConfigured: true, isUp: true}
}

func TestEndpoints(t *testing.T) {
	for _, item := range []struct {
		name     string
		member   client.Member
		expected string
	}{
		{"a name", member("web-1", "alive", "web", "site:80"), "web-1 site:80"},
		{"an address", member("web-1", "alive", "web", "10.0.0.1:8080"), "web-1 10.0.0.1:8080"},
		{"the member's own address", member("web-1", "alive", "web", ":80"), "web-1 10.0.0.9:80"},
		{"a port", member("web-1", "alive", "web", "80"), "web-1 80.web-1.internal:80"},
		{"a name of any characters", member("web-; é\n", "alive", "web", ":80"), "web----- 10.0.0.9:80"},
		{"a member that failed", member("web-1", "failed", "web", ":80"), "web-1 10.0.0.9:80"},
		{"a member that is leaving", member("web-1", "leaving", "web", ":80"), ""},
		{"a member that left", member("web-1", "left", "web", ":80"), ""},
		{"a member that is not named", member("seed", "alive", "web", ":80"), ""},
		{"one whose name begins with that of another", member("other-1", "alive", "web", ":80"), ""},
		{"no backend", member("web-1", "alive", "db", ":5432"), ""},
		{"no app", member("web-1", "alive", "web", ""), ""},
		{"not a port", member("web-1", "alive", "web", "site:0"), ""},
	} {
		endpoints := endpointsOf(web, []client.Member{item.member})
		if endpoints[0] != (endpoint{"web", "old", "old", 80}) {
			t.Errorf("%s: %v", item.name, endpoints)
		}
		found := ""
		for _, endpoint := range endpoints[1:] {
			found += fmt.Sprintf("%s %s:%d", endpoint.Name, endpoint.Host, endpoint.Port)
		}
		if found != item.expected {
			t.Errorf("%s: %q", item.name, found)
		}
	}
}

func TestExpectedServers(t *testing.T) {
	dark := state("web/dark_10.0.0.8:80")
	for _, item := range []struct {
		name      string
		endpoints []endpoint
		present   []serverState
		expected  map[server]bool
	}{
		{"a name with two addresses", []endpoint{{"web", "web-1", "web-1", 80}}, nil,
			set("web/web-1_10.0.0.1:80", "web/web-1_10.0.0.2:80")},
		{"two that name one app", []endpoint{{"api", "a", "api-1", 80}, {"api", "b", "api-1", 80}}, nil, set("api/a_10.0.0.3:80")},
		{"a name without an answer", []endpoint{{"web", "dark", "dark", 80}}, []serverState{dark}, set("web/dark_10.0.0.8:80")},
		{"one that nobody names", nil, []serverState{dark}, set()},
	} {
		if found := expectedServers(item.endpoints, lookUp, item.present); !maps.Equal(found, item.expected) {
			t.Errorf("%s: %v, expected %v", item.name, found, item.expected)
		}
	}
}

func TestAddresses(t *testing.T) {
	dnsCache := newDNSCache(nil)
	dnsCache.answers["moved"] = []netip.Addr{netip.MustParseAddr("203.0.113.7"), netip.MustParseAddr("10.0.0.7")}
	reconciler := &reconciler{config: web, dnsCache: dnsCache}
	for host, expected := range map[string]int{
		"moved": 1, "dark": 0, "10.0.0.1": 1, "10.0.1.1": 0, "127.0.0.1": 0, "169.254.169.254": 0, "::1": 0, "::ffff:10.0.0.1": 0,
		"::1%x; @1 show servers state": 0, "fe80::1%eth0": 0,
	} {
		if found := reconciler.addresses(host); len(found) != expected {
			t.Errorf("%s: %v", host, found)
		}
	}
}

func TestSteps(t *testing.T) {
	const a, b, c = "web/a_10.0.0.1:80", "web/b_10.0.0.2:80", "api/c_10.0.0.3:80"
	for _, item := range []struct {
		name     string
		expected map[server]bool
		present  []serverState
		steps    map[string]step
	}{
		{"nothing to do", set(a), []serverState{state(a)}, nil},
		{"a new one", set(a, b), []serverState{state(a)}, map[string]step{b: add}},
		{"one that has left", set(a), []serverState{state(a), state(b)}, map[string]step{b: retire}},
		{"one that still has sessions", set(a), []serverState{state(a), state(b, inMaintenance)}, map[string]step{b: retire}},
		{"one that comes back meanwhile", set(a, b), []serverState{state(a), state(b, inMaintenance)}, map[string]step{b: admit}},
		{"the last one that answers stays", set(), []serverState{state(a), state(c)}, nil},
		{"and only that one", set(), []serverState{state(a), state(b)}, map[string]step{b: retire}},
		{"until another one answers", set(b), []serverState{state(a), state(b)}, map[string]step{a: retire}},
		{"one that starts is not enough", set(b), []serverState{state(a), state(b, isDown)}, nil},
		{"until one of the configuration answers", set(), []serverState{state(a), configured("web")}, map[string]step{a: retire}},
		{"one of another app does not count", set(), []serverState{state(a), configured("api")}, nil},
		{"until it does not answer itself", set(), []serverState{state(a, isDown)}, map[string]step{a: retire}},
		{"one that a command has drained", set(a), []serverState{state(a, isDrained)}, nil},
		{"and that was stopped after it", set(a), []serverState{state(a, isDrained, isDown)}, map[string]step{a: resume}},
		{"and that was forgotten", set(b), []serverState{state(b, isDrained)}, map[string]step{b: resume}},
	} {
		drainedFor := func(drained server) time.Duration {
			if drained == parsed(b) {
				return maxDrainTime + time.Second
			}
			return maxDrainTime / 2
		}
		steps := map[server]step{}
		for path, step := range item.steps {
			steps[parsed(path)] = step
		}
		if found := stepsTo(item.expected, item.present, drainedFor); !maps.Equal(found, steps) {
			t.Errorf("%s: %v, expected %v", item.name, found, steps)
		}
	}
}

func TestMissingServers(t *testing.T) {
	at := func(address, status string) report {
		return report{Backend: "web", Address: netip.MustParseAddr(address), Status: status, Check: "refused"}
	}
	found := []report{at("10.0.0.1", up), at("10.0.0.2", down), at("10.0.0.3", down), at("10.0.0.3", up)}
	addresses := []netip.Addr{}
	for _, item := range found[:3] {
		addresses = append(addresses, item.Address)
	}
	missing := missingServers("web", append(addresses, netip.MustParseAddr("10.0.0.4")), found)
	expected := "10.0.0.2 of web is down: refused\nweb has no server at 10.0.0.4"
	if output := errors.Join(missing...).Error(); output != expected {
		t.Error(output)
	}
}
