package agent

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/events"
	"serf-member/internal/gossip"
	"serf-member/internal/group"
	"serf-member/internal/logs"
	"serf-member/internal/serfrpc"
	"serf-member/internal/wait"
)

// joinCluster does what Serf's retry_join does, for an agent beside a workload. It returns when one of the configured
// addresses or of the other members has answered.
func joinCluster(file string, known []string, ownAddress string, resumesEvents bool) {
	for attempt := 1; ; attempt++ {
		// A deployment may change the addresses meanwhile.
		config := untilRead(group.ReadConfig, file)
		replays := resumesEvents || config.ReplayOnJoin
		// Members that remember this one reconnect to it, even if it has forgotten them.
		others := slices.Concat(sample(without(aliveAddresses(), ownAddress), 1), sample(without(known, ownAddress), 3))
		// One at a time, because Serf waits for seconds for each address that does not answer.
		for _, address := range slices.Concat(config.RetryJoin, others) {
			if joinAny([]string{address}, replays) == nil {
				// Before the workload can send an event, which must not look like one from before the join.
				events.RecordClock(serfrpc.Local(), 0)
				joinMissing(known, replays)
				return
			}
		}
		if attempt == 3 {
			logs.Printf("WARN", "the agent cannot join yet: neither %s nor another member answers", strings.Join(config.RetryJoin, ", "))
		}
		interval, _ := time.ParseDuration(config.RetryInterval)
		time.Sleep(cmp.Or(interval, time.Second))
	}
}

// joinMissing joins some of the members that the agent knew, and that run but are not in its list. After a restart of the
// host, the first member that answers may know as little as this one.
func joinMissing(known []string, replays bool) {
	missing := sample(without(known, aliveAddresses()...), 8)
	wait.Each(missing, func(_ int, address string) {
		if gossip.CheckAgent(address) == nil {
			joinAny([]string{address}, replays)
		}
	})
}

// AwaitOthers gives a new agent a moment to find its cluster. The first member of a stack has none.
func (a *Agent) AwaitOthers() {
	a.AwaitTags()
	for deadline := time.Now().Add(2 * time.Second); len(aliveAddresses()) < 2 && time.Now().Before(deadline); {
		time.Sleep(250 * time.Millisecond)
	}
}

func aliveAddresses() []string {
	members, _ := serfrpc.Local().Members()
	return aliveAmong(members)
}

func aliveAmong(members []serfrpc.Member) (addresses []string) {
	for _, member := range members {
		if member.Status == "alive" {
			addresses = append(addresses, member.Addr)
		}
	}
	return addresses
}

func without(items []string, unwanted ...string) []string {
	return slices.DeleteFunc(slices.Clone(items), func(item string) bool { return slices.Contains(unwanted, item) })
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
		alive := aliveAddresses()
		lost := without(known, alive...)
		isDown := func(address string) bool { return gossip.CheckAgent(address) != nil }
		// Without a replay the agent would ignore the events that are still on their way to it.
		joinAny(slices.Concat(sample(alive, 6), slices.DeleteFunc(sample(lost, 2), isDown)), true)
	}
}

// isHostBusy reports whether many more tasks are runnable than the host has CPUs.
func isHostBusy() bool {
	content, _ := os.ReadFile("/proc/loadavg")
	var average float64
	var runnable int
	fmt.Sscanf(string(content), "%f %f %f %d/", &average, &average, &average, &runnable)
	return runnable > 8*runtime.NumCPU()
}

// sample returns up to count of the items, chosen at random.
func sample(items []string, count int) []string {
	shuffled := slices.Clone(items)
	rand.Shuffle(len(shuffled), func(i, j int) { shuffled[i], shuffled[j] = shuffled[j], shuffled[i] })
	return shuffled[:min(count, len(shuffled))]
}

// joinAny succeeds if one of the addresses answers. Without replays the agent ignores the events that precede the join.
func joinAny(addresses []string, replays bool) error {
	if len(addresses) == 0 {
		return errors.New("there is no address to join")
	}
	defer lockJoins()()
	return serfrpc.Local().Join(addresses, replays)
}

// lockJoins keeps all other processes and goroutines of this program from joining. The agent runs one join at a time anyway.
func lockJoins() (unlock func() error) { return lock("join", "a join may overlap with a leave") }

func lock(name, consequence string) (unlock func() error) {
	file, err := disk.Lock(container.RunPath(name), os.O_CREATE, syscall.LOCK_EX)
	logs.WarnOf(err, consequence)
	return file.Close
}
