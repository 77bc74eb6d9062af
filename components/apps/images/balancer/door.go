package main

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"sync/atomic"
	"time"
)

// Where one of several balancers takes the connections of the host's ports: HAProxy has a socket for each in one folder, and
// the containers that hold the ports look for it in another. That one is a link to the first, and there only while this
// balancer is ready. So they go on with the others before it ends, and until it knows its servers again.
const (
	socketFolder = "sockets"
	doorName     = "ports"
	// How long a server that does not answer keeps the door closed. The others may be away as well.
	longestClosed = 5 * time.Second
)

// inOwnFolder returns a path in the folder that this member has on the volume of all of them.
func inOwnFolder(name string) string {
	return os.Getenv("SERF_DATA") + "/" + name
}

// prepareDoor removes what a crash has left, and makes the folder for HAProxy.
func prepareDoor() error {
	_ = os.Remove(inOwnFolder(doorName))
	return os.MkdirAll(inOwnFolder(socketFolder), 0o711)
}

var isEnding atomic.Bool

// openDoor does nothing if it is open already.
func openDoor() error {
	if isEnding.Load() {
		return nil
	}
	err := os.Symlink(socketFolder, inOwnFolder(doorName))
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	return err
}

// closeDoor is for good: this balancer ends.
func closeDoor() {
	isEnding.Store(true)
	_ = os.Remove(inOwnFolder(doorName))
}

// hasAllServers returns whether the current worker could send requests to each of its servers.
func hasAllServers() bool {
	rows, err := current.table("show servers state", ' ')
	return err == nil && !slices.ContainsFunc(rows, func(row map[string]string) bool {
		return isInMaintenance(row) || row["srv_addr"] == nowhere.String() || row["srv_op_state"] == stopped
	})
}
