package metrics

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

var help = map[string]string{
	"serf_agent_health_score":       "How much trouble the seed has with its own probes; 0 is healthy.",
	"serf_agent_queued_messages":    "Messages that the seed has yet to gossip.",
	"serf_group_members_alive":      "Declared members of the group that are alive.",
	"serf_group_members_declared":   "Members that the group should have.",
	"serf_member_failing_templates": "Templates of a live member whose files are not up to date.",
	"serf_member_ready":             "Whether a declared member is alive and passes its workload's checks.",
	"serf_member_status":            "Whether a declared member has this status.",
	"serf_other_member_status":      "The status of a member that the stack does not declare.",
	"serf_other_members":            "Members that the stack does not declare.",
	"serf_peer_joined":              "Whether the seed is in one cluster with the peer.",
}

// gauges has the lines of each metric in Prometheus' text format.
type gauges map[string][]string

func (g gauges) add(name string, value int, labels ...string) {
	series := name
	if len(labels) > 0 {
		series += "{" + strings.Join(labels, ",") + "}"
	}
	g[name] = append(g[name], fmt.Sprintln(series, value))
}

func (g gauges) String() string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(g)) {
		slices.Sort(g[name])
		fmt.Fprintf(&text, "# HELP %s %s\n# TYPE %[1]s gauge\n%[3]s", name, help[name], strings.Join(g[name], ""))
	}
	return text.String()
}

// label quotes twice. The first time spells out control characters and invalid UTF-8, and keeps different names different.
// The second time then needs only the escapes that Prometheus knows.
func label(name, value string) string {
	printable := strconv.Quote(value)
	return name + "=" + strconv.Quote(printable[1:len(printable)-1])
}
