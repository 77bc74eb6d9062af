package main

import (
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/miekg/dns"
)

const (
	dockerDNS = "127.0.0.11:53"
	// Docker's DNS responds immediately for a running container. It forwards other names, which can take seconds.
	lookupTimeout = 500 * time.Millisecond
	// In bytes; enough for 250 addresses.
	maxAnswerSize = 4096
)

// A lookup returns the addresses of a container's name or alias. It returns none if the query fails.
type lookup func(name string) []netip.Addr

// lookupAt accepts only addresses on these networks. Docker forwards the name of a container that does not run to the
// host's DNS, and whoever answers there must not get the group's connections.
func lookupAt(server string, networks []netip.Prefix) lookup {
	isForeign := func(address netip.Addr) bool {
		return !slices.ContainsFunc(networks, func(network netip.Prefix) bool { return network.Contains(address) })
	}
	return func(name string) []netip.Addr { return slices.DeleteFunc(query(server, name), isForeign) }
}

// ownNetworks returns the networks of this container, without loopback.
func ownNetworks() ([]netip.Prefix, error) {
	addresses, err := net.InterfaceAddrs()
	var networks []netip.Prefix
	for _, address := range addresses {
		if network, err := netip.ParsePrefix(address.String()); err == nil && !network.Addr().IsLoopback() {
			networks = append(networks, network)
		}
	}
	return networks, err
}

// query bypasses Go's resolver, which rejects names that have only digits. One short container ID in 280 is such a name.
func query(server, name string) (addresses []netip.Addr) {
	question := new(dns.Msg).SetQuestion(dns.Fqdn(name), dns.TypeA).SetEdns0(maxAnswerSize, false)
	answer, _, err := (&dns.Client{Timeout: lookupTimeout}).Exchange(question, server)
	if err != nil {
		return nil
	}
	for _, record := range answer.Answer {
		if found, isAddress := record.(*dns.A); isAddress {
			address, _ := netip.AddrFromSlice(found.A)
			addresses = append(addresses, address.Unmap())
		}
	}
	return addresses
}
