package main

import (
	"os"
	"strings"
	"testing"
	"time"
)

func TestNext(t *testing.T) {
	for _, item := range []struct{ schedule, after, first, second string }{
		{"UTC 0,30 * * * *", "2026-01-01T00:00:00Z", "2026-01-01T00:30:00Z", "2026-01-01T01:00:00Z"},
		{"UTC 0 0 29 2 *", "2026-01-01T00:00:00Z", "2028-02-29T00:00:00Z", "2032-02-29T00:00:00Z"},
		// A day or a weekday, if both are named.
		{"UTC 0 0 13 * 5", "2026-11-09T00:00:00Z", "2026-11-13T00:00:00Z", "2026-11-20T00:00:00Z"},
		{"UTC 0 0 13 * 1", "2026-11-09T00:00:00Z", "2026-11-13T00:00:00Z", "2026-11-16T00:00:00Z"},
		{"UTC 0 0 * * 1", "2026-11-09T00:00:00Z", "2026-11-16T00:00:00Z", "2026-11-23T00:00:00Z"},
		// Both, if one of them began with a star.
		{"UTC 0 3 1,2,3,4,5,6,7 * 0 and", "2026-11-02T00:00:00Z", "2026-12-06T03:00:00Z", "2027-01-03T03:00:00Z"},
		// A time that is skipped runs in the next hour, and one that comes twice runs once.
		{"Europe/Berlin 30 2 * * *", "2026-03-28T12:00:00Z", "2026-03-29T03:30:00+02:00", "2026-03-30T02:30:00+02:00"},
		{"Europe/Berlin 30 2 * * *", "2026-10-24T12:00:00Z", "2026-10-25T02:30:00+02:00", "2026-10-26T02:30:00+01:00"},
		{"America/New_York 30 2 * * *", "2026-03-07T12:00:00Z", "2026-03-08T03:30:00-04:00", "2026-03-09T02:30:00-04:00"},
		{"Australia/Lord_Howe 15 2 * * *", "2026-10-03T12:00:00Z", "2026-10-04T02:45:00+11:00", "2026-10-05T02:15:00+11:00"},
		{"Australia/Lord_Howe 45 1 * * *", "2026-04-04T12:00:00Z", "2026-04-05T01:45:00+11:00", "2026-04-06T01:45:00+10:30"},
		// An hourly job runs in both of the repeated hours.
		{"Europe/Berlin 30 * * * *", "2026-10-25T00:00:00Z", "2026-10-25T02:30:00+02:00", "2026-10-25T02:30:00+01:00"},
	} {
		schedule, err := readSchedule(item.schedule)
		if err != nil {
			t.Fatal(err)
		}
		after, _ := time.Parse(time.RFC3339, item.after)
		first := schedule.next(after)
		second := schedule.next(first)
		if first.Format(time.RFC3339) != item.first || second.Format(time.RFC3339) != item.second {
			t.Errorf("%s after %s: %s, %s", item.schedule, item.after, first, second)
		}
	}
}

func TestIsDue(t *testing.T) {
	at := func(text string) time.Time {
		time, _ := time.Parse(time.DateTime, "2026-01-01 "+text)
		return time
	}
	created := func(clock, schedule string) container {
		return container{Created: at(clock), Config: config{map[string]string{scheduleLabel: schedule}}}
	}
	const hourly = "UTC 0 * * * *"
	for _, item := range []struct {
		name          string
		last          container
		started       string
		newest        container
		now           string
		isDue, isLate bool
	}{
		{"at its time", created("01:10:00", hourly), "01:20:00", created("01:30:00", hourly), "02:00:00", true, false},
		{"late in that minute", created("01:10:00", hourly), "01:20:00", created("01:30:00", hourly), "02:00:50", true, false},
		{"too late", created("01:10:00", hourly), "01:20:00", created("01:30:00", hourly), "02:01:01", false, true},
		{"after its start", created("01:10:00", hourly), "02:00:01", created("01:30:00", hourly), "02:00:10", false, false},
		{"released since its start", created("01:10:00", hourly), "02:00:01", created("02:00:05", hourly), "02:00:10", false, false},
		{"released before its start", created("01:10:00", hourly), "01:20:00", created("02:00:05", hourly), "02:00:10", true, false},
		{"by a new schedule", created("01:10:00", "UTC 1 * * * *"), "01:20:00", created("02:00:05", hourly), "02:02:00", false, false},
	} {
		schedule, _ := readSchedule(hourly)
		item.last.State.StartedAt = at(item.started)
		job := job{"report", item.newest, item.last, nil, schedule}
		if now := at(item.now); job.isDue(now) != item.isDue || job.missed(now).IsZero() == item.isLate {
			t.Errorf("%s: %t, missed %s", item.name, job.isDue(now), job.missed(now))
		}
	}
}

func TestZonesThatTheSettingsAllow(t *testing.T) {
	zones, err := os.ReadFile("zones.txt")
	if err != nil || len(zones) == 0 {
		t.Fatal("there are no zones", err)
	}
	for _, zone := range strings.Fields(string(zones)) {
		if _, err := readSchedule(zone + " * * * * *"); err != nil {
			t.Error(err)
		}
	}
}

func TestLongRunIsNotFollowedByALateOne(t *testing.T) {
	noon := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	schedule, _ := readSchedule("UTC * * * * *")
	var last container
	last.State.StartedAt, last.State.FinishedAt = noon, noon.Add(70*time.Second)
	job := job{"report", last, last, nil, schedule}
	if job.isDue(noon.Add(80*time.Second)) || !job.isDue(noon.Add(120*time.Second)) {
		t.Error("the next run has to start at 12:02")
	}
}

func TestFailures(t *testing.T) {
	run := func(seconds time.Duration, exitCode int) container {
		finished := container{Config: config{map[string]string{timeoutLabel: "5"}}}
		finished.State.StartedAt = time.Unix(1000, 0)
		finished.State.FinishedAt, finished.State.ExitCode = finished.State.StartedAt.Add(seconds*time.Second), exitCode
		return finished
	}
	if found := run(1, 0).afterRun(nil); found != nil {
		t.Errorf("a good run is %v", found)
	}
	if found := run(9, 0).afterRun(nil); found == nil || !found.TimedOut {
		t.Errorf("a run that was stopped is %v", found)
	}
	failed, running := run(1, 3).afterRun(nil), run(1, 0)
	running.State.Running = true
	if found := running.afterRun(failed); found.ExitCode != 3 || !found.IsLatest {
		t.Errorf("during the next run a failure is %v", found)
	}
	if found := run(1, 0).afterRun(failed); found.ExitCode != 3 || found.IsLatest {
		t.Errorf("after a good run a failure is %v", found)
	}
}
