package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// The labels of a job's container; see lib/cluster/labels.ts.
const (
	stackLabel    = "serf.stack"
	groupLabel    = "serf.group"
	scheduleLabel = "serf.schedule"
	timeoutLabel  = "serf.timeout"
)

// A job has the container of the last release, which is started next, and the one that was started last, perhaps of an earlier one.
type job struct {
	name         string
	newest, last container
	// What earlier releases have left.
	others []container
	schedule
}

func findJobs() ([]job, error) {
	found, err := containers("SERF_JOBS")
	groups := map[string][]container{}
	for _, one := range found {
		name := one.Config.Labels[groupLabel]
		groups[name] = append(groups[name], one)
	}
	jobs := []job{}
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		own := groups[name]
		// The engine lists the newest first.
		newest := own[0]
		last := slices.MaxFunc(own, func(one, other container) int {
			return one.State.StartedAt.Compare(other.State.StartedAt)
		})
		others := slices.DeleteFunc(own[1:], func(one container) bool { return one.Id == last.Id })
		schedule, fault := readSchedule(newest.Config.Labels[scheduleLabel])
		if fault == nil {
			jobs = append(jobs, job{name, newest, last, others, schedule})
		}
		err = errors.Join(err, fault)
	}
	return jobs, err
}

// isDue reports whether the job has to start in this minute. The run is missed after it, and if the last one had not ended by then.
func (j job) isDue(now time.Time) bool {
	minute := now.Truncate(time.Minute)
	isFree := !j.last.State.Running && !j.last.State.FinishedAt.After(minute)
	return isFree && minute.After(j.since()) && j.has(minute)
}

// tick does what has to be done by now.
func (j job) tick(now time.Time) error {
	var err error
	if j.isDue(now) {
		err = j.start()
	}
	if limit := j.last.timeout(); limit > 0 && j.last.State.Running && now.Sub(j.last.State.StartedAt) > limit {
		err = fmt.Errorf("%s has run for too long, and is stopped", j.name)
		go ask("POST", "/containers/"+j.last.Id+"/stop", nil)
	}
	for _, one := range j.others {
		err = errors.Join(err, one.remove())
	}
	return err
}

func (j job) start() error {
	if j.last.State.Running {
		return fmt.Errorf("%s runs already", j.name)
	}
	return errors.Join(j.saveFailure(), ask("POST", "/containers/"+j.newest.Id+"/start", nil))
}

// missed returns the first time since the last run at which the job did not run; the zero time if there is none.
func (j job) missed(now time.Time) time.Time {
	if first := j.next(j.since()); now.Sub(first) > time.Minute {
		return first
	}
	return time.Time{}
}

// since returns the time after which the schedule counts: that of the last run, or when the job got this schedule.
func (j job) since() time.Time {
	if j.last.State.StartedAt.IsZero() || j.last.Config.Labels[scheduleLabel] != j.newest.Config.Labels[scheduleLabel] {
		return j.newest.Created
	}
	return j.last.State.StartedAt
}
