package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// The labels of a job's container; see lib/naming/labels.ts.
const (
	stackLabel    = "serf.stack"
	groupLabel    = "serf.group"
	scheduleLabel = "serf.schedule"
	timeoutLabel  = "serf.timeout"
)

// A job has up to two relevant containers: newest is from the last release and runs next, and last ran most recently.
type job struct {
	name         string
	newest, last container
	// Leftovers of earlier releases.
	others []container
	schedule
}

func findJobs() ([]job, error) {
	found, err := containers("SERF_JOBS")
	groups := map[string][]container{}
	for _, candidate := range found {
		name := candidate.Config.Labels[groupLabel]
		groups[name] = append(groups[name], candidate)
	}
	jobs := []job{}
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		versions := groups[name]
		// Docker lists the newest container first.
		newest := versions[0]
		last := slices.MaxFunc(versions, func(a, b container) int {
			return a.State.StartedAt.Compare(b.State.StartedAt)
		})
		others := slices.DeleteFunc(versions[1:], func(candidate container) bool { return candidate.Id == last.Id })
		schedule, parseErr := readSchedule(newest.Config.Labels[scheduleLabel])
		if parseErr == nil {
			jobs = append(jobs, job{name, newest, last, others, schedule})
		}
		err = errors.Join(err, parseErr)
	}
	return jobs, err
}

// isDue reports whether the job has to start in this minute. A run is skipped if the previous one had not finished when
// the minute began.
func (j job) isDue(now time.Time) bool {
	minute := now.Truncate(time.Minute)
	isFree := !j.last.State.Running && !j.last.State.FinishedAt.After(minute)
	return isFree && minute.After(j.since()) && j.has(minute)
}

// tick starts the job if it is due, stops it if it has timed out, and removes its leftovers.
func (j job) tick(now time.Time) error {
	var err error
	if j.isDue(now) {
		err = j.start()
	}
	if timeout := j.last.timeout(); timeout > 0 && j.last.State.Running && now.Sub(j.last.State.StartedAt) > timeout {
		err = fmt.Errorf("%s has exceeded its timeout, and is being stopped", j.name)
		go callDocker("POST", "/containers/"+j.last.Id+"/stop", nil)
	}
	for _, leftover := range j.others {
		err = errors.Join(err, leftover.remove())
	}
	return err
}

func (j job) start() error {
	if j.last.State.Running {
		return fmt.Errorf("%s is already running", j.name)
	}
	return errors.Join(j.saveFailure(), callDocker("POST", "/containers/"+j.newest.Id+"/start", nil))
}

// missed returns the first scheduled time since the last run at which the job did not run, or the zero time.
func (j job) missed(now time.Time) time.Time {
	if first := j.next(j.since()); now.Sub(first) > time.Minute {
		return first
	}
	return time.Time{}
}

// since returns the time from which the schedule applies: the start of the last run, or when the job got this schedule.
func (j job) since() time.Time {
	if j.last.State.StartedAt.IsZero() || j.last.Config.Labels[scheduleLabel] != j.newest.Config.Labels[scheduleLabel] {
		return j.newest.Created
	}
	return j.last.State.StartedAt
}
