package main

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/serf/client"
)

// An endpoint is a host and port at which an app may listen.
type endpoint struct {
	Backend string
	// The instance, the host that the deployment lists, or the member that advertises the endpoint.
	Name string
	// A name or an address.
	Host string
	Port uint16
	// A release has checked an instance, and says when its requests begin and end. All other endpoints are discovered:
	// they come and go by themselves, and HAProxy's health checks decide.
	IsInstance bool
}

// endpointsOf returns the endpoints that the deployment lists, and those that allowed guests advertise.
func endpointsOf(cfg config, members []client.Member) []endpoint {
	var endpoints []endpoint
	for _, backend := range slices.Sorted(maps.Keys(cfg.Apps)) {
		app := cfg.Apps[backend]
		for _, listed := range app.Instances {
			endpoints = append(endpoints, endpoint{backend, listed.ID, listed.Host, listed.Port, true})
		}
		var discovered []endpoint
		for _, hostPort := range app.Hosts {
			if host, port, isValid := parseHostPort(hostPort); isValid {
				discovered = append(discovered, endpoint{backend, nameOf(host), host, port, false})
			}
		}
		for _, member := range members {
			host, port, isValid := parseHostPort(advertisedBy(member))
			// If a member has failed, only its agent is known to be down. HAProxy's health checks decide about the app.
			isMember := member.Status == "alive" || member.Status == "failed"
			if isMember && isValid && member.Tags["role"] == backend && app.allowsGuest(member.Name) {
				discovered = append(discovered, endpoint{backend, nameOf(member.Name), host, port, false})
			}
		}
		slices.SortFunc(discovered, func(a, b endpoint) int { return cmp.Compare(a.Name, b.Name) })
		endpoints = append(endpoints, discovered...)
	}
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

// parseHostPort reads HOST:PORT, where HOST is a name or an address.
func parseHostPort(hostPort string) (host string, port uint16, isValid bool) {
	host, portText := cutLast(hostPort, ":")
	number, err := strconv.ParseUint(portText, 10, 16)
	return host, uint16(number), host != "" && err == nil && number > 0
}

func cutLast(text, separator string) (before, after string) {
	index := strings.LastIndex(text, separator)
	if index < 0 {
		return "", text
	}
	return text[:index], text[index+len(separator):]
}

var forbiddenInNames = regexp.MustCompile(`[^A-Za-z0-9_.:-]`)

// nameOf replaces the characters that HAProxy does not allow in a server's name.
func nameOf(member string) string {
	return forbiddenInNames.ReplaceAllString(member, "-")
}

// hostsOf returns the hosts that need a DNS lookup.
func hostsOf(endpoints []endpoint) []string {
	var hosts []string
	for _, found := range endpoints {
		if _, err := netip.ParseAddr(found.Host); err != nil {
			hosts = append(hosts, found.Host)
		}
	}
	return hosts
}

// How long an instance's address outlives its name. Docker forgets the name of a container while it restarts, but another
// container may soon get the address.
const holdTime = 3 * time.Second

// The address of an instance whose container is not running. The kernel refuses to connect to it, so the server's health
// checks fail without sending anything.
var noAddress = netip.MustParseAddr("255.255.255.255")

// A location is the address of an instance. A restarted container may get a new one.
type location struct {
	address netip.Addr
	// When the name stopped resolving. Zero while it resolves.
	missingSince time.Time
}

// after returns the location once its name has resolved to these addresses.
func (l location) after(addresses []netip.Addr, now time.Time) location {
	switch {
	case slices.Contains(addresses, l.address):
		return location{address: l.address}
	case len(addresses) > 0:
		return location{address: addresses[0]}
	case !l.address.IsValid():
		return location{noAddress, now}
	case l.missingSince.IsZero():
		return location{l.address, now}
	case now.Sub(l.missingSince) >= holdTime:
		return location{noAddress, l.missingSince}
	default:
		return l
	}
}
