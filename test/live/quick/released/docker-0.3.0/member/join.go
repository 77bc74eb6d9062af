package main

import (
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
)

// joinCluster does what Serf's retry_join does, for an agent that has waited for its workload. It returns when one of
// the configured addresses or of the previously known members has answered.
func joinCluster(config groupConfig, known []string, ownAddress string) {
	interval, err := time.ParseDuration(config.RetryInterval)
	if err != nil {
		interval = time.Second
	}
	others := slices.DeleteFunc(slices.Clone(known), func(address string) bool { return address == ownAddress })
	for {
		// One at a time, because Serf waits for seconds for each address that does not answer.
		for _, address := range slices.Concat(config.RetryJoin, sample(others, 3)) {
			if joinAny([]string{address}, config.ReplayOnJoin) == nil {
				return
			}
		}
		time.Sleep(interval)
	}
}

// announceReturn makes a restarted agent join some of the members that it sees, a few times. Each join synchronizes both
// sides and announces the agent again.
//
// The clock in the snapshot is not enough when many members return at once: Serf repeats a leave with the time of the
// return plus one, and members that saw the agent fail learn of its return only when one of them asks. The agent also
// joins members that it knew and does not see now, since a member that stayed while all others left looks for none.
//
// Every member forwards each announcement. A hundred at once keep all CPUs busy, so that members suspect each other and
// do not recover for minutes. So the announcements of a large cluster are spread out, and wait while the host is busy.
func announceReturn(known []string) {
	spread := len(known) / 8
	pauses, busyChecks := []int{3, 2, 5, 20, 60}, 0
	if spread > 3 {
		pauses, busyChecks = []int{30, 60}, 20
	}
	sleep := func(seconds int) { time.Sleep(time.Duration(seconds+rand.IntN(spread+1)) * time.Second) }
	for _, pause := range pauses {
		sleep(pause)
		for ; busyChecks > 0 && isHostBusy(); busyChecks-- {
			sleep(10)
		}
		members, _ := listMembers()
		var alive []string
		for _, member := range members {
			if member.Status == "alive" {
				alive = append(alive, member.Addr)
			}
		}
		lost := slices.DeleteFunc(slices.Clone(known), func(address string) bool { return slices.Contains(alive, address) })
		isDown := func(address string) bool { return checkAgent(address) != nil }
		// Without a replay the agent would ignore the events that are still on their way to it.
		joinAny(slices.Concat(sample(alive, 6), slices.DeleteFunc(sample(lost, 2), isDown)), true)
	}
}

// isHostBusy reports whether many more tasks are runnable than the host has CPUs.
func isHostBusy() bool {
	content, _ := os.ReadFile("/proc/loadavg")
	fields := strings.Fields(string(content))
	if len(fields) < 4 {
		return false
	}
	runnable, _, _ := strings.Cut(fields[3], "/")
	count, _ := strconv.Atoi(runnable)
	return count > 8*runtime.NumCPU()
}

// sample returns up to count of the items, chosen at random.
func sample(items []string, count int) []string {
	shuffled := slices.Clone(items)
	rand.Shuffle(len(shuffled), func(i, j int) { shuffled[i], shuffled[j] = shuffled[j], shuffled[i] })
	return shuffled[:min(count, len(shuffled))]
}
