package main

import (
	"errors"
	"fmt"
	"io/fs"
	"log"
	"time"
)

// balancing is HAProxy and its reconciler. Both are nil until there is a configuration: a release writes the first one
// when the apps are healthy, and then sends the reload signal.
type balancing struct {
	haproxy    *haproxy
	reconciler *reconciler
	// Whether HAProxy failed to start. Its configuration may name a host that does not resolve yet.
	hasFailed bool
}

// startBalancing continues without HAProxy if the configuration is invalid. The container keeps running, so that it can
// be told to load a corrected one.
func startBalancing(children *processes) *balancing {
	balancing := &balancing{}
	err := balancing.start(children)
	if errors.Is(err, fs.ErrNotExist) {
		err = markReady()
	}
	if err != nil {
		reportReload(fmt.Errorf("HAProxy is not started: %w", err))
	}
	return balancing
}

func (b *balancing) start(children *processes) error {
	cfg, err := readConfig()
	if err != nil {
		return err
	}
	reconciler := newReconciler(cfg)
	haproxy, err := startHAProxy(children, cfg, reconciler.initialServers(), reconciler.instances.locator)
	b.hasFailed = err != nil
	if err != nil {
		return err
	}
	reconciler.haproxy = haproxy
	b.haproxy, b.reconciler = haproxy, reconciler
	go b.reconciler.run()
	return nil
}

// retry starts HAProxy if the previous attempt failed.
func (b *balancing) retry(children *processes) {
	if b.hasFailed && b.start(children) == nil {
		log.Print("HAProxy has started")
	}
}

func (b *balancing) reload(children *processes) {
	if b.reconciler != nil {
		notify(b.reconciler.reloads)
		return
	}
	if err := b.start(children); err != nil {
		reportReload(fmt.Errorf("HAProxy is not started: %w", err))
		return
	}
	go func() { reportReload(awaitWorkerAfter("")) }()
}

func (b *balancing) switchInstances() {
	if b.reconciler == nil {
		reportSwitch(errors.New("HAProxy is not started"))
		return
	}
	notify(b.reconciler.switches)
}

func (b *balancing) stop(timeout time.Duration) {
	if b.haproxy != nil {
		b.haproxy.stop(timeout)
	}
}

// exited receives HAProxy's exit code. It blocks until HAProxy has been started.
func (b *balancing) exited() <-chan int {
	if b.haproxy == nil {
		return nil
	}
	return b.haproxy.exited
}
