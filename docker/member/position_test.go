package main

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/events"
	"serf-member/internal/expect"
)

// declare gives the member its entry in the roster.
func (m *testMember) declare(id string) *testMember {
	m.write(container.ConfigFolder+"/roster", toJSON(object{"serf": id}), 0o444)
	return m
}

func TestAPositionLastsAsLongAsItsMemberIsDeclared(t *testing.T) {
	inSandbox(t)
	stack := newStack(t, 2).local()
	seed, addedAgain, replaced := stack[0], stack[1].declare("first"), stack[2].declare("first").withWorkload("trap 'exit 0' TERM"+idle)
	stack.start().send(seed, "before")
	addedAgain.stop()
	replaced.stop()
	stack[:1].send(seed, "meanwhile")
	// Until gossip has given up on the event.
	time.Sleep(2 * time.Second)
	replaced.start()
	addedAgain.declare("second").start()
	stack.settle()
	stack.send(seed, "after")
	testStack{seed, replaced}.expectEvents("before", "meanwhile", "after")
	testStack{addedAgain}.expectEvents("before", "after")
}

func TestOnlyANewContainerSkipsThePayloadsOfADeclaredEventThatItHasMissed(t *testing.T) {
	inSandbox(t)
	stack := newStack(t, 2).local()
	seed, restarted, replaced := stack[0], stack[1], stack[2]
	for _, member := range stack[1:] {
		member.write(container.ConfigFolder+"/events", toJSON([]string{"deploy"}), 0o444)
		member.write("/.dockerenv", "", 0o644)
	}
	stack.start().send(seed, "before")
	restarted.stop()
	replaced.stop()
	stack[:1].send(seed, "deploy")
	stack[:1].send(seed, "meanwhile")
	// Until gossip has given up on the events.
	time.Sleep(2 * time.Second)
	replaced.write("/.dockerenv", "", 0o644)
	restarted.start()
	// The other one may take its clock from this one.
	stack[:2].settle()
	replaced.start()
	stack.settle()
	stack.send(seed, "after")
	testStack{restarted}.expectEvents("before", "deploy", "meanwhile", "after")
	testStack{replaced}.expectEvents("before", "meanwhile", "after")
	testStack{replaced}.send(seed, "deploy")
	testStack{replaced}.expectEvents("before", "meanwhile", "after", "deploy")
}

func TestANewMemberRunsNoEarlierEventEvenIfTheSeedJoinsItFirst(t *testing.T) {
	inSandbox(t)
	stack := newStack(t, 1).local()
	seed, added := stack[0], stack[1]
	stack[:1].start().send(seed, "before")
	added.config["retry_join"] = []string{}
	added.start()
	stack.settle()
	stack.send(seed, "after")
	stack[1:].expectEvents("after")
}

func TestAnUpgradeReplaysNothing(t *testing.T) {
	inSandbox(t)
	// With this key, a member leaves the event clock to Serf, as up to version 0.6.0 without advertise.
	stack := newStack(t, 1).local()
	for _, member := range stack {
		member.config["replay_on_join"] = true
	}
	seed, joiner := stack[0], stack[1]
	stack.start().send(seed, "before")
	for _, member := range []*testMember{joiner, seed} {
		member.stop()
		// The snapshot of a member that was added after the event.
		path := member.recordPath("snapshot")
		member.write(path, regexp.MustCompile("event-clock: .*\\n").ReplaceAllString(member.read(path), ""), 0o644)
		delete(member.config, "replay_on_join")
		// Serf's rejoin from the snapshot, which replays, races with this join, which does not.
		member.config["retry_join"] = []string{}
		member.start()
		stack.settle()
	}
	stack.send(seed, "after")
	stack.expectEvents("before", "after")
}

func TestALateEventDoesNotUndoADeclaredOne(t *testing.T) {
	inSandbox(t)
	stack := newStack(t, 0).local()
	seed := stack[0]
	seed.write(container.ConfigFolder+"/events", toJSON([]string{"deploy"}), 0o444)
	stack.start()
	clock, env := seed.eventClock(), seed.env
	for _, name := range []string{"deploy", "job"} {
		for _, offset := range []int{2, 1} {
			seed.env = append(env, "SERF_EVENT=user", "SERF_USER_EVENT="+name, fmt.Sprint("SERF_USER_LTIME=", clock+offset))
			seed.succeed("handle", "note", "30")
		}
	}
	stack.expectEvents("deploy", "job", "job")
}

