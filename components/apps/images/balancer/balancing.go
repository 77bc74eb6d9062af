package main

import (
	"errors"
	"fmt"
	"io/fs"
	"log"
	"time"
)

// HAProxy with its follower. Both are nil until there is a configuration: a deployment writes the first one when the apps
// answer, and then sends the signal to reload.
type balancing struct {
	haproxy  *haproxy
	follower *follower
	// Whether HAProxy did not start. Its configuration may name a host that the DNS does not know for the moment.
	hasFailed bool
}

// startBalancing goes on without HAProxy if its configuration is not valid. The container then stays, and can be told to
// read another one.
func startBalancing(all *processes) *balancing {
	balancing := &balancing{}
	err := balancing.start(all)
	if errors.Is(err, fs.ErrNotExist) {
		err = openDoor()
	}
	if err != nil {
		tellReload(fmt.Errorf("HAProxy is not started: %w", err))
	}
	return balancing
}

func (b *balancing) start(all *processes) error {
	read, err := readConfig()
	if err != nil {
		return err
	}
	follower := newFollower(read)
	haproxy, err := startHAProxy(all, read, follower.first(), follower.instances.locator)
	b.hasFailed = err != nil
	if err != nil {
		return err
	}
	follower.haproxy = haproxy
	b.haproxy, b.follower = haproxy, follower
	go b.follower.run()
	return nil
}

// retry starts HAProxy if it did not start before.
func (b *balancing) retry(all *processes) {
	if b.hasFailed && b.start(all) == nil {
		log.Print("HAProxy has started")
	}
}

func (b *balancing) reload(all *processes) {
	if b.follower != nil {
		notify(b.follower.reloads)
		return
	}
	if err := b.start(all); err != nil {
		tellReload(fmt.Errorf("HAProxy is not started: %w", err))
		return
	}
	go func() { tellReload(awaitWorkerAfter("")) }()
}

func (b *balancing) switchInstances() {
	if b.follower == nil {
		tellSwitch(errors.New("HAProxy is not started"))
		return
	}
	notify(b.follower.switches)
}

func (b *balancing) stop(limit time.Duration) {
	if b.haproxy != nil {
		b.haproxy.stop(limit)
	}
}

// ended receives HAProxy's exit code; nothing as long as it has not been started.
func (b *balancing) ended() <-chan int {
	if b.haproxy == nil {
		return nil
	}
	return b.haproxy.ended
}
