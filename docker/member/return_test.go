package main

import (
	"io"
	"net"
	"os"
	"testing"
	"time"

	"serf-member/internal/expect"
)

func TestAMemberThatReturnsRunsTheEventsThatItHasMissed(t *testing.T) {
	inSandbox(t)
	stack := newStack(t, 2)
	stack[2].withWorkload(idle)
	stack.start().send(stack[0], "before")
	stack[1].stop()
	stack[2].crash()
	// Without known members, Serf's own rejoin cannot get ahead of the join that is tested.
	expect.NoError(t, os.Remove(stack[1].root+"/var/lib/serf/advertised-snapshot"))
	stack[:1].send(stack[0], "meanwhile")
	// Until gossip has given up on the event.
	time.Sleep(2 * time.Second)
	newcomer := stack.newJoiner().start()
	for _, member := range stack[1:] {
		member.boot().awaitLog("agent: joined")
	}
	all := append(stack, newcomer)
	all.settle()
	all.send(stack[0], "after")
	stack.expectEvents("before", "meanwhile", "after")
	testStack{newcomer}.expectEvents("after")
}

func TestAJoinDoesNotUndoALeave(t *testing.T) {
	inSandbox(t)
	stack := newStack(t, 1).start()
	// Another address of the joiner, at which it answers late.
	slow, err := net.Listen("tcp", "127.0.0.1:0")
	expect.NoError(t, err)
	defer slow.Close()
	go func() {
		for from, err := slow.Accept(); err == nil; from, err = slow.Accept() {
			time.Sleep(400 * time.Millisecond)
			if to, err := net.Dial("tcp", stack[1].address()); err == nil {
				go io.Copy(to, from)
				io.Copy(from, to)
				to.Close()
			}
			from.Close()
		}
	}()
	stack[0].config["peers"] = []string{slow.Addr().String()}
	stack[0].deploy()
	stack[0].awaitLog("joining: [" + slow.Addr().String())
	stack[0].stop()
	await(t, "the seed to be gone", func() bool {
		status := stack[1].statusOf(stack[0].name)
		return status == "left" || status == "failed"
	})
	expect.Equal(t, "the seed's status", stack[1].statusOf(stack[0].name), "left")
}