func TestEventsThatWaitForTheirHandlerOutlastAStop(t *testing.T) {
	inSandbox(t)
	stack := newStack(t, 1).start()
	seed, joiner := stack[0], stack[1]
	var names []string
	// Those that are not coalesced overtake the others.
	for index := 0; joiner.isRunning(); index++ {
		names = append(names, fmt.Sprint("event-", index))
		seed.mustRequest("event", object{"Name": names[index], "Coalesce": index%3 > 0})
		if time.Sleep(200 * time.Millisecond); index == 18 {
			joiner.signal(syscall.SIGTERM)
		}
	}
	joiner.start()
	stack.settle()
	stack.send(seed, "after")
	stack[1:].expectEvents(append(names, "after")...)
}

func TestEventsBehindASlowHandlerOutlastACrash(t *testing.T) {
	inSandbox(t)
	stack := newStack(t, 1)
	seed, joiner := stack[0], stack[1].withHandler("slow", "user:slow", 300, "#!/bin/sh\ntouch /slow; sleep 300")
	stack.start().send(seed, "slow")
	joiner.awaitFile("/slow")
	joiner.sendEvent("queued")
	seed.syncWith(joiner)
	time.Sleep(3 * events.SettleTime)
	joiner.crash()
	joiner.start()
	stack.settle()
	stack.send(seed, "after")
	stack.expectEvents("slow", "queued", "after")
	joiner.awaitText(joiner.recordPath(positionName), fmt.Sprintf(`"Settled":%d,"Handled":{}`, joiner.eventClock()))
}

func TestARestartBringsBackNoCoalescedEventAndDropsNoNewOne(t *testing.T) {
	inSandbox(t)
	stack := newStack(t, 1).local().start()
	seed, joiner := stack[0], stack[1]
	for range 3 {
		joiner.mustRequest("event", object{"Name": "deploy", "Coalesce": true})
	}
	joiner.awaitText("/events", "deploy")
	joiner.crash()
	handled := joiner.notedEvents()
	joiner.start()
	stack.settle()
	stack.send(seed, "again")
	stack[1:].expectEvents(append(handled, "again")...)

	// Nobody else has the clock.
	clock := joiner.eventClock()
	seed.crash()
	joiner.crash()
	joiner.start()
	await(t, "its earlier clock", func() bool { return joiner.eventClock() == clock })
	joiner.sendEvent("again")
	joiner.awaitText("/events", "again\nagain\n")
}

func TestTheManualsHandlerIgnoresAnOlderEvent(t *testing.T) {
	inSandbox(t)
	manual, err := os.ReadFile("../../docs/cluster/events.md")
	expect.NoError(t, err)
	c := newContainer(t)
	c.write(container.HandlerFolder+"/deploy", string(regexp.MustCompile("#!/bin/sh\n[^`]*SERF_USER_LTIME[^`]*").Find(manual)), 0o755)
	clock := events.NewClock(time.Now())
	for _, step := range []struct {
		offset int
		runs   bool
	}{{2, true}, {1, false}, {2, false}, {3, true}} {
		c.env = []string{"SERF_DATA=/", fmt.Sprint("SERF_USER_LTIME=", clock+step.offset)}
		result := c.run("handle", "deploy", "30")
		expect.Equal(t, "the exit code", result.code, 0)
		expect.Equal(t, fmt.Sprint(step), strings.Contains(result.stderr, "deploying"), step.runs)
	}
}

func TestAPositionThatCannotBeReadOrSavedIsLogged(t *testing.T) {
	inSandbox(t)
	m := newMember(t, "seed", nil).advertised()
	m.write(m.recordPath(positionName)+"/in-the-way", "", 0o644)
	m.start()
	m.awaitLog("[WARN] the position in the events is lost: ")
	m.awaitLog("[WARN] events may run again after a restart: ")
}
