package group

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"serf-member/internal/container"
	"serf-member/internal/disk"
)

// A Template is an entry of the setting templates; see TemplatesConfig in lib/serf/config.ts.
type Template struct {
	Target, Text string
	Check        []string
	// A command, or the name of a signal.
	Reload []string
	// Whether a file that it has written stays as it is.
	Once bool
}

// See templatesFile in lib/serf/config.ts.
type Templates struct {
	Files    []*Template
	Revision string
	// In seconds.
	StartTimeout  int
	WorkloadPorts map[string]uint16
}

// ReadTemplates takes the name of the group's configuration.
func ReadTemplates(file string) (config Templates, err error) {
	err = disk.ReadJSON(BesideConfig(file, ".templates"), &config)
	return config, disk.UnlessMissing(err)
}

// An Event is an entry of the setting events for which the group has handlers; see GroupEvent in lib/serf/config.ts.
type Event struct {
	Name, Payload string
	// Their timeouts in seconds, by name.
	Handlers map[string]int
	// A hash of their files.
	Scripts string
}

// ReadEvents takes the name of the group's configuration, and returns the events with this member's payloads; see
// ownEvents in lib/cluster/events/declared.ts.
func ReadEvents(file, member string) (events []Event, err error) {
	var written []struct {
		Event
		Canary *struct{ Member, Payload string }
	}
	err = disk.ReadJSON(BesideConfig(file, ".events"), &written)
	for _, entry := range written {
		if entry.Canary != nil && strings.HasPrefix(member+".", entry.Canary.Member+".") {
			entry.Payload = entry.Canary.Payload
		}
		events = append(events, entry.Event)
	}
	return events, disk.UnlessMissing(err)
}

// ReadDeclared returns the names of the stack's members by group; see declaredFile in lib/serf/config.ts.
// It returns none for a stack without the setting metrics.
func ReadDeclared() (groups map[string][]string, err error) {
	err = disk.ReadJSON(container.ConfigFolder+"/declared", &groups)
	return groups, err
}

func countPath() string { return container.RunPath("count") }

// LinkCount gives the file with the group's count the same path in every member. It takes the name of the group's configuration.
func LinkCount(file string) { os.Symlink(BesideConfig(file, ".count"), countPath()) }

// Count is zero if it is unknown.
func Count() int { return int(disk.NumberIn(countPath(), "")) }

// IndexOf returns the number at the end of a host name such as web-2, or zero.
func IndexOf(hostname string) int {
	index, _ := strconv.Atoi(hostname[strings.LastIndexByte(hostname, '-')+1:])
	return index
}

func BesideConfig(file, extension string) string {
	return filepath.Join(container.ConfigFolder, strings.TrimSuffix(file, ".json")+extension)
}
