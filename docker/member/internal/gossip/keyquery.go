package gossip

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"errors"
	"net"
	"time"

	"serf-member/internal/msgpack"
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
)

const KeyQueryTimeout = 30 * time.Second

// A KeyQuery changes the keys of one agent.
type KeyQuery struct {
	// install-key, use-key or remove-key.
	Name string
	Key  string
}

func (q KeyQuery) Packet(lamportTime int, respondTo *net.UDPAddr, agentKey string) ([]byte, error) {
	key, keyErr := base64.StdEncoding.DecodeString(q.Key)
	gcm, cipherErr := cipherFor(agentKey)
	if err := errors.Join(keyErr, cipherErr); err != nil {
		return nil, err
	}
	// Some fields of Serf's messageQuery.
	message := msgpack.Append([]byte{userMessage, queryMessage}, map[string]any{
		"Name":    "_serf_" + q.Name,
		"Payload": msgpack.Append([]byte{keyRequestMessage}, struct{ Key []byte }{key}),
		"Flags":   noBroadcastFlag,
		"LTime":   lamportTime,
		"Addr":    []byte(respondTo.IP),
		"Port":    respondTo.Port,
		"Timeout": KeyQueryTimeout,
	})
	return gcm.Seal([]byte{encryptionVersion}, nil, message, nil), nil
}

// cipherFor returns a cipher that puts the nonce before the content, as memberlist does.
func cipherFor(key string) (cipher.AEAD, error) {
	secret, keyErr := base64.StdEncoding.DecodeString(key)
	block, cipherErr := aes.NewCipher(secret)
	if err := errors.Join(keyErr, cipherErr); err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
