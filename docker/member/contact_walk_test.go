package main

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"
)

// A contactWalk has three stacks. Each handler must run, once, exactly the events that are sent in its cluster while it is there.
type contactWalk struct {
	t      *testing.T
	random *rand.Rand
	stacks [3]testStack
	// The cluster of each stack.
	clusters [3]int
	expected map[*testMember][]string
	count    int
}

func TestContactWalk(t *testing.T) {
	inSandbox(t)
	seed, err := strconv.ParseUint(os.Getenv("SERF_RANDOM_SEED"), 10, 64)
	if err != nil {
		seed = uint64(rand.Uint32())
	}
	count, err := strconv.Atoi(os.Getenv("SERF_WALK_STEPS"))
	if err != nil {
		count = 8
	}
	t.Log("SERF_RANDOM_SEED", seed)
	w := &contactWalk{t: t, random: rand.New(rand.NewPCG(seed, 0)), clusters: [3]int{0, 1, 2}, expected: map[*testMember][]string{}}
	for index := range w.stacks {
		w.stacks[index] = newStack(t, 1).start()
	}
	for range count {
		w.sendInEachStack()
		one := w.random.IntN(3)
		steps := []func(int){w.meet, w.meet, w.meetAll, w.partition, w.rebuild, w.restart, w.reboot}
		steps[w.random.IntN(len(steps))](one)
		for index := range w.stacks {
			w.clusterOf(index).settle()
		}
		if t.Failed() {
			return
		}
	}
	w.sendInEachStack()
}

func (w *contactWalk) clusterOf(one int) (members testStack) {
	for index, stack := range w.stacks {
		if w.clusters[index] == w.clusters[one] {
			members = append(members, stack...)
		}
	}
	return members
}

func (w *contactWalk) anyOf(members testStack) *testMember {
	return members[w.random.IntN(len(members))]
}

// sendInEachStack also checks all earlier events, since a handler runs these last.
func (w *contactWalk) sendInEachStack() {
	for index, stack := range w.stacks {
		cluster := w.clusterOf(index)
		cluster.send(w.anyOf(stack), w.expect(cluster))
	}
	for _, member := range slices.Concat(w.stacks[:]...) {
		testStack{member}.expectEvents(w.expected[member]...)
	}
}

// expect returns the name of a new event that the members must run.
func (w *contactWalk) expect(members testStack) string {
	w.count++
	name := fmt.Sprint("event-", w.count)
	for _, member := range members {
		w.expected[member] = append(w.expected[member], name)
	}
	return name
}

// join begins a contact through the setting peers, or as any other agent would. It returns a function that waits for the seed.
func (w *contactWalk) join(one, other int) (awaitSeed func()) {
	awaitSeed = func() {}
	seed, peer := w.stacks[one][0], w.anyOf(w.stacks[other])
	if w.random.IntN(3) > 0 {
		w.t.Log(seed.name, "lists", peer.name)
		seed.list(peer)
		awaitSeed = func() { seed.awaitStatus(peer, "alive") }
	} else {
		member := w.anyOf(w.stacks[one])
		w.t.Log(member.name, "joins", peer.name)
		member.syncWith(peer)
	}
	merged := w.clusters[other]
	for index, cluster := range w.clusters {
		if cluster == merged {
			w.clusters[index] = w.clusters[one]
		}
	}
	return awaitSeed
}

func (w *contactWalk) meet(one int) {
	other := (one + 1 + w.random.IntN(2)) % 3
	awaitSeed := w.join(one, other)
	if w.random.IntN(2) == 0 {
		time.Sleep(time.Duration(w.random.IntN(4000)) * time.Millisecond)
		w.restart([]int{one, other}[w.random.IntN(2)])
	}
	awaitSeed()
}

// meetAll forms a chain at once.
func (w *contactWalk) meetAll(one int) {
	awaitFirst, awaitSecond := w.join(one, (one+1)%3), w.join((one+1)%3, (one+2)%3)
	awaitFirst()
	awaitSecond()
}

// restart crashes a member, or replaces a joiner with one that has no data.
func (w *contactWalk) restart(one int) {
	stack := w.stacks[one]
	member := w.anyOf(stack)
	member.crash()
	if member == stack[0] || w.random.IntN(2) == 0 {
		w.t.Log(member.name, "restarts")
		member.boot().awaitAgent()
		return
	}
	w.t.Log(member.name, "is replaced")
	stack[1] = stack.newJoiner()
	stack[1].takePlaceOf(member)
	stack[1].start()
}

// reboot takes a whole stack down, while the rest of its cluster sends an event.
func (w *contactWalk) reboot(one int) {
	stack := w.stacks[one]
	w.t.Log(stack[0].name, "reboots")
	end := []func(*testMember){(*testMember).crash, (*testMember).stop}[w.random.IntN(2)]
	for _, member := range stack {
		end(member)
	}
	w.sendOutside(one)
	for _, member := range stack {
		member.boot()
	}
	for _, member := range stack {
		member.awaitAgent()
	}
}

// sendOutside sends an event that the stack misses for now, if its cluster has other members.
func (w *contactWalk) sendOutside(one int) {
	cluster := w.clusterOf(one)
	if rest := slices.DeleteFunc(slices.Clone(cluster), func(m *testMember) bool { return slices.Contains(w.stacks[one], m) }); len(rest) > 0 {
		rest.send(w.anyOf(rest), w.expect(cluster))
	}
	// Until gossip has given up on the event.
	time.Sleep(2 * time.Second)
}

func (m *testMember) takePlaceOf(previous *testMember) {
	m.name, m.host, m.arguments, m.keys = previous.name, previous.host, previous.arguments, previous.keys
}

// rebuild replaces a lost stack with a new one, which sends an event before the others find it.
func (w *contactWalk) rebuild(one int) {
	lost, stack := w.stacks[one], newStack(w.t, 1)
	w.t.Log(lost[0].name, "is rebuilt")
	for index, member := range lost {
		member.crash()
		stack[index].takePlaceOf(member)
		stack[index].keys, stack[index].config["retry_join"] = []string{otherKey}, []string{lost[0].address()}
	}
	w.stacks[one] = stack.start()
	stack.send(stack[1], w.expect(stack))
	stack.rekey(otherKey, gossipKey)
}

func (w *contactWalk) partition(one int) {
	stack, cluster := w.stacks[one], w.clusterOf(one)
	w.t.Log(stack[0].name, "is cut off")
	stack.rekey(gossipKey, otherKey)
	if w.random.IntN(2) == 0 {
		w.t.Log("all its members restart")
		for _, member := range stack {
			member.crash()
		}
		for _, member := range stack {
			member.boot().awaitAgent()
		}
		stack.settle()
	}
	stack.send(w.anyOf(stack), w.expect(cluster))
	w.sendOutside(one)
	stack.rekey(otherKey, gossipKey)
}
