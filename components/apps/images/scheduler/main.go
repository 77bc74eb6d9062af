// Starts the containers of a stack's jobs when their time has come, and those that the engine has left behind. All that it knows of
// them it asks the engine, so that nothing is lost when it ends.
package main

import (
	"encoding/json"
	"errors"
	"log"
	"os"
	"slices"
	"syscall"
	"time"
)

// The time between two looks at the containers; a minute is a multiple of it.
const pause = 10 * time.Second

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: run JOB, run --list or run --clock")
	}
	for os.Args[1] == "--clock" {
		time.Sleep(time.Until(time.Now().Truncate(pause).Add(pause)))
		jobs, err := findJobs()
		if errors.Is(err, syscall.ECONNREFUSED) {
			// An engine that was updated while containers went on has a new socket, which this one gets when it starts again.
			log.Fatal(err)
		}
		for _, one := range jobs {
			err = errors.Join(err, one.tick(time.Now()))
		}
		if err = errors.Join(err, startStranded()); err != nil {
			log.Print(err)
		}
	}
	jobs, err := findJobs()
	if err != nil {
		log.Fatal(err)
	}
	if os.Args[1] == "--list" {
		list(jobs)
		return
	}
	at := slices.IndexFunc(jobs, func(one job) bool { return one.name == os.Args[1] })
	if at < 0 {
		log.Fatalf("there is no job %s", os.Args[1])
	}
	if err := jobs[at].start(); err != nil {
		log.Fatal(err)
	}
}

// list prints what `npm run status` shows.
func list(jobs []job) {
	type status struct {
		Group     string    `json:"group"`
		IsRunning bool      `json:"isRunning"`
		Started   time.Time `json:"started,omitzero"`
		Ended     time.Time `json:"ended,omitzero"`
		ExitCode  int       `json:"exitCode"`
		Missed    time.Time `json:"missed,omitzero"`
		Next      time.Time `json:"next"`
		Failure   *failure  `json:"lastFailure,omitempty"`
		// Why Docker could not start it.
		Error string `json:"error,omitempty"`
	}
	all := []status{}
	for _, one := range jobs {
		now, last := time.Now(), one.last.State
		failed := one.lastFailure()
		if failed != nil {
			failed.Started = failed.Started.In(one.zone)
		}
		all = append(all, status{
			one.name, last.Running, last.StartedAt.In(one.zone), last.FinishedAt.In(one.zone), last.ExitCode,
			one.missed(now), one.next(now), failed, one.newest.State.Error,
		})
	}
	_ = json.NewEncoder(os.Stdout).Encode(all)
}
