package main

import (
	"errors"
	"io/fs"
	"log"
	"os"
	"sync/atomic"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/disk"
)

// The readiness marker, for port proxies in front of several balancers. HAProxy has a Unix socket for each host port in
// socketFolder. The port proxies connect through a link to that folder, which exists only while this balancer is ready.
// They therefore use the other balancer from before this one stops until it has found its servers again.
const (
	socketFolder = "sockets"
	markerName   = "ports"
	// How long an unhealthy server delays readiness. The other balancer may be down too.
	maxReadinessWait = 5 * time.Second
)

// prepareReadiness removes a marker that a crash left behind, and creates the folder for HAProxy's sockets.
func prepareReadiness() error {
	return errors.Join(disk.Remove(container.DataPath(markerName)), os.MkdirAll(container.DataPath(socketFolder), 0o711))
}

var isStopping atomic.Bool

// markReady creates the marker, unless it exists or the balancer is stopping.
func markReady() error {
	if isStopping.Load() {
		return nil
	}
	if err := os.Symlink(socketFolder, container.DataPath(markerName)); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

// markStopping removes the marker permanently.
func markStopping() {
	isStopping.Store(true)
	if err := disk.Remove(container.DataPath(markerName)); err != nil {
		log.Printf("cannot withdraw the readiness marker: %s", err)
	}
}

func isReady() bool { return disk.Exists(container.DataPath(markerName)) }
