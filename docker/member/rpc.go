package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"time"
)

// This program speaks Serf's RPC itself. Serf's command line would have the token in its environment, and keys in its
// arguments. The protocol: https://github.com/hashicorp/serf/blob/v0.11.0/docs/agent/rpc.html.markdown

// The agent runs one join at a time, and waits 10 s for each address that does not answer.
const rpcTimeout = 2 * time.Minute

type rpcRequest struct {
	command string
	// Nil for a command that takes none.
	body object
}

func (r rpcRequest) pack(packed []byte, sequence int) []byte {
	packed = pack(packed, object{"Command": r.command, "Seq": sequence})
	if r.body != nil {
		packed = pack(packed, r.body)
	}
	return packed
}

// A caller is call, or that of a session.
type caller func(command string, body object) (object, error)

// call runs one command, and returns the body of its response, if the command has one.
func call(command string, body object) (object, error) {
	responses, err := sendRequest(rpcRequest{command, body})
	var result object
	if err == nil {
		result, err = resultOf(responses)
	}
	if err != nil {
		return nil, fmt.Errorf("serf %s: %w", command, err)
	}
	return result, nil
}

var errIncomplete = errors.New("the agent's response is incomplete")

// resultOf reads the responses to the handshake, the authentication and one command: three headers, and perhaps a body.
func resultOf(responses []byte) (object, error) {
	const headers = 3
	values, err := unpackAll(responses)
	if err != nil {
		return nil, err
	}
	for _, value := range values[:min(headers, len(values))] {
		header, _ := value.(object)
		if message := field[string](header, "Error"); message != "" {
			return nil, errors.New(strings.TrimSpace(message))
		}
	}
	if len(values) < headers {
		return nil, errIncomplete
	}
	if len(values) == headers {
		return nil, nil
	}
	body, _ := values[headers].(object)
	return body, nil
}

// sendRequest returns all responses when the agent has handled the request.
func sendRequest(request rpcRequest) ([]byte, error) {
	connection, err := startRequest(request)
	if err != nil {
		return nil, err
	}
	defer connection.Close()
	connection.SetDeadline(time.Now().Add(rpcTimeout))
	// The agent closes the connection after the last request.
	connection.CloseWrite()
	return io.ReadAll(connection)
}

// startRequest returns the connection on which the agent answers the request.
func startRequest(request rpcRequest) (*net.TCPConn, error) {
	token, err := readToken()
	if err != nil {
		return nil, err
	}
	opening := []rpcRequest{{"handshake", object{"Version": 1}}, {"auth", object{"AuthKey": token}}}
	var packed []byte
	for sequence, request := range append(opening, request) {
		packed = request.pack(packed, sequence)
	}
	connection, err := net.Dial("tcp", rpcAddress())
	if err != nil {
		return nil, err
	}
	if _, err := connection.Write(packed); err != nil {
		connection.Close()
		return nil, err
	}
	return connection.(*net.TCPConn), nil
}

// A session keeps its connection, because the agent logs each new one. It is for polling.
type session struct{ connection *net.TCPConn }

// call is for commands whose response has a body. After an error, the next call connects again.
func (s *session) call(command string, body object) (result object, err error) {
	// A header and the body, at first after the headers for the handshake and the authentication.
	count := 2
	if s.connection == nil {
		if s.connection, err = startRequest(rpcRequest{command, body}); err != nil {
			return nil, err
		}
		count += 2
	} else {
		s.connection.Write(rpcRequest{command, body}.pack(nil, 0))
	}
	s.connection.SetDeadline(time.Now().Add(rpcTimeout))
	for responses := make([]byte, 0, 2048); err == nil; responses = slices.Grow(responses, len(responses)) {
		var size int
		size, err = s.connection.Read(responses[len(responses):cap(responses)])
		responses = responses[:len(responses)+size]
		if values, partErr := unpackAll(responses); partErr == nil && len(values) == count {
			result, _ = values[count-1].(object)
			return result, nil
		}
	}
	s.connection.Close()
	s.connection = nil
	return nil, err
}

func readToken() (string, error) {
	token, err := os.ReadFile(tokenPath)
	return strings.TrimSpace(string(token)), err
}
