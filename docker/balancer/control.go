package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net"
	"net/netip"
	"os"
	"time"
)

var controlSocket = runFolder + "/control.sock"

// How long balancerctl waits for a container that is just starting.
const connectTimeout = 2 * time.Second

// A request is a command with its arguments. lib/apps/balancer/control.ts describes each, and has the types of the
// results.
type request struct {
	Command string `json:"command"`
	// For apply.
	Checked map[string]netip.Addr `json:"checked"`
	// For check.
	Config string `json:"config"`
	// For await and drain.
	Backend   string       `json:"backend"`
	Addresses []netip.Addr `json:"addresses"`
	Timeout   float64      `json:"timeout"`
}

type response[Result any] struct {
	Result Result `json:"result"`
	Error  string `json:"error"`
}

// handle runs a request. Only the commands that change the balancer wait for their turn.
func (b *balancer) handle(r request) (any, error) {
	switch r.Command {
	case "status":
		return b.status(), nil
	case "connections":
		return readUpstreams()
	case "check":
		return checkConfig(r.Config)
	case "apply":
		return nil, b.inTurn(func() error { return b.apply(r.Checked) })
	case "retryOrders":
		return nil, b.inTurn(b.retryOrders)
	default:
		return handleWait(r)
	}
}

// listenForRequests fails if the container already has a balancer, whose sockets a second one would take over.
func listenForRequests() (net.Listener, error) {
	if connection, err := net.Dial("unix", controlSocket); err == nil {
		connection.Close()
		return nil, errors.New(`the balancer is already running; try: balancerctl '{"command": "status"}'`)
	}
	if err := os.MkdirAll(runFolder, 0o700); err != nil {
		return nil, err
	}
	// A crash leaves the file behind.
	_ = os.Remove(controlSocket)
	return net.Listen("unix", controlSocket)
}

// serveRequests answers one request on each connection.
func serveRequests(listener net.Listener, handle func(request) (any, error)) {
	for {
		connection, err := listener.Accept()
		if err != nil {
			log.Printf("cannot accept a request: %s", err)
			time.Sleep(time.Second)
			continue
		}
		go func() {
			defer connection.Close()
			// The client may have gone.
			_ = json.NewEncoder(connection).Encode(answer(json.NewDecoder(connection), handle))
		}()
	}
}

func answer(decoder *json.Decoder, handle func(request) (any, error)) response[any] {
	var r request
	if err := decoder.Decode(&r); err != nil {
		return response[any]{Error: "the request is invalid: " + err.Error()}
	}
	result, err := handle(r)
	if err != nil {
		return response[any]{Error: err.Error()}
	}
	return response[any]{Result: result}
}

// sendRequest is the client. A request that has been sent is completed even if the client is killed.
func sendRequest(text string) (json.RawMessage, error) {
	if !json.Valid([]byte(text)) {
		return nil, fmt.Errorf(`the request must be JSON, such as {"command": "status"}, but is %q`, text)
	}
	connection, err := net.Dial("unix", controlSocket)
	for deadline := time.Now().Add(connectTimeout); err != nil && time.Now().Before(deadline); {
		time.Sleep(20 * time.Millisecond)
		connection, err = net.Dial("unix", controlSocket)
	}
	if err != nil {
		return nil, err
	}
	defer connection.Close()
	if _, err := fmt.Fprintln(connection, text); err != nil {
		return nil, err
	}
	var answered response[json.RawMessage]
	if err := json.NewDecoder(connection).Decode(&answered); err != nil {
		return nil, fmt.Errorf("the balancer did not respond: %w", err)
	}
	if answered.Error != "" {
		return nil, errors.New(answered.Error)
	}
	return answered.Result, nil
}
