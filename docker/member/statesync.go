package main

// Serf's RPC can neither ask an agent of another cluster for its clock without joining it, nor set a clock. A state sync
// does both, and one that names no member joins nothing. So this program starts such a sync itself.
//
// Sources: MergeRemoteState in Serf's serf/delegate.go; net.go and util.go in its memberlist library.

import (
	"bufio"
	"bytes"
	"compress/lzw"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"sync"
	"time"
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

// An agentState is what an agent tells in a state sync.
type agentState struct {
	// The Lamport time that its next event gets.
	eventClock int
	// The addresses of its live members, by name.
	alive map[string]string
}

type syncHeader struct{ Nodes, UserStateLen int }

// A serfState has some fields of Serf's messagePushPull. The zero value changes nothing in the agent that gets it.
type serfState struct {
	EventLTime   int
	LeftMembers  []string
	StatusLTimes map[string]int
}

// leaveOf returns the state of an agent that has seen the member leave.
func leaveOf(name string, lamportTime int) serfState {
	return serfState{LeftMembers: []string{name}, StatusLTimes: map[string]int{name: lamportTime}}
}

// syncWith is syncState with the keys of this container's agent.
func syncWith(address string, fields serfState) (agentState, error) {
	keys, err := readKeys(keyringPath())
	if err != nil {
		return agentState{}, err
	}
	return syncState(address, fields, keys)
}

// syncState sends the fields to an agent, and returns the state that it had before.
func syncState(address string, fields serfState, keys []string) (agentState, error) {
	request, err := syncRequest(fields, keys)
	if err != nil {
		return agentState{}, err
	}
	connection, err := net.DialTimeout("tcp4", address, dialTimeout)
	if err != nil {
		return agentState{}, err
	}
	defer connection.Close()
	connection.SetDeadline(time.Now().Add(dialTimeout))
	connection.Write(request)
	reader := bufio.NewReader(io.LimitReader(connection, maxStateSize))
	if _, err := reader.Peek(1); err != nil {
		return agentState{}, err
	}
	oneStateAtATime.Lock()
	defer oneStateAtATime.Unlock()
	connection.SetDeadline(time.Now().Add(dialTimeout))
	// The agent closes the connection when it has applied the request.
	response, err := io.ReadAll(reader)
	if err != nil {
		return agentState{}, err
	}
	return parseState(decompress(decrypt(response, keys)))
}

// syncWithAll returns the states of the agents that answer, by address.
func syncWithAll(addresses []string, fields serfState) map[string]agentState {
	states := map[string]agentState{}
	var syncs sync.WaitGroup
	var mutex sync.Mutex
	for _, address := range addresses {
		goIn(&syncs, func() {
			if state, err := syncWith(address, fields); err == nil {
				mutex.Lock()
				defer mutex.Unlock()
				states[address] = state
			}
		})
	}
	syncs.Wait()
	return states
}

func syncRequest(fields serfState, keys []string) ([]byte, error) {
	state := pack([]byte{serfStateMessage}, fields)
	message := append(pack([]byte{syncMessage}, syncHeader{UserStateLen: len(state)}), state...)
	if len(keys) == 0 {
		return message, nil
	}
	gcm, err := cipherFor(keys[0])
	if err != nil {
		return nil, err
	}
	nonce := make([]byte, gcm.NonceSize())
	rand.Read(nonce)
	header := binary.BigEndian.AppendUint32([]byte{encryptedMessage}, uint32(1+len(nonce)+len(message)+gcm.Overhead()))
	return bytes.Join([][]byte{header, {encryptionVersion}, nonce, gcm.Seal(nil, nonce, message, header)}, nil), nil
}

// decrypt returns nothing if no key fits.
func decrypt(message []byte, keys []string) []byte {
	// The type and the length, then the version and the nonce.
	const headerEnd, nonceEnd = 5, 18
	if len(keys) == 0 {
		return message
	}
	for _, key := range keys {
		if gcm, err := cipherFor(key); err == nil && len(message) > nonceEnd {
			if plain, err := gcm.Open(nil, message[headerEnd+1:nonceEnd], message[nonceEnd:], message[:headerEnd]); err == nil {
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
	if newDecoder(bytes.NewReader(rest)).Decode(&wrapper) != nil {
		return nil
	}
	plain, _ := io.ReadAll(io.LimitReader(lzw.NewReader(bytes.NewReader(wrapper.Buf), lzw.LSB, 8), maxStateSize))
	return plain
}

// parseState reads a header, the members, the type of Serf's part, and that part.
func parseState(message []byte) (agentState, error) {
	rest, isSync := bytes.CutPrefix(message, []byte{syncMessage})
	values := newDecoder(bytes.NewReader(rest))
	var header syncHeader
	if !isSync || values.Decode(&header) != nil {
		return agentState{}, errNoState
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
			return agentState{}, errNoState
		}
		if node.State == aliveState {
			alive[node.Name] = (&net.TCPAddr{IP: node.Addr, Port: node.Port}).String()
		}
	}
	var messageType int
	var ofSerf serfState
	if values.Decode(&messageType) != nil || messageType != serfStateMessage || values.Decode(&ofSerf) != nil {
		return agentState{}, errNoState
	}
	return agentState{ofSerf.EventLTime, alive}, nil
}
