package metrics

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"serf-member/internal/group"
	"serf-member/internal/serfrpc"
)

// A Snapshot is what one scrape reports.
type Snapshot struct {
	// The names of the stack's members, by group.
	Declared map[string][]string
	Members  []serfrpc.Member
	Stats    serfrpc.Stats
	// Whether each peer is joined.
	Peers map[string]bool
}

// Whoever has the gossip key can add members. Those beyond these limits are counted, but not named.
const maxOthers, maxNameSize = 256, 128

// Serf's, in the order in which other members are named.
var statuses = []string{"failed", "leaving", "alive", "left"}

func (s Snapshot) format() string {
	all := gauges{}
	others := map[string]serfrpc.Member{}
	for _, member := range s.Members {
		others[member.Name] = member
	}
	for groupName, names := range s.Declared {
		alive := 0
		for _, name := range names {
			all.addDeclared(others[name], label("group", groupName)+","+label("member", name))
			alive += oneIf(others[name].Status == "alive")
			delete(others, name)
		}
		all.add("serf_group_members_declared", len(names), label("group", groupName))
		all.add("serf_group_members_alive", alive, label("group", groupName))
	}
	all.addOthers(others)
	for peer, isJoined := range s.Peers {
		all.add("serf_peer_joined", oneIf(isJoined), label("peer", peer))
	}
	all.add("serf_agent_health_score", number(s.Stats.Serf["health_score"]))
	for _, queue := range []string{"event", "intent", "query"} {
		all.add("serf_agent_queued_messages", number(s.Stats.Serf[queue+"_queue"]), label("queue", queue))
	}
	return all.String()
}

// addDeclared takes the zero value for a member that the agent does not know.
func (g gauges) addDeclared(member serfrpc.Member, labels string) {
	for _, status := range slices.Concat(statuses, []string{"missing"}) {
		g.add("serf_member_status", oneIf(status == cmp.Or(member.Status, "missing")), labels, label("status", status))
	}
	g.add("serf_member_ready", oneIf(member.Status == "alive" && member.Tags[group.ReadyTag] != "false"), labels)
	if member.Status == "alive" {
		g.add("serf_member_failing_templates", number(member.Tags[group.FailingTemplatesTag]), labels)
	}
}

func (g gauges) addOthers(others map[string]serfrpc.Member) {
	names := slices.Sorted(maps.Keys(others))
	for _, status := range statuses {
		matching := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return others[name].Status != status })
		g.add("serf_other_members", len(matching), label("status", status))
		for _, name := range matching {
			if len(g["serf_other_member_status"]) < maxOthers && len(name) <= maxNameSize {
				g.add("serf_other_member_status", 1, label("member", name), label("status", status))
			}
		}
	}
}

func oneIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}

func number(text string) int {
	value, _ := strconv.Atoi(text)
	return value
}
