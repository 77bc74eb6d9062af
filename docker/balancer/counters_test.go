package main

import (
	"errors"
	"log"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"
)

func TestAnErrorIsLoggedOnceWhenItHasOccurredFourTimesInARow(t *testing.T) {
	var output strings.Builder
	log.SetOutput(&output)
	defer log.SetOutput(os.Stderr)
	// A dot is a round without an error.
	for rounds, want := range map[string]int{
		"aaa": 0, "aaaa": 1, "aaaaaaaaa": 1, "aaa.aaa.aaa": 0, "aaabaaab": 0, "aaaaa.aaaa": 2, "aaaaabbbb": 2, ".....": 0,
	} {
		output.Reset()
		var errorsOfRounds errorLog
		for _, round := range rounds {
			if round == '.' {
				errorsOfRounds.note(nil)
			} else {
				errorsOfRounds.note(errors.New(string(round)))
			}
		}
		if got := strings.Count(output.String(), "\n"); got != want {
			t.Errorf("%s is logged %d times", rounds, got)
		}
	}
}

func TestEachDrainLastsFiveMinutesFromItsOwnBeginning(t *testing.T) {
	task := server{"web", "a_10.0.0.1:80"}
	expected, tracker := map[server]target{task: {}}, newTracker()
	tracker.reset(expected)
	resumesAfter := func(duration time.Duration, isDrained bool) bool {
		tracker.records[task].drainedSince = earlier(tracker.records[task].drainedSince, duration)
		present := map[server]serverState{task: {isUp: true, isDrained: isDrained}}
		tracker.updateRecords(present)
		return len(stepsTo(expected, tracker.records, present, time.Now()).resume) > 0
	}
	for index, step := range []struct {
		minutes            time.Duration
		isDrained, resumes bool
	}{{0, true, false}, {4, true, false}, {0, false, false}, {4, true, false}, {4, true, false}, {2, true, true}} {
		if resumesAfter(step.minutes*time.Minute, step.isDrained) != step.resumes {
			t.Fatalf("step %d, %v", index, step)
		}
	}
}

// earlier lets time pass for a moment that is set.
func earlier(moment time.Time, duration time.Duration) time.Time {
	if moment.IsZero() {
		return moment
	}
	return moment.Add(-duration)
}

func TestRequestsMayBeConnectingOnlyWithinTheConnectTimeout(t *testing.T) {
	if unknown := (netip.Addr{}); !mayBeConnecting(unknown, 2) || mayBeConnecting(unknown, 3) {
		t.Error("the limit is not HAProxy's 2 s")
	}
}
