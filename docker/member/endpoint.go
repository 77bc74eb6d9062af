package main

import (
	"net"
	"strconv"
)

// The tag with the address and port at which other members reach a workload.
const endpointTag = "endpoint"

// See MetaMaxSize in memberlist's net.go.
const maxTagBytes = 512

// addEndpointTag gives the member that tag as one of its own. It cannot come from the configuration of those who read it,
// because a rolling change of the port leaves a group with two. An advertised agent has the published port as an argument.
func (a *agent) addEndpointTag(port int) {
	host, _, err := net.SplitHostPort(a.argument("bind"))
	if port == 0 || a.isAdvertised() || err != nil {
		return
	}
	a.ownTags[endpointTag] = net.JoinHostPort(host, strconv.Itoa(port))
	// Serf would refuse to start.
	if config, _ := readGroupConfig(a.file); tagBytes(mergeTags(a.ownTags, nil, config.Tags)) > maxTagBytes {
		logf("WARN", "the member's tags leave no room for the tag %s", endpointTag)
		delete(a.ownTags, endpointTag)
	}
}

// tagBytes returns at least the size of Serf's encoding: a magic byte, and a map in MessagePack.
func tagBytes(tags map[string]string) int {
	size := 1 + 3
	for key, value := range tags {
		for _, text := range []string{key, value} {
			if size += 1 + len(text); len(text) >= 32 {
				size += 2
			}
		}
	}
	return size
}
