package main

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// An instance is a container of an app, which the configuration lists in a `server` line.
//
// HAProxy could resolve its host name by itself, and does so in older balancers, which read the same configuration. But it
// can neither add nor delete such a server at runtime. So this program resolves the names, and gives HAProxy addresses.
type instance struct {
	Backend string
	Name    string
	Host    string
	Port    string
	// The options of the `server` line.
	Options string
	// The options of the backend's `default-server` lines, which HAProxy does not apply to a server added at runtime.
	Defaults string
	// Where the instance passed the release's health check. Invalid once the release is over.
	Address netip.Addr
}

// String is the server in HAProxy's terms, BACKEND/NAME.
func (i instance) String() string {
	return i.Backend + "/" + i.Name
}

// The lines of lib/apps/balancer/backends.ts. The user's own lines end with a comment, so they never match instanceLine.
var (
	instanceLine = regexp.MustCompile(
		`^    server (\S+) (\S+):(\d+) ([^#]*) resolvers engine resolve-prefer ipv4 init-addr last,(\S*)$`)
	defaultsLine = regexp.MustCompile(`^    default-server( [^#]*?) *(#.*)?$`)
)

// HAProxy would also apply this to a server that is being removed, and cut its last requests. See instanceSet.sync.
const shutdownLine = "    default-server on-marked-down shutdown-sessions"

// splitInstances returns a configuration without its instances, and the instances.
func splitInstances(text string) (string, []instance) {
	var rest []string
	var instances []instance
	var backend, defaults string
	for line := range strings.SplitSeq(text, "\n") {
		if line == shutdownLine {
			continue
		}
		if match := instanceLine.FindStringSubmatch(line); match != nil {
			address, _ := netip.ParseAddr(match[5])
			instances = append(instances, instance{backend, match[1], match[2], match[3], match[4], defaults, address})
			continue
		}
		if name, isBackend := strings.CutPrefix(line, "backend "); isBackend {
			backend, defaults = name, ""
		} else if match := defaultsLine.FindStringSubmatch(line); match != nil {
			defaults += match[1]
		}
		rest = append(rest, line)
	}
	return strings.Join(rest, "\n"), instances
}

// joinInstances puts each instance back at the end of its backend, with an address instead of its host name.
func joinInstances(text string, instances []instance, addressOf func(instance) netip.Addr) string {
	lines := strings.Split(text, "\n")
	for _, inst := range instances {
		end := slices.Index(lines, "backend "+inst.Backend) + 1
		for end < len(lines) && strings.HasPrefix(lines[end], " ") {
			end++
		}
		line := fmt.Sprintf("    server %s %s:%s %s", inst.Name, addressOf(inst), inst.Port, inst.Options)
		lines = slices.Insert(lines, end, line)
	}
	return strings.Join(lines, "\n")
}
