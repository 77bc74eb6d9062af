// Package gossip speaks Serf's private wire format, for what its RPC cannot do.
package gossip

// Serf's RPC can neither ask an agent of another cluster for its clock without joining it, nor set a clock. A state sync
// does both, and one that names no member joins nothing. So this program starts such a sync itself.
//
// Sources: MergeRemoteState in Serf's serf/delegate.go; net.go and util.go in its memberlist library.

import (
	"bufio"
	"bytes"
	"compress/lzw"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"serf-member/internal/msgpack"
)

const (
	// The types of memberlist's messages.
	syncMessage, compressedMessage, encryptedMessage = 6, 9, 10
	// The type of Serf's part of a sync.
	serfStateMessage = 2
	// A full buffer of the largest events has 5 MB.
	maxStateSize = 8 << 20
)

var errNoState = errors.New("it has not sent its state")

// The states of many agents might not fit into the container's memory together.
var oneStateAtATime sync.Mutex

// An AgentState is what an agent tells in a state sync.
type AgentState struct {
	// The Lamport time that its next event gets.
	EventClock int
	// The addresses of its live members, by name.
	Alive map[string]string
}

type syncHeader struct{ Nodes, UserStateLen int }

// A SerfState has some fields of Serf's messagePushPull. The zero value changes nothing in the agent that gets it.
type SerfState struct {
	EventLTime   int
	LeftMembers  []string
	StatusLTimes map[string]int
}

// LeaveOf returns the state of an agent that has seen the member leave.
func LeaveOf(name string, lamportTime int) SerfState {
	return SerfState{LeftMembers: []string{name}, StatusLTimes: map[string]int{name: lamportTime}}
}

// Sync sends the fields to an agent, and returns the state that it had before.
func Sync(address string, fields SerfState, keys []string) (AgentState, error) {
	request, err := syncRequest(fields, keys)
	if err != nil {
		return AgentState{}, err
	}
	connection, err := net.DialTimeout("tcp4", address, dialTimeout)
	if err != nil {
		return AgentState{}, err
	}
	defer connection.Close()
	connection.SetDeadline(time.Now().Add(dialTimeout))
	connection.Write(request)
	reader := bufio.NewReader(io.LimitReader(connection, maxStateSize))
	if _, err := reader.Peek(1); err != nil {
		return AgentState{}, err
	}
	oneStateAtATime.Lock()
	defer oneStateAtATime.Unlock()
	connection.SetDeadline(time.Now().Add(dialTimeout))
	// The agent closes the connection when it has applied the request.
	response, err := io.ReadAll(reader)
	if err != nil {
		return AgentState{}, err
	}
	return parseState(decompress(decrypt(response, keys)))
}

func syncRequest(fields SerfState, keys []string) ([]byte, error) {
	state := msgpack.Append([]byte{serfStateMessage}, fields)
	message := append(msgpack.Append([]byte{syncMessage}, syncHeader{UserStateLen: len(state)}), state...)
	if len(keys) == 0 {
		return message, nil
	}
	gcm, err := cipherFor(keys[0])
	if err != nil {
		return nil, err
	}
	header := binary.BigEndian.AppendUint32([]byte{encryptedMessage}, uint32(1+len(message)+gcm.Overhead()))
	return bytes.Join([][]byte{header, {encryptionVersion}, gcm.Seal(nil, nil, message, header)}, nil), nil
}

// decrypt returns nothing if no key fits.
func decrypt(message []byte, keys []string) []byte {
	// The type and the length, which the version follows.
	const headerEnd = 5
	if len(keys) == 0 {
		return message
	}
	for _, key := range keys {
		if gcm, err := cipherFor(key); err == nil && len(message) > headerEnd {
			if plain, err := gcm.Open(nil, nil, message[headerEnd+1:], message[:headerEnd]); err == nil {
				return plain
			}
		}
	}
	return nil
}

func decompress(message []byte) []byte {
	rest, isCompressed := bytes.CutPrefix(message, []byte{compressedMessage})
	if !isCompressed {
		return message
	}
	var wrapper struct{ Buf []byte }
	if msgpack.NewDecoder(bytes.NewReader(rest)).Decode(&wrapper) != nil {
		return nil
	}
	plain, _ := io.ReadAll(io.LimitReader(lzw.NewReader(bytes.NewReader(wrapper.Buf), lzw.LSB, 8), maxStateSize))
	return plain
}

// parseState reads a header, the members, the type of Serf's part, and that part.
func parseState(message []byte) (AgentState, error) {
	rest, isSync := bytes.CutPrefix(message, []byte{syncMessage})
	values := msgpack.NewDecoder(bytes.NewReader(rest))
	var header syncHeader
	if !isSync || values.Decode(&header) != nil {
		return AgentState{}, errNoState
	}
	alive := map[string]string{}
	for range header.Nodes {
		const aliveState = 0
		var node struct {
			Name        string
			Addr        []byte
			Port, State int
		}
		if values.Decode(&node) != nil {
			return AgentState{}, errNoState
		}
		if node.State == aliveState {
			alive[node.Name] = (&net.TCPAddr{IP: node.Addr, Port: node.Port}).String()
		}
	}
	var messageType int
	var ofSerf SerfState
	if values.Decode(&messageType) != nil || messageType != serfStateMessage || values.Decode(&ofSerf) != nil {
		return AgentState{}, errNoState
	}
	return AgentState{ofSerf.EventLTime, alive}, nil
}
