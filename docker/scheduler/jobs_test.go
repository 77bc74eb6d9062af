package main

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"
)

// A fakeEngine answers the scheduler's requests, and records those that change something.
type fakeEngine struct {
	// The newest first, as Docker lists them.
	containers []container
	// The label with the stack of each image.
	imageStacks map[string]string
	// A request that fails, as "METHOD PATH".
	refused string
	changes chan string
}

func useEngine(t *testing.T, containers ...container) *fakeEngine {
	fake := &fakeEngine{containers: containers, changes: make(chan string, 100)}
	previous := engine.Transport
	engine.Transport = fake
	t.Cleanup(func() { engine.Transport = previous })
	t.Setenv("SERF_JOBS", "{}")
	return fake
}

func (f *fakeEngine) RoundTrip(request *http.Request) (*http.Response, error) {
	response, line := httptest.NewRecorder(), request.Method+" "+request.URL.Path
	parts := strings.Split(request.URL.Path, "/")
	index := slices.IndexFunc(f.containers, func(c container) bool { return c.Id == parts[2] })
	switch {
	case line == f.refused:
		http.Error(response, "refused", http.StatusConflict)
	case request.Method != "GET":
		f.changes <- line
	case parts[1] == "images":
		json.NewEncoder(response).Encode(container{Config: config{map[string]string{stackLabel: f.imageStacks[parts[2]]}}})
	case index >= 0:
		json.NewEncoder(response).Encode(f.containers[index])
	default:
		json.NewEncoder(response).Encode(f.containers)
	}
	return response.Result(), nil
}

// expectChanges waits for these requests, since the scheduler sends some in the background.
func (f *fakeEngine) expectChanges(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for len(got) < len(want) || len(f.changes) > 0 {
		select {
		case line := <-f.changes:
			got = append(got, line)
		case <-time.After(30 * time.Second):
			t.Fatalf("got only %q, want %q", got, want)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

var midday = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

// version returns a container of an hourly job, which last started that long before midday, or never.
func version(id string, ago time.Duration, isRunning bool) container {
	// With this name the last failure cannot be saved, so nothing is written on this machine.
	labels := map[string]string{stackLabel: "own", groupLabel: "missing/report", scheduleLabel: "UTC 0 * * * *"}
	c := container{Id: id, Image: id + "-image", Created: midday.Add(-24 * time.Hour), Config: config{labels}}
	if ago > 0 {
		c.State.StartedAt, c.State.Running = midday.Add(-ago), isRunning
	}
	return c
}

func onlyJob(t *testing.T) job {
	t.Helper()
	jobs, err := findJobs()
	if err != nil || len(jobs) != 1 {
		t.Fatal(jobs, err)
	}
	return jobs[0]
}

func TestARunningJobIsNeitherRemovedNorStartedTwice(t *testing.T) {
	fake := useEngine(t, version("new", 0, false), version("old", time.Hour, true))
	if err := onlyJob(t).tick(midday); err != nil {
		t.Error(err)
	}
	if err := onlyJob(t).start(); err == nil {
		t.Error("a start by hand is not refused")
	}
	fake.expectChanges(t)
}

func TestTheNewestVersionStartsAndTheLastRunKeepsItsLog(t *testing.T) {
	fake := useEngine(t, version("new", 0, false), version("old", time.Hour, false))
	_ = onlyJob(t).tick(midday.Add(-time.Minute))
	fake.expectChanges(t)
	_ = onlyJob(t).tick(midday)
	fake.expectChanges(t, "POST /containers/new/start")

	fake.refused = "POST /containers/new/start"
	if err := onlyJob(t).tick(midday); err == nil || !strings.Contains(err.Error(), "refused") {
		t.Errorf("a start that failed gives %v", err)
	}
}

func TestLeftoversAreRemovedWithOnlyTheStacksOwnImages(t *testing.T) {
	fake := useEngine(t, version("new", time.Hour, true), version("built", 2*time.Hour, false),
		version("pulled", 3*time.Hour, false), version("foreign", 0, false), version("stuck", 0, false))
	fake.imageStacks = map[string]string{"built-image": "own", "foreign-image": "other", "stuck-image": "own"}
	fake.refused = "DELETE /containers/stuck"
	if err := onlyJob(t).tick(midday); err == nil {
		t.Error("the failed removal is not reported")
	}
	fake.expectChanges(t, "DELETE /containers/built", "DELETE /images/built-image", "DELETE /containers/pulled", "DELETE /containers/foreign")
}

func TestARunIsStoppedOnlyAfterItsTimeout(t *testing.T) {
	running := version("old", time.Minute, true)
	running.Config.Labels[timeoutLabel] = "60"
	fake := useEngine(t, version("new", 0, false), running)
	if err := onlyJob(t).tick(midday); err != nil {
		t.Error(err)
	}
	if err := onlyJob(t).tick(midday.Add(time.Second)); err == nil {
		t.Error("the timeout is not reported")
	}
	fake.expectChanges(t, "POST /containers/old/stop")
}

// Without the running container, the job would seem free.
func TestNoJobIsFoundIfAContainerCannotBeInspected(t *testing.T) {
	fake := useEngine(t, version("new", 0, false), version("old", time.Hour, true))
	for _, fake.refused = range []string{"GET /containers/old/json", "GET /containers/json"} {
		if jobs, err := findJobs(); err == nil || len(jobs) > 0 {
			t.Errorf("%s: got %v and %v", fake.refused, jobs, err)
		}
	}
}

func TestOnlyContainersThatDockerFailedToRestartAreStarted(t *testing.T) {
	stranded := container{Id: "stranded"}
	stranded.State.Error = "endpoint with name a already exists in network b"
	fake := useEngine(t, container{Id: "stopped-by-a-user"}, stranded)
	t.Setenv("SERF_STRANDED", "{}")
	if err := startStranded(); err != nil {
		t.Error(err)
	}
	fake.expectChanges(t, "POST /containers/stranded/start")
}
