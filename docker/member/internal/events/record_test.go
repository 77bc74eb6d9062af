package events

import (
	"fmt"
	"testing"
	"time"

	"serf-member/internal/expect"
)

func TestOnlyTheTimesThatALeapHasPassedAreSkipped(t *testing.T) {
	const own, second, third = 10 * leap, 20 * leap, 30 * leap
	record := eventRecord{Position: Position{Clock: own}}
	for _, clock := range []int{own + 600, second, second - 5, second + 2, third} {
		record.advance(clock)
	}
	for lamportTime, want := range map[int]bool{
		own - 1: false, own + 601: false, second - 512: true, second - 1: true, second: false, third - 1: true, third: false,
	} {
		expect.Equal(t, fmt.Sprint("skips ", lamportTime), record.skips(lamportTime), want)
	}
}

func TestAnOlderStackIsALeapAhead(t *testing.T) {
	now := time.Now()
	for range 10_000 {
		older, newer := NewClock(now), NewClock(now.Add(time.Minute))
		if !IsLeap(newer, older) || !IsLeap(1, newer) || older >= 1<<53 {
			t.Fatal(older, newer)
		}
	}
}

func TestOnlyTheEventsThatSerfCanReplayStayUnsettled(t *testing.T) {
	position := Position{Clock: 1000, Settled: 10, Handled: map[string]int{"old": 487, "recent": 488}}
	position.settle(0)
	expect.Equal(t, "after 512 events", fmt.Sprint(position.Settled, position.Handled), "488 map[recent:488]")
	position.settle(900)
	position.settle(800)
	expect.Equal(t, "after a late call", fmt.Sprint(position.Settled, position.Handled), "900 map[]")
}
