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
	"strconv"
	"strings"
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

// syncWith sends some fields of Serf's messagePushPull to an agent, and returns the state that it had before.
func syncWith(address string, fields object) (agentState, error) {
	keys, err := readKeys(keyringPath())
	if err != nil {
		return agentState{}, err
	}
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
func syncWithAll(addresses []string, fields object) map[string]agentState {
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

func syncRequest(fields object, keys []string) ([]byte, error) {
	state := pack([]byte{serfStateMessage}, fields)
	message := append(pack([]byte{syncMessage}, object{"UserStateLen": len(state)}), state...)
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
	wrapper, _ := (&unpacker{rest: rest}).value().(object)
	plain, _ := io.ReadAll(io.LimitReader(lzw.NewReader(strings.NewReader(field[string](wrapper, "Buf")), lzw.LSB, 8), maxStateSize))
	return plain
}

// parseState reads a header, the members, the type of Serf's part, and that part.
func parseState(message []byte) (agentState, error) {
	rest, isSync := bytes.CutPrefix(message, []byte{syncMessage})
	if !isSync {
		return agentState{}, errNoState
	}
	values, err := unpackAll(rest)
	if err != nil || len(values) < 3 {
		return agentState{}, errNoState
	}
	ofSerf, _ := values[len(values)-1].(object)
	state := agentState{field[int](ofSerf, "EventLTime"), map[string]string{}}
	for _, value := range values[1 : len(values)-2] {
		const aliveState = 0
		if node, _ := value.(object); node["State"] == aliveState {
			host := net.IP(field[string](node, "Addr")).String()
			state.alive[field[string](node, "Name")] = net.JoinHostPort(host, strconv.Itoa(field[int](node, "Port")))
		}
	}
	return state, nil
}
