package main

import (
	"encoding/json"
	"errors"
	"os"
	"strconv"
	"time"
)

// A volume of this container. Docker forgets a run's result as soon as the next run starts.
const failureFolder = "/failures/"

// A failure is a run that did not succeed.
type failure struct {
	Started  time.Time `json:"started"`
	ExitCode int       `json:"exitCode"`
	// Whether the run was stopped because of runTimeout. It may still have exited with 0.
	TimedOut bool `json:"timedOut"`
	// Whether no run has finished since.
	IsLatest bool `json:"isLatest"`
}

// timeout returns the time limit of a run, or 0 if there is none.
func (c container) timeout() time.Duration {
	seconds, _ := strconv.Atoi(c.Config.Labels[timeoutLabel])
	return time.Duration(seconds) * time.Second
}

// afterRun returns a job's last failure, or nil. known is the failure from before this container's last run.
func (c container) afterRun(known *failure) *failure {
	if c.State.Running || c.State.StartedAt.IsZero() {
		return known
	}
	timedOut := c.timeout() > 0 && c.State.FinishedAt.Sub(c.State.StartedAt) > c.timeout()
	// If the container failed to start, the exit code belongs to that attempt, not to a run.
	if timedOut || c.State.ExitCode != 0 && c.State.Error == "" {
		return &failure{c.State.StartedAt, c.State.ExitCode, timedOut, true}
	}
	if known == nil {
		return nil
	}
	return &failure{known.Started, known.ExitCode, known.TimedOut, false}
}

func (j job) lastFailure() *failure {
	var known *failure
	// A missing or damaged file counts as no failure.
	text, _ := os.ReadFile(failureFolder + j.name)
	_ = json.Unmarshal(text, &known)
	return j.last.afterRun(known)
}

func (j job) saveFailure() error {
	text, err := json.Marshal(j.lastFailure())
	return errors.Join(err, os.WriteFile(failureFolder+j.name, text, 0o600))
}
