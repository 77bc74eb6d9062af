package main

import (
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

// A server of HAProxy: the app of a member, at one of its addresses.
type server struct {
	Backend string
	Member  string
	At      netip.AddrPort
}

// String is the server in HAProxy's terms, BACKEND/NAME. The name contains all that is known of a server, so that nobody
// needs a second list.
func (s server) String() string {
	return fmt.Sprintf("%s/%s", s.Backend, s.name())
}

func (s server) name() string {
	return fmt.Sprintf("%s_%s:%d", s.Member, s.At.Addr(), s.At.Port())
}

// parseServer is the reverse of String. It returns false for a server that this program has not named.
func parseServer(path string) (server, bool) {
	backend, name, _ := strings.Cut(path, "/")
	member, endpoint := cutLast(name, "_")
	host, port := cutLast(endpoint, ":")
	address, err := netip.ParseAddr(host)
	number, portErr := strconv.ParseUint(port, 10, 16)
	isOwn := backend != "" && member != "" && err == nil && portErr == nil
	return server{backend, member, netip.AddrPortFrom(address, uint16(number))}, isOwn
}

func cutLast(text, separator string) (before, after string) {
	at := strings.LastIndex(text, separator)
	if at < 0 {
		return "", text
	}
	return text[:at], text[at+len(separator):]
}

var forbiddenInNames = regexp.MustCompile(`[^A-Za-z0-9_.:-]`)

// nameOf returns a member's name with the characters that HAProxy allows.
func nameOf(member string) string {
	return forbiddenInNames.ReplaceAllString(member, "-")
}

func compareServers(one, other server) int {
	return strings.Compare(one.String(), other.String())
}
