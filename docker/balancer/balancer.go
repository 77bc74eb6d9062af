package main

import (
	"errors"
	"fmt"
	"log"
	"net/netip"
	"sync/atomic"
	"time"
)

const (
	// How often to retry if HAProxy failed to start. Its configuration may name a host that does not resolve yet.
	retryInterval = 10 * time.Second
	// How often to check for newly issued certificates.
	certificateInterval = 2 * time.Second
	// An error is logged when it has occurred this many times in a row.
	failuresToLog = 4
)

// A balancer runs HAProxy with the current configuration. HAProxy is not started until there is one: a release writes the
// first when the apps are healthy. Only the goroutine of run changes anything; others may read the atomic fields.
type balancer struct {
	tracker *tracker
	// Receives HAProxy's exit code.
	exited chan int
	turns  chan func()

	haproxy atomic.Pointer[haproxy]
	// Why HAProxy did not start; nil if it has, or has no configuration.
	startFailure atomic.Pointer[error]
	certificates atomic.Pointer[[]certificateReport]

	config   config
	issuance *issuance
	// Whether a reload has timed out, so that HAProxy may have either configuration.
	isInDoubt bool
	// When the balancer counts as ready even if servers are missing. Zero once it is ready.
	readyBy time.Time
	errors  errorLog
}

// startBalancer continues without HAProxy if the configuration is invalid. The container keeps running, so that it can be
// given a corrected one.
func startBalancer() *balancer {
	b := &balancer{tracker: newTracker(), exited: make(chan int, 1), turns: make(chan func())}
	var err error
	if isConfigured() {
		err = b.start()
	} else {
		err = markReady()
	}
	if err != nil {
		log.Print(err)
	}
	go b.run()
	return b
}

func (b *balancer) run() {
	retries, certificates := time.Tick(retryInterval), time.Tick(certificateInterval)
	for {
		if b.isStarted() {
			b.reconcile()
		}
		select {
		case <-b.tracker.changed:
		case <-time.After(b.tracker.interval(b.config)):
		case work := <-b.turns:
			work()
		case <-retries:
			if b.startFailure.Load() != nil && b.start() == nil {
				log.Print("HAProxy has started")
			}
		case <-certificates:
			if b.isStarted() {
				b.syncCertificates()
			}
		}
	}
}

// inTurn runs work in the goroutine of run.
func (b *balancer) inTurn(work func() error) error {
	result := make(chan error)
	b.turns <- func() { result <- work() }
	return <-result
}

func (b *balancer) isStarted() bool {
	return b.haproxy.Load() != nil
}

func (b *balancer) start() error {
	cfg, err := readConfig()
	var started *haproxy
	var servers map[server]target
	if err == nil {
		servers = b.tracker.firstServers(cfg)
		started, err = startHAProxy(cfg, servers)
	}
	if err != nil {
		err = fmt.Errorf("HAProxy is not started: %w", err)
		b.startFailure.Store(&err)
		return err
	}
	b.startFailure.Store(nil)
	b.haproxy.Store(started)
	go func() { b.exited <- started.Wait() }()
	b.config, b.readyBy = cfg, time.Now().Add(maxReadinessWait)
	b.tracker.reset(servers)
	err = awaitWorkerAfter("")
	b.issuance = startIssuance(cfg.Authority)
	b.syncCertificates()
	return err
}

func (b *balancer) reconcile() {
	b.errors.note(errors.Join(b.tracker.observe(b.config), b.tracker.sync(b.config)))
	if b.readyBy.IsZero() || time.Now().Before(b.readyBy) && !b.tracker.isComplete(b.config) {
		return
	}
	b.readyBy = time.Time{}
	if err := markReady(); err != nil {
		log.Print(err)
	}
}

// apply makes HAProxy use the files that a deployment has written. checked has the addresses at which instances have just
// passed their health checks, by host name.
func (b *balancer) apply(checked map[string]netip.Addr) error {
	b.tracker.resolver.assume(checked)
	if !b.isStarted() {
		return b.start()
	}
	if err := b.change(); err != nil {
		err = fmt.Errorf("HAProxy keeps its previous configuration: %w", err)
		log.Print(err)
		return err
	}
	return nil
}

// change switches to other instances at runtime, which closes no connection. For anything else HAProxy has to reload.
func (b *balancer) change() error {
	next, err := readConfig()
	if err != nil {
		return err
	}
	b.tracker.awaitInstances(next)
	if !b.isInDoubt && b.config.canSwitchTo(next) {
		err := b.tracker.sync(next)
		if err == nil {
			b.config = next
			log.Print("HAProxy has its new instances")
			return nil
		}
		log.Printf("HAProxy has to reload: %s", err)
	}
	servers := b.tracker.serversAfterReload(next)
	if err := prepareReload(next, servers); err != nil {
		return err
	}
	err = b.haproxy.Load().reload()
	if b.isInDoubt = err != nil; b.isInDoubt {
		return err
	}
	b.config = next
	b.tracker.reset(servers)
	b.issuance = b.issuance.withAuthority(next.Authority)
	log.Print("HAProxy has its new configuration")
	return nil
}

func (b *balancer) syncCertificates() {
	if time.Since(b.issuance.startedAt) >= backoffLimit {
		b.issuance = b.issuance.retryFailed()
	}
	reports := b.issuance.sync()
	b.certificates.Store(&reports)
}

func (b *balancer) retryOrders() error {
	if b.isStarted() {
		b.issuance = b.issuance.retryFailed()
	}
	return nil
}

func (b *balancer) stop(timeout time.Duration) {
	if started := b.haproxy.Load(); started != nil {
		started.stop(timeout)
	}
}

// An errorLog logs an error once, if it persists. Many are temporary, for example while the agent is starting.
type errorLog struct {
	last  string
	count int
}

func (l *errorLog) note(err error) {
	message := fmt.Sprint(err)
	if message != l.last {
		l.last, l.count = message, 0
	}
	l.count++
	if err != nil && l.count == failuresToLog {
		log.Print(message)
	}
}
