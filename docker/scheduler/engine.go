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

// The client has no timeout, because a container may take long to stop.
var engine = http.Client{Transport: &http.Transport{
	DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", "/var/run/docker.sock")
	},
}}

// callDocker sends a request to the Docker engine, and decodes the response into result unless that is nil.
func callDocker(method, path string, result any) error {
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
	if result == nil {
		return nil
	}
	return json.NewDecoder(response.Body).Decode(result)
}

// A container as `docker inspect` describes it.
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

// containers returns the containers that match the filters in an environment variable, or none if it is not set.
func containers(variable string) ([]container, error) {
	filters := os.Getenv(variable)
	if filters == "" {
		return nil, nil
	}
	var listed []struct{ Id string }
	err := callDocker("GET", "/containers/json?all=1&filters="+url.QueryEscape(filters), &listed)
	found := make([]container, len(listed))
	for index, summary := range listed {
		if err = callDocker("GET", "/containers/"+summary.Id+"/json", &found[index]); err != nil {
			return nil, err
		}
	}
	return found, err
}

// remove removes a container, and also its image if the stack built it and no other container uses it.
func (c container) remove() error {
	if err := callDocker("DELETE", "/containers/"+c.Id+"?v=1", nil); err != nil {
		return err
	}
	var image struct{ Config config }
	err := callDocker("GET", "/images/"+c.Image+"/json", &image)
	if err == nil && image.Config.Labels[stackLabel] == c.Config.Labels[stackLabel] {
		_ = callDocker("DELETE", "/images/"+c.Image, nil)
	}
	return err
}
