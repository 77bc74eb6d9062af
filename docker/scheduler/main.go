// The scheduler starts the containers of a stack's jobs on schedule, and restarts stranded containers. It reads its
// state from the Docker engine, so a restart loses nothing.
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

// How often the containers are checked. It must divide a minute evenly.
const interval = 10 * time.Second

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: run JOB, run --list or run --clock")
	}
	for os.Args[1] == "--clock" {
		time.Sleep(time.Until(time.Now().Truncate(interval).Add(interval)))
		jobs, err := findJobs()
		if errors.Is(err, syscall.ECONNREFUSED) {
			// After a live restore, the Docker engine has a new socket, which this container gets only by restarting.
			log.Fatal(err)
		}
		for _, current := range jobs {
			err = errors.Join(err, current.tick(time.Now()))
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
	index := slices.IndexFunc(jobs, func(current job) bool { return current.name == os.Args[1] })
	if index < 0 {
		log.Fatalf("there is no job %s", os.Args[1])
	}
	if err := jobs[index].start(); err != nil {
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
		// Why Docker could not start the container.
		Error string `json:"error,omitempty"`
	}
	statuses := []status{}
	for _, current := range jobs {
		now, last := time.Now(), current.last.State
		failed := current.lastFailure()
		if failed != nil {
			failed.Started = failed.Started.In(current.zone)
		}
		statuses = append(statuses, status{
			current.name, last.Running, last.StartedAt.In(current.zone), last.FinishedAt.In(current.zone), last.ExitCode,
			current.missed(now), current.next(now), failed, current.newest.State.Error,
		})
	}
	_ = json.NewEncoder(os.Stdout).Encode(statuses)
}
