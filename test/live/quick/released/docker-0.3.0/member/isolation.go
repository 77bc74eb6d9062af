package main

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"os"
	"slices"
)

// An agent that returns beside a workload must stay out of the cluster until that workload has started. Not joining is not
// enough: other members still probe it, or reconnect to it, and Serf cannot be told to ignore them. So it starts with a
// key that nobody else has, and gets the cluster's keys when it may join. Serf cannot turn encryption off again, so in a
// cluster without it the agent is not isolated.

// isReturning reports whether other members may know this one: if its container has restarted, or a deployment has
// recreated it. A new member is spared the three queries that a change of keys sends through the cluster.
func isReturning(known []string) bool {
	_, err := os.Stat("/etc/serf/recreated")
	return len(known) > 0 || err == nil
}

// isolate gives the agent that is about to start a random key, and returns that key.
func isolate() (string, error) {
	secret := make([]byte, 32)
	rand.Read(secret)
	key := base64.StdEncoding.EncodeToString(secret)
	return key, writeKeys([]string{key})
}

// endIsolation replaces the running agent's key with the cluster's keys.
func endIsolation(ownKey string) error {
	keys, err := clusterKeys()
	if err != nil {
		return err
	}
	var requests []rpcRequest
	for _, key := range keys {
		requests = append(requests, rpcRequest{"install-key", object{"Key": key}})
	}
	requests = append(requests, rpcRequest{"use-key", object{"Key": keys[0]}}, rpcRequest{"remove-key", object{"Key": ownKey}})
	// Serf records each change in this file, which is thus the proof of success.
	if err := os.Remove(keyringPath()); err != nil {
		return err
	}
	if _, err := sendRequests(requests); err != nil {
		return err
	}
	if installed, err := readKeys(keyringPath()); err != nil || !slices.Equal(installed, keys) {
		return errors.New("the agent has not taken the cluster's keys")
	}
	return nil
}
