package main

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"net"
	"os"
	"time"
)

// Serf changes the keys of a running agent only by queries. Those that its RPC starts go to the whole cluster, even if the
// agent is alone at the time: they wait in a queue until it has joined. So this program sends its agent the gossip packet
// of a query itself, with the flag that keeps the receiver from passing it on.
//
// Sources: serf/messages.go and serf/internal_query.go in Serf; net.go and security.go in its memberlist library.
const (
	encryptionVersion = 1
	// Marks a packet that memberlist hands to Serf.
	userMessage       = 8
	queryMessage      = 4
	keyRequestMessage = 7
	noBroadcastFlag   = 2

	keyQueryTimeout = 30 * time.Second
)

// A keyQuery changes the keys of one agent.
type keyQuery struct {
	// install-key, use-key or remove-key.
	name string
	key  string
}

// changeKeys returns when this container's agent has changed its keys. It gossips at the address, and can decrypt with agentKey.
func changeKeys(q keyQuery, address, agentKey string) error {
	// The agent ignores a query whose Lamport time is too far behind its own.
	stats, err := local().stats()
	if err != nil {
		return err
	}
	connection, err := net.Dial("udp4", address)
	if err != nil {
		return err
	}
	defer connection.Close()
	packet, err := q.packet(stats.QueryClock, connection.LocalAddr().(*net.UDPAddr), agentKey)
	if err != nil {
		return err
	}
	// Serf records each change in this file, which is thus the proof of success.
	if err := os.Remove(keyringPath()); err != nil {
		return err
	}
	if _, err := connection.Write(packet); err != nil {
		return err
	}
	// No response comes if it would exceed the agent's query_response_size_limit.
	for deadline := time.Now().Add(keyQueryTimeout); time.Now().Before(deadline); {
		connection.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
		size, _ := connection.Read(make([]byte, 1))
		if _, err := readKeys(keyringPath()); err == nil {
			return nil
		}
		if size > 0 {
			return errors.New("it has refused " + q.name)
		}
	}
	return errors.New("it has not handled " + q.name)
}

// A serfQuery has some fields of Serf's messageQuery.
type serfQuery struct {
	Name               string
	Payload, Addr      []byte
	Flags, LTime, Port int
	Timeout            time.Duration
}

func (q keyQuery) packet(lamportTime int, respondTo *net.UDPAddr, agentKey string) ([]byte, error) {
	key, keyErr := base64.StdEncoding.DecodeString(q.key)
	gcm, cipherErr := cipherFor(agentKey)
	if err := errors.Join(keyErr, cipherErr); err != nil {
		return nil, err
	}
	message := pack([]byte{userMessage, queryMessage}, serfQuery{
		Name:    "_serf_" + q.name,
		Payload: pack([]byte{keyRequestMessage}, struct{ Key []byte }{key}),
		Flags:   noBroadcastFlag,
		LTime:   lamportTime,
		Addr:    respondTo.IP,
		Port:    respondTo.Port,
		Timeout: keyQueryTimeout,
	})
	nonce := make([]byte, gcm.NonceSize())
	rand.Read(nonce)
	return gcm.Seal(append([]byte{encryptionVersion}, nonce...), nonce, message, nil), nil
}

func cipherFor(key string) (cipher.AEAD, error) {
	secret, keyErr := base64.StdEncoding.DecodeString(key)
	block, cipherErr := aes.NewCipher(secret)
	if err := errors.Join(keyErr, cipherErr); err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}
