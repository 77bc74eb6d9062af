package main

import "time"

const leavingInterval = 10 * time.Second

// recoverLeavingMembers tells each member that this agent sees as leaving of that leave. A live one objects, which ends the status
// in all views. Serf would keep the status for good: a state sync passes a leave on only from agents that see the member as left,
// and those may all have seen it return before one of them has told the member itself.
func recoverLeavingMembers() {
	var rpc session
	for range time.Tick(leavingInterval) {
		members, _ := readMembers(rpc.call)
		for _, member := range members {
			if member.Status != "leaving" {
				continue
			}
			if clock, err := readClock(rpc.call, "member_time"); err == nil {
				syncWith(member.Addr, object{"LeftMembers": []string{member.Name}, "StatusLTimes": object{member.Name: clock}})
			}
		}
	}
}
