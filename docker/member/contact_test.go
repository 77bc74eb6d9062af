package main

import (
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"serf-member/internal/events"
	"serf-member/internal/expect"
	"serf-member/internal/msgpack"
)

// streamEvents returns a function that ends the RPC stream, and returns all that it has delivered.
func (m *testMember) streamEvents() func() string {
	connection, err := net.Dial("tcp", m.rpcAddress())
	expect.NoError(m.t, err)
	connection.Write(msgpack.Append(nil,
		object{"Command": "handshake", "Seq": 0}, object{"Version": 1}, object{"Command": "auth", "Seq": 1}, object{"AuthKey": rpcToken},
		object{"Command": "stream", "Seq": 2}, object{"Type": "user"},
	))
	return func() string {
		defer connection.Close()
		connection.SetReadDeadline(time.Now().Add(time.Second))
		delivered, _ := io.ReadAll(connection)
		return string(delivered)
	}
}

func TestAFirstContactReplaysNothing(t *testing.T) {
	inSandbox(t)
	for name, meet := range map[string]func(ahead, behind testStack){
		"the side that is ahead lists the other":  func(ahead, behind testStack) { ahead[0].list(behind[0]).awaitJoin(behind[0]) },
		"the side that is behind lists the other": func(ahead, behind testStack) { behind[0].list(ahead[1]).awaitJoin(ahead[1]) },
		"no seed prepares it":                     func(ahead, behind testStack) { ahead[1].syncWith(behind[1]) },
	} {
		t.Run(name, func(t *testing.T) {
			inSandbox(t)
			ahead, behind := newStack(t, 1), newStack(t, 1)
			for _, stack := range []testStack{ahead, behind} {
				stack[1].withWorkload(idle)
				stack.start()
			}
			if ahead[0].eventClock() < behind[0].eventClock() {
				ahead, behind = behind, ahead
			}
			ahead.send(ahead[0], "ahead-1")
			ahead.send(ahead[1], "ahead-2")
			behind.send(behind[1], "behind-1")
			endStream := behind[1].streamEvents()

			meet(ahead, behind)
			both := slices.Concat(ahead, behind)
			both.settle()
			both.send(behind[1], "after-1")
			both.send(ahead[1], "after-2")
			ahead.expectEvents("ahead-1", "ahead-2", "after-1", "after-2")
			behind.expectEvents("behind-1", "after-1", "after-2")
			streamed := endStream()
			expect.Text(t, streamed, "after-1")
			expect.Equal(t, "a past event in the stream", strings.Contains(streamed, "ahead-"), name == "no seed prepares it")
		})
	}
}

func TestPlainAgentsThatJoinAStackBringNoPastEvents(t *testing.T) {
	inSandbox(t)
	// With this profile, Serf's own state syncs take minutes to reach all.
	stack, plain := newStack(t, 1).start(), startPlainAgents(t, 4, "-profile=wan")
	plain.send(plain[0], "before")
	plain[0].mustRequest("join", object{"Existing": []string{stack[0].address()}, "Replay": false})
	begun := time.Now()
	for _, agent := range plain {
		await(t, "the clock of "+agent.name, func() bool { return agent.eventClock() == stack[0].eventClock() })
	}
	if took := time.Since(begun); took > 20*time.Second {
		t.Errorf("the plain agents got the stack's clock only after %v", took)
	}
	both := slices.Concat(stack, plain)
	both.settle()
	both.send(plain[3], "after")
	stack.expectEvents("after")
}

func TestANewStackLeavesTheClockOfPlainAgentsAlone(t *testing.T) {
	inSandbox(t)
	stack, plain := newStack(t, 1), startPlainAgents(t, 2)
	plain.send(plain[0], "before")
	stack[0].list(plain[0])
	both := slices.Concat(stack.start(), plain)
	both.settle()
	both.send(stack[1], "after")
	stack.expectEvents("after")
	expect.Equal(t, "the clock of the plain agents", plain[0].eventClock(), 3)
}

func TestAnUpgradedStackGetsAClockOfItsOwnUnlessItHasPlainAgents(t *testing.T) {
	inSandbox(t)
	for name, leaps := range map[string]bool{"seed.s123456": true, "laptop": false} {
		t.Run(name, func(t *testing.T) {
			inSandbox(t)
			// With this key, the member leaves the event clock to Serf, as in version 0.3.0.
			stack := newStack(t, 0)
			stack[0].config["replay_on_join"] = true
			other := newMember(t, name, stack[0]).notingEvents()
			both := append(stack, other).start()
			both.send(other, "before")
			stack[0].stop()
			delete(stack[0].config, "replay_on_join")
			both[0].start()
			both.settle()
			both.send(other, "after")
			both.expectEvents("before", "after")
			expect.Equal(t, "a leap", events.IsLeap(1, other.eventClock()), leaps)
		})
	}
}

func TestReplayOnJoinKeepsTheReplay(t *testing.T) {
	inSandbox(t)
	other, replaying := newStack(t, 1).start(), newStack(t, 1)
	for _, member := range replaying {
		member.config["replay_on_join"] = true
	}
	other.send(other[0], "theirs")
	replaying.start().send(replaying[0], "own")
	replaying[0].list(other[0]).awaitJoin(other[0])
	both := slices.Concat(other, replaying)
	both.settle()
	both.send(other[0], "after")
	replaying.expectEvents("theirs", "own", "after")
	other.expectEvents("theirs", "after")
}

// Serf writes its snapshot only when a later line follows half a second after the last write.
func TestNoEventRunsAgainAfterACrash(t *testing.T) {
	inSandbox(t)
	stack := newStack(t, 1).start()
	var names []string
	for index := range 3 {
		names = append(names, fmt.Sprint("event-", index))
		stack[1].sendEvent(names[index])
	}
	stack.syncAll()
	stack[0].awaitText("/events", names[2])
	stack[0].crash()
	// As if the snapshot had last been written before the first join.
	const path = "/var/lib/serf/advertised-snapshot"
	stack[0].write(path, strings.Split(stack[0].read(path), "alive:")[0], 0o644)
	stack[0].boot().awaitAgent()
	stack.settle()
	stack.send(stack[1], "after")
	stack.expectEvents(append(names, "after")...)
}
