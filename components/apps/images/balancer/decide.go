package main

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/serf/client"
)

// How long a drain holds that `balancer drain` has ordered. An instance that is still there after that was not stopped:
// its deployment has failed.
const longestDrain = 5 * time.Minute

// Where an app may answer.
type place struct {
	Backend string
	// The member that says so, or the host that the deployment named.
	Name string
	// A name or an address.
	Host string
	Port uint16
}

// placesOf returns the places that the deployment named, and those of the members that it lets add some.
func placesOf(from config, members []client.Member) []place {
	var places []place
	for backend, app := range from.Apps {
		for _, endpoint := range app.Hosts {
			if host, port, isApp := parseApp(endpoint); isApp {
				places = append(places, place{backend, nameOf(host), host, port})
			}
		}
		for _, member := range members {
			host, port, isApp := parseApp(endpointOf(member))
			// Of a member that has failed only the agent is known to be gone: HAProxy's checks see whether the app lives.
			isThere := member.Status == "alive" || member.Status == "failed"
			if isThere && isApp && member.Tags["role"] == backend && app.lets(member.Name) {
				places = append(places, place{backend, nameOf(member.Name), host, port})
			}
		}
	}
	slices.SortFunc(places, func(one, other place) int {
		return cmp.Or(strings.Compare(one.Backend, other.Backend), strings.Compare(one.Name, other.Name))
	})
	return places
}

// endpointOf returns HOST:PORT of a member's app, by its tag `app`: HOST:PORT, or :PORT for the member's own address. The
// members of the cluster itself have PORT alone. The engine's DNS knows the app of each by its port and its member's name.
func endpointOf(member client.Member) string {
	tag := member.Tags["app"]
	address, isValid := netip.AddrFromSlice(member.Addr)
	switch {
	case tag == "":
		return ""
	case !strings.Contains(tag, ":"):
		return fmt.Sprintf("%s.%s.internal:%s", tag, member.Name, tag)
	case strings.HasPrefix(tag, ":") && isValid:
		return address.Unmap().String() + tag
	default:
		return tag
	}
}

// parseApp reads HOST:PORT, where HOST is a name or an address.
func parseApp(endpoint string) (host string, port uint16, isApp bool) {
	host, text := cutLast(endpoint, ":")
	number, err := strconv.ParseUint(text, 10, 16)
	return host, uint16(number), host != "" && err == nil && number > 0
}

// expectedServers returns the servers at the places.
//
// addresses returns the last answer of the DNS for a name, as far as servers may be there; none if there was none yet.
// present are the servers that HAProxy has.
func expectedServers(places []place, addresses func(host string) []netip.Addr, present []serverState) map[server]bool {
	expected := map[server]bool{}
	// Several members can name one app. Each address is one server then, the first one's.
	taken := map[server]bool{}
	stay := map[string]bool{}
	for _, one := range places {
		found := addresses(one.Host)
		stay[one.Backend+"/"+one.Name] = len(found) == 0
		for _, address := range found {
			at := netip.AddrPortFrom(address, one.Port)
			if anyone := (server{Backend: one.Backend, At: at}); !taken[anyone] {
				taken[anyone] = true
				expected[server{one.Backend, one.Name, at}] = true
			}
		}
	}
	for _, one := range present {
		if stay[one.Backend+"/"+one.Member] {
			expected[one.server] = true
		}
	}
	return expected
}

// What has to be done with a server.
type step int

const (
	add step = iota
	// From maintenance to ready, once its check has passed.
	admit
	// From drained to ready.
	resume
	retire
)

// stepsTo returns what brings HAProxy from its present servers to the expected ones.
//
// drainedFor says how long a server has been drained by a command.
func stepsTo(
	expected map[server]bool,
	present []serverState,
	drainedFor func(server) time.Duration,
) map[server]step {
	steps := map[server]step{}
	for one := range expected {
		steps[one] = add
	}
	serving := map[string]bool{}
	for _, state := range present {
		delete(steps, state.server)
		if (expected[state.server] || state.isConfigured) && state.serves() {
			serving[state.Backend] = true
		}
	}
	for _, state := range present {
		switch {
		case state.isConfigured:
		case expected[state.server] && state.isInMaintenance:
			steps[state.server] = admit
		case expected[state.server]:
			// One that was drained and then went down has been stopped. If it comes back it is a new instance, at the
			// address of the old one.
			if state.isDrained && (!state.isUp || drainedFor(state.server) > longestDrain) {
				steps[state.server] = resume
			}
		case state.serves() && !serving[state.Backend]:
			// The last one that answers stays until it does not: an agent that is replaced leaves its app alone, and an
			// answer is better than none.
			serving[state.Backend] = true
		default:
			steps[state.server] = retire
		}
	}
	return steps
}

func (s serverState) serves() bool {
	return s.isUp && !s.isInMaintenance && !s.isDrained
}
