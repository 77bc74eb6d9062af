package main

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"strings"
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
func lookUp(wanted endpoint) []netip.Addr {
	answers := map[string][]string{"web-1": {"10.0.0.1", "10.0.0.2"}, "api-1": {"10.0.0.3"}}
	var found []netip.Addr
	for _, address := range answers[wanted.Host] {
		found = append(found, netip.MustParseAddr(address))
	}
	return found
}

// Servers are written as BACKEND/NAME. A name with an underscore is that of a discovered server.
func parsed(path string) (server, target) {
	backend, name, _ := strings.Cut(path, "/")
	_, address, isDiscovered := strings.Cut(name, "_")
	if !isDiscovered {
		address = "10.0.0.3:80"
	}
	return server{backend, name}, target{netip.MustParseAddrPort(address), !isDiscovered}
}

func set(paths ...string) map[server]target {
	servers := map[server]target{}
	for _, path := range paths {
		named, wanted := parsed(path)
		servers[named] = wanted
	}
	return servers
}

// An entry is a server as HAProxy and the tracker know it.
type entry struct {
	server
	serverState
	*record
}

func state(path string, is ...func(*entry)) entry {
	named, wanted := parsed(path)
	found := entry{named, serverState{address: wanted.Address.Addr(), isUp: true}, &record{target: wanted, isAdmitted: true}}
	for _, change := range is {
		change(&found)
	}
	return found
}

func isDown(item *entry) { item.isUp = false }
func isDrained(item *entry) {
	item.isDrained, item.drainedSince = true, time.Now().Add(-maxDrainTime/2)
}
func isForgotten(item *entry) {
	item.isDrained, item.drainedSince = true, time.Now().Add(-2*maxDrainTime)
}
func inMaintenance(item *entry) { item.isUp, item.isInMaintenance = false, true }
func isRetired(item *entry)     { inMaintenance(item); item.isAdmitted = false }
func isCustom(item *entry)      { item.record = nil }
func hasNoAddress(item *entry)  { item.address = noAddress }

func split(entries []entry) (map[server]*record, map[server]serverState) {
	records, states := map[server]*record{}, map[server]serverState{}
	for _, item := range entries {
		states[item.server] = item.serverState
		if item.record != nil {
			records[item.server] = item.record
		}
	}
	return records, states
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
		if endpoints[0] != (endpoint{"web", "old", "old", 80, false}) {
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
		present   []entry
		expected  map[server]target
	}{
		{"a name with two addresses", []endpoint{{"web", "web-1", "web-1", 80, false}}, nil,
			set("web/web-1_10.0.0.1:80", "web/web-1_10.0.0.2:80")},
		{"two that name one app", []endpoint{{"api", "a", "api-1", 80, false}, {"api", "b", "api-1", 80, false}}, nil,
			set("api/a_10.0.0.3:80")},
		{"a member that names an instance", []endpoint{{"api", "a", "api-1", 80, true}, {"api", "b", "api-1", 80, false}}, nil,
			set("api/a:api-1:80")},
		{"a name without an answer", []endpoint{{"web", "dark", "dark", 80, false}}, []entry{dark}, set("web/dark_10.0.0.8:80")},
		{"one that nobody names", nil, []entry{dark}, set()},
	} {
		records, _ := split(item.present)
		if found := expectedServers(item.endpoints, lookUp, records); !maps.Equal(found, item.expected) {
			t.Errorf("%s: %v, expected %v", item.name, found, item.expected)
		}
	}
}

func TestAddresses(t *testing.T) {
	resolver := newResolver(nil)
	resolver.answers["moved"] = []netip.Addr{netip.MustParseAddr("203.0.113.7"), netip.MustParseAddr("10.0.0.7")}
	for host, expected := range map[string]int{
		"moved": 1, "dark": 0, "10.0.0.1": 1, "10.0.1.1": 0, "127.0.0.1": 0, "169.254.169.254": 0, "::1": 0, "::ffff:10.0.0.1": 0,
		"::1%x; @1 show servers state": 0, "fe80::1%eth0": 0,
	} {
		if found := resolver.addresses(host, web.Networks); len(found) != expected {
			t.Errorf("%s: %v", host, found)
		}
	}
}

func TestSteps(t *testing.T) {
	const a, b, c = "web/a_10.0.0.1:80", "web/b_10.0.0.2:80", "api/c_10.0.0.3:80"
	const previous, next = "web/web-1:aaa:80", "web/web-1:bbb:80"
	for _, item := range []struct {
		name     string
		expected map[server]target
		present  []entry
		steps    string
	}{
		{"nothing to do", set(a, next), []entry{state(a), state(next)}, ""},
		{"a new one", set(a, b), []entry{state(a)}, "add " + b + " admit " + b},
		{"one that has left", set(a), []entry{state(a), state(b)}, "retire " + b},
		{"one that still has sessions", set(a), []entry{state(a), state(b, isRetired)}, "remove " + b},
		{"one that comes back meanwhile", set(a, b), []entry{state(a), state(b, isRetired)}, "admit " + b},
		{"the last one that answers stays", set(), []entry{state(a), state(c)}, ""},
		{"and only that one", set(), []entry{state(a), state(b)}, "retire " + b},
		{"until another one answers", set(b), []entry{state(a), state(b)}, "retire " + a},
		{"one that starts is not enough", set(b), []entry{state(a), state(b, isDown)}, ""},
		{"until an instance answers", set(next), []entry{state(a), state(next)}, "retire " + a},
		{"or the server of a custom line", set(), []entry{state(a), state("web/own", isCustom)}, "retire " + a},
		{"one of another app does not count", set(), []entry{state(a), state("api/own", isCustom)}, ""},
		{"until it does not answer itself", set(), []entry{state(a, isDown)}, "retire " + a},
		{"one that a command has drained", set(a), []entry{state(a, isDrained)}, ""},
		{"and that was stopped after it", set(a), []entry{state(a, isDrained, isDown)}, "resume " + a},
		{"and that was forgotten", set(b), []entry{state(b, isForgotten)}, "resume " + b},
		{"a release", set(next), []entry{state(previous)}, "add " + next + " admit " + next + " retire " + previous},
		{"its rollback", set(previous), []entry{state(previous, isRetired), state(next)}, "admit " + previous + " retire " + next},
		{"an instance that has restarted", set(next), []entry{state(next, hasNoAddress, isDown)}, "move " + next},
		{"what its agent says stays", set(previous, next), []entry{state(previous, isForgotten), state(next, inMaintenance)}, ""},
	} {
		records, states := split(item.present)
		found := stepsTo(item.expected, records, states, time.Now())
		var described []string
		for index, servers := range [][]server{found.add, found.move, found.admit, found.resume, found.retire, found.remove} {
			for _, changed := range servers {
				described = append(described, strings.Fields("add move admit resume retire remove")[index], changed.String())
			}
		}
		if strings.Join(described, " ") != item.steps {
			t.Errorf("%s: %v, expected %s", item.name, described, item.steps)
		}
	}
}

func TestMissingServers(t *testing.T) {
	at := func(address, status string) report {
		return report{server: server{Backend: "web"}, Address: netip.MustParseAddr(address), Status: status, Check: "refused"}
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
