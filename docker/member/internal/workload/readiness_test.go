package workload

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"serf-member/internal/expect"
	"serf-member/internal/proc"
)

func TestReadinessFollowsOnlyLastingResults(t *testing.T) {
	random := rand.New(rand.NewPCG(9, 10))
	for range 500 {
		state := readiness{minUptime: time.Duration(random.IntN(4)) * time.Second}
		now, passingSince := time.Unix(0, 0), time.Time{}
		results, want, wasReady := "", false, false
		for range 60 {
			failure, result := Because(CheckFailed, "fails"), "-"
			if random.IntN(10) < 7 {
				failure, result = Reason{}, "+"
			}
			if !strings.HasSuffix(results, "+") {
				passingSince = now
			}
			results += result
			switch {
			case !wasReady:
				want = failure.isNone() && now.Sub(passingSince) >= state.minUptime
			case strings.HasSuffix(results, "---"):
				want = false
			case strings.HasSuffix(results, "++"):
				want = true
			}
			wasReady = wasReady || want
			now = now.Add(state.add(failure, 0, now))
			if state.isReady() != want || state.reason.isNone() != want {
				t.Fatalf("after %s with a minUptime of %v: %+v", results, state.minUptime, state)
			}
		}
	}
}

// The times of docs/containers/health.md.
func TestHowLongAFailureLastsBeforeItEndsReadiness(t *testing.T) {
	for took, want := range map[time.Duration]time.Duration{0: 4 * time.Second, requestTimeout: 5 * time.Second, proc.CommandTimeout: 10 * time.Second} {
		var state readiness
		state.add(Reason{}, 0, time.Now())
		var lasted, pause time.Duration
		for state.isReady() {
			lasted += pause + took
			pause = state.add(Because(CheckFailed, "fails"), took, time.Now())
		}
		expect.Equal(t, fmt.Sprint("checks that take ", took), lasted, want)
	}
}
