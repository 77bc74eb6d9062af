package handler

import (
	"path"
	"slices"
	"strings"

	"serf-member/internal/exit"
	"serf-member/internal/serfrpc"
)

// PruneMembers is the handler "prune".
func PruneMembers([]string) int {
	members, err := serfrpc.Local().Members()
	if err != nil {
		return exit.Of(err)
	}
	for _, name := range replacedMembers(members) {
		// It fails if the announcement takes long to send, but the announcement is sent all the same.
		serfrpc.Local().Prune(name)
	}
	return 0
}

// replacedMembers returns the names of the members that have failed or left, and whose slot a live member has. A slot is
// a member's name without its last part, the task's ID.
func replacedMembers(members []serfrpc.Member) []string {
	slotOf := func(m serfrpc.Member) string { return strings.TrimSuffix(m.Name, path.Ext(m.Name)) }
	var names []string
	for _, member := range members {
		hasItsSlot := func(m serfrpc.Member) bool { return m.Status == "alive" && slotOf(m) == slotOf(member) }
		if (member.Status == "failed" || member.Status == "left") && slices.ContainsFunc(members, hasItsSlot) {
			names = append(names, member.Name)
		}
	}
	return names
}
