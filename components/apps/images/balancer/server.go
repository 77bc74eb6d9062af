package main

import (
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

// A server is a member's app at one of its addresses.
type server struct {
	Backend string
	Member  string
	Address netip.AddrPort
}

// String is the server in HAProxy's terms, BACKEND/NAME. The name encodes all fields, so HAProxy's own list is the only
// state.
func (s server) String() string {
	return fmt.Sprintf("%s/%s", s.Backend, s.name())
}

func (s server) name() string {
	return fmt.Sprintf("%s_%s:%d", s.Member, s.Address.Addr(), s.Address.Port())
}

// parseServer is the inverse of String. It returns false for a server that this program has not named.
func parseServer(path string) (server, bool) {
	backend, name, _ := strings.Cut(path, "/")
	member, hostPort := cutLast(name, "_")
	host, port := cutLast(hostPort, ":")
	address, err := netip.ParseAddr(host)
	number, portErr := strconv.ParseUint(port, 10, 16)
	isManaged := backend != "" && member != "" && err == nil && portErr == nil
	return server{backend, member, netip.AddrPortFrom(address, uint16(number))}, isManaged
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

func compareServers(a, b server) int {
	return strings.Compare(a.String(), b.String())
}
