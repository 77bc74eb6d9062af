package keyring

import (
	"crypto/rand"
	"encoding/base64"

	"serf-member/internal/gossip"
)

// An agent beside a workload must stay out of the cluster until that workload has started. Not joining is not enough: other
// members may still probe it or its predecessor, or reconnect to it, and Serf cannot be told to ignore them. So it starts
// with a key that nobody else has, and gets the cluster's keys when it may join. Serf cannot turn encryption off again, so
// in a cluster without it the agent is not isolated.

// Isolate gives the agent that is about to start a random key, and returns that key.
func Isolate() (string, error) {
	secret := make([]byte, 32)
	rand.Read(secret)
	key := base64.StdEncoding.EncodeToString(secret)
	return key, writeKeys([]string{key})
}

// EndIsolation replaces the key of the agent at this gossip address with the cluster's keys. No other member is told: the
// cluster may have rotated its key while this one was down.
func EndIsolation(ownKey, address string) error {
	keys, err := clusterKeys()
	if err != nil {
		return err
	}
	var queries []gossip.KeyQuery
	for _, key := range keys {
		queries = append(queries, gossip.KeyQuery{Name: "install-key", Key: key})
	}
	queries = append(queries, gossip.KeyQuery{Name: "use-key", Key: keys[0]}, gossip.KeyQuery{Name: "remove-key", Key: ownKey})
	for _, query := range queries {
		if err := changeKeys(query, address, ownKey); err != nil {
			return err
		}
	}
	return nil
}
