package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"time"
)

// Without a deadline: a container may take long to stop.
var engine = http.Client{Transport: &http.Transport{
	DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", "/var/run/docker.sock")
	},
}}

// ask sends a request to the engine, and reads its answer unless that is nil.
func ask(method, path string, answer any) error {
	request, err := http.NewRequest(method, "http://engine"+path, nil)
	if err != nil {
		return err
	}
	response, err := engine.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode >= 400 {
		reason, _ := io.ReadAll(response.Body)
		return errors.New(string(reason))
	}
	if answer == nil {
		return nil
	}
	return json.NewDecoder(response.Body).Decode(answer)
}

// A container as the engine describes it.
type container struct {
	Id, Name, Image string
	Created         time.Time
	State           struct {
		Running               bool
		Error                 string
		ExitCode              int
		StartedAt, FinishedAt time.Time
	}
	Config config
}

type config struct{ Labels map[string]string }

// containers returns those of the stack's state that a variable describes; none if it is not set.
func containers(variable string) ([]container, error) {
	filters := os.Getenv(variable)
	if filters == "" {
		return nil, nil
	}
	var listed []struct{ Id string }
	err := ask("GET", "/containers/json?all=1&filters="+url.QueryEscape(filters), &listed)
	found := make([]container, len(listed))
	for index, one := range listed {
		if err = ask("GET", "/containers/"+one.Id+"/json", &found[index]); err != nil {
			return nil, err
		}
	}
	return found, err
}

// remove removes a container, and its image if the stack has built that and no other container uses it.
func (c container) remove() error {
	if err := ask("DELETE", "/containers/"+c.Id+"?v=1", nil); err != nil {
		return err
	}
	var image struct{ Config config }
	err := ask("GET", "/images/"+c.Image+"/json", &image)
	if err == nil && image.Config.Labels[stackLabel] == c.Config.Labels[stackLabel] {
		_ = ask("DELETE", "/images/"+c.Image, nil)
	}
	return err
}
