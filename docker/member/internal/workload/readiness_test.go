package workload

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

func TestReadinessFollowsOnlyLastingResults(t *testing.T) {
	random := rand.New(rand.NewPCG(9, 10))
	for range 500 {
		state := readiness{minUptime: time.Duration(random.IntN(4)) * time.Second}
		now, passingSince := time.Unix(0, 0), time.Time{}
		results, want, wasReady := "", false, false
		for range 60 {
			failure, result := errors.New("its workload fails"), "-"
			if random.IntN(10) < 7 {
				failure, result = nil, "+"
			}
			if !strings.HasSuffix(results, "+") {
				passingSince = now
			}
			results += result
			switch {
			case !wasReady:
				want = failure == nil && now.Sub(passingSince) >= state.minUptime
			case strings.HasSuffix(results, "---"):
				want = false
			case strings.HasSuffix(results, "++"):
				want = true
			}
			wasReady = wasReady || want
			now = now.Add(state.add(failure, now))
			if state.isReady() != want || (state.reason == "") != want {
				t.Fatalf("after %s with a minUptime of %v: %+v", results, state.minUptime, state)
			}
		}
	}
}
