package main

import (
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/net/dns/dnsmessage"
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
	return func(name string) []netip.Addr {
		addresses, _ := query(server, name)
		return slices.DeleteFunc(addresses, isForeign)
	}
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
func query(server, name string) ([]netip.Addr, error) {
	id := uint16(rand.Uint32())
	question, err := packQuestion(id, name)
	if err != nil {
		return nil, err
	}
	connection, err := net.Dial("udp", server)
	if err != nil {
		return nil, err
	}
	defer connection.Close()
	_ = connection.SetDeadline(time.Now().Add(lookupTimeout))
	if _, err := connection.Write(question); err != nil {
		return nil, err
	}
	// The late answer to an earlier query may arrive at the same port.
	var answer dnsmessage.Message
	for buffer := make([]byte, maxAnswerSize); !answer.Response || answer.ID != id; {
		size, err := connection.Read(buffer)
		if err != nil {
			return nil, err
		}
		if err := answer.Unpack(buffer[:size]); err != nil {
			return nil, err
		}
	}
	var addresses []netip.Addr
	for _, record := range answer.Answers {
		if found, isAddress := record.Body.(*dnsmessage.AResource); isAddress {
			addresses = append(addresses, netip.AddrFrom4(found.A))
		}
	}
	return addresses, nil
}

func packQuestion(id uint16, name string) ([]byte, error) {
	fullName, err := dnsmessage.NewName(name + ".")
	if err != nil {
		return nil, err
	}
	size := dnsmessage.Resource{Body: &dnsmessage.OPTResource{}}
	if err := size.Header.SetEDNS0(maxAnswerSize, dnsmessage.RCodeSuccess, false); err != nil {
		return nil, err
	}
	message := dnsmessage.Message{
		Header:      dnsmessage.Header{ID: id},
		Questions:   []dnsmessage.Question{{Name: fullName, Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET}},
		Additionals: []dnsmessage.Resource{size},
	}
	return message.Pack()
}
