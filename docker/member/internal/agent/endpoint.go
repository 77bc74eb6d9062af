package agent

import (
	"net"
	"net/netip"
	"strconv"

	"serf-member/internal/group"
	"serf-member/internal/msgpack"
)

// MetaMaxSize in memberlist's net.go, without Serf's magic byte and two spare ones: the tag ready grows when it turns false.
const maxTagBytes = 512 - 3

// setEndpointTag adds that tag to the member's, or removes it. Only a stack with templates has it, so that other stacks keep
// the whole room for tags, and it yields to any other tag. It tells templates which port a member has while a rolling change
// leaves its group with two. An advertised agent has its endpoint as an argument.
func (a *Agent) setEndpointTag(tags map[string]string) {
	host, _, err := net.SplitHostPort(a.argument("bind"))
	if a.workloadPort == 0 || err != nil {
		return
	}
	endpoint := net.JoinHostPort(host, strconv.Itoa(a.workloadPort))
	if a.hasEndpointTag && tags[group.EndpointTag] == endpoint {
		delete(tags, group.EndpointTag)
	}
	config, _ := group.ReadTemplates(a.File)
	_, isTaken := tags[group.EndpointTag]
	hasRoom := len(msgpack.Append(nil, mergeTags(tags, nil, map[string]string{group.EndpointTag: endpoint}))) <= maxTagBytes
	if a.hasEndpointTag = len(config.WorkloadPorts) > 0 && !isTaken && hasRoom; a.hasEndpointTag {
		tags[group.EndpointTag] = endpoint
	}
}

// Network returns the subnet of the address at which the agent listens; the zero value if it is unknown.
func (a *Agent) Network() netip.Prefix {
	bound, _ := netip.ParseAddrPort(a.argument("bind"))
	addresses, _ := net.InterfaceAddrs()
	for _, address := range addresses {
		if network, err := netip.ParsePrefix(address.String()); err == nil && network.Addr() == bound.Addr() {
			return network.Masked()
		}
	}
	return netip.Prefix{}
}
