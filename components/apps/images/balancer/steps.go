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

// How long `balancer drain` stays in effect. An instance that still runs after that was not stopped, because its
// deployment failed.
const maxDrainTime = 5 * time.Minute

// An endpoint is a host and port at which an app may listen.
type endpoint struct {
	Backend string
	// The member that advertises the endpoint, or the host that the deployment lists.
	Name string
	// A name or an address.
	Host string
	Port uint16
}

// endpointsOf returns the endpoints that the deployment lists, and those that allowed guests advertise.
func endpointsOf(cfg config, members []client.Member) []endpoint {
	var endpoints []endpoint
	for backend, app := range cfg.Apps {
		for _, hostPort := range app.Hosts {
			if host, port, isValid := parseHostPort(hostPort); isValid {
				endpoints = append(endpoints, endpoint{backend, nameOf(host), host, port})
			}
		}
		for _, member := range members {
			host, port, isValid := parseHostPort(advertisedBy(member))
			// If a member has failed, only its agent is known to be down. HAProxy's health checks decide about the app.
			isMember := member.Status == "alive" || member.Status == "failed"
			if isMember && isValid && member.Tags["role"] == backend && app.allowsGuest(member.Name) {
				endpoints = append(endpoints, endpoint{backend, nameOf(member.Name), host, port})
			}
		}
	}
	slices.SortFunc(endpoints, func(a, b endpoint) int {
		return cmp.Or(strings.Compare(a.Backend, b.Backend), strings.Compare(a.Name, b.Name))
	})
	return endpoints
}

// advertisedBy returns HOST:PORT of a member's app. The tag `app` is HOST:PORT, or :PORT for the member's own address.
// The cluster's own members advertise only PORT, and Docker's DNS knows their apps by port and member name.
func advertisedBy(member client.Member) string {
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
func parseHostPort(hostPort string) (host string, port uint16, isValid bool) {
	host, portText := cutLast(hostPort, ":")
	number, err := strconv.ParseUint(portText, 10, 16)
	return host, uint16(number), host != "" && err == nil && number > 0
}

// expectedServers returns the servers for the endpoints.
//
// addresses returns the last allowed addresses of a host name, or none if it has not resolved yet. present are
// HAProxy's current servers.
func expectedServers(endpoints []endpoint, addresses func(host string) []netip.Addr, present []serverState) map[server]bool {
	expected := map[server]bool{}
	// Several members can advertise the same app. Each address becomes one server, named after the first member.
	taken := map[server]bool{}
	unresolved := map[string]bool{}
	for _, target := range endpoints {
		found := addresses(target.Host)
		unresolved[target.Backend+"/"+target.Name] = len(found) == 0
		for _, address := range found {
			addressPort := netip.AddrPortFrom(address, target.Port)
			if key := (server{Backend: target.Backend, Address: addressPort}); !taken[key] {
				taken[key] = true
				expected[server{target.Backend, target.Name, addressPort}] = true
			}
		}
	}
	for _, state := range present {
		if unresolved[state.Backend+"/"+state.Member] {
			expected[state.server] = true
		}
	}
	return expected
}

// A step is a change to one server.
type step int

const (
	add step = iota
	// From maintenance to ready, once its check has passed.
	admit
	// From drained to ready.
	resume
	retire
)

// stepsTo returns the steps from HAProxy's present servers to the expected ones.
//
// drainedFor returns how long ago `balancer drain` drained a server.
func stepsTo(
	expected map[server]bool,
	present []serverState,
	drainedFor func(server) time.Duration,
) map[server]step {
	steps := map[server]step{}
	for wanted := range expected {
		steps[wanted] = add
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
			// A server that went down after a drain has been stopped. If it comes back, it is a new instance at the
			// same address.
			if state.isDrained && (!state.isUp || drainedFor(state.server) > maxDrainTime) {
				steps[state.server] = resume
			}
		case state.serves() && !serving[state.Backend]:
			// Keep the last healthy server until it fails: replacing an agent does not affect its app.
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
