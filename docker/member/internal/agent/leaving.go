package agent

import (
	"slices"
	"time"

	"serf-member/internal/gossip"
	"serf-member/internal/serfrpc"
)

// Longer than a real leave takes.
const leavingInterval = 5 * time.Second

// recoverLeavingMembers tells a member that stays leaving in this agent's view of that leave. A live one objects, which ends the
// status in all views. Serf would keep it for good: only agents that see a member as left pass its leave on in a state sync, and
// they may all see it return before one of them has told the member itself.
func recoverLeavingMembers() {
	rpc := serfrpc.NewSession()
	var leaving []string
	for ; ; time.Sleep(leavingInterval) {
		members, _ := rpc.Members()
		previous := leaving
		leaving = nil
		for _, member := range members {
			if member.Status != "leaving" {
				continue
			}
			leaving = append(leaving, member.Name)
			if stats, err := rpc.Stats(); err == nil && slices.Contains(previous, member.Name) {
				syncWith(member.Addr, gossip.LeaveOf(member.Name, stats.MemberClock))
			}
		}
	}
}
