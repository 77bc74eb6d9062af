package main

import (
	"errors"
	"io"
	"net"
	"strings"
	"testing"
)

func listenInTemporaryFolder(t *testing.T) net.Listener {
	folder, socket := runFolder, controlSocket
	t.Cleanup(func() { runFolder, controlSocket = folder, socket })
	runFolder = t.TempDir()
	controlSocket = runFolder + "/s"
	listener, err := listenForRequests()
	if err != nil {
		t.Fatal(err)
	}
	return listener
}

func TestTheClientGetsTheResultOrTheError(t *testing.T) {
	// The listener stays open, since serveRequests never returns.
	go serveRequests(listenInTemporaryFolder(t), func(r request) (any, error) {
		if r.Command == "apply" {
			return "ignored", errors.New("HAProxy refuses it")
		}
		return r.Command, nil
	})
	if result, err := sendRequest(`{"command": "apply"}`); err == nil || err.Error() != "HAProxy refuses it" {
		t.Errorf("got %s and %v", result, err)
	}
	if _, err := listenForRequests(); err == nil {
		t.Error("a second balancer takes over the socket")
	}
	if result, err := sendRequest(`{"command": "status"}`); err != nil || string(result) != `"status"` {
		t.Errorf("got %s and %v", result, err)
	}
}

func TestABalancerThatExitsDuringARequestHasNotSucceeded(t *testing.T) {
	listener := listenInTemporaryFolder(t)
	defer listener.Close()
	const text = `{"command": "apply"}`
	go func() {
		if connection, err := listener.Accept(); err == nil {
			_, _ = io.ReadFull(connection, make([]byte, len(text)+1))
			connection.Close()
		}
	}()
	if result, err := sendRequest(text); err == nil || !strings.Contains(err.Error(), "did not respond") {
		t.Errorf("got %s and %v", result, err)
	}
}
