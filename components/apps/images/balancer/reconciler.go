package main

import (
	"errors"
	"fmt"
	"log"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/hashicorp/serf/client"
)

const (
	// How often HAProxy's servers are reconciled. Events only speed this up: they can be lost, and DNS changes cause
	// none.
	minInterval = 500 * time.Millisecond
	// With many names, the interval grows, so that Docker's DNS gets at most 200 queries per second.
	intervalPerName = 5 * time.Millisecond
	// How long HAProxy's start waits for DNS lookups, so that it has servers from the beginning.
	initialLookupTimeout = 500 * time.Millisecond
	// How often to check for newly issued certificates.
	certificateInterval = 2 * time.Second
	// An error is logged when it has occurred this many times in a row.
	failuresToLog = 4
)

// A reconciler keeps HAProxy's servers in sync with the configured instances and with the apps that members advertise.
type reconciler struct {
	config    config
	haproxy   *haproxy
	cluster   cluster
	dnsCache  *dnsCache
	instances instanceSet
	// Receives a value to reconcile immediately.
	changed chan struct{}
	// Receives a value to reload the configuration.
	reloads chan struct{}
	// Receives a value to switch to the configuration's instances without a reload.
	switches chan struct{}
	issuance *issuance
	// The last known members, which stay in effect while the agent does not respond.
	members []client.Member
	// When `balancer drain` drained each server.
	drained map[server]time.Time
	// The last error, and how many times in a row it has occurred.
	failure  string
	failures int
}

func newReconciler(cfg config) *reconciler {
	changed := make(chan struct{}, 1)
	return &reconciler{
		config:    cfg,
		cluster:   cluster{changed: changed},
		dnsCache:  newDNSCache(changed),
		instances: instanceSet{locator: newLocator(changed)},
		changed:   changed,
		reloads:   make(chan struct{}, 1),
		switches:  make(chan struct{}, 1),
		drained:   map[server]time.Time{},
	}
}

// initialServers returns the servers that are known before HAProxy runs and before the agent has joined.
func (r *reconciler) initialServers() []server {
	r.instances.reset(r.config.Instances)
	r.instances.locate(r.config.Instances)
	endpoints := endpointsOf(r.config, nil)
	r.dnsCache.await(hostsOf(endpoints), initialLookupTimeout)
	return slices.SortedFunc(maps.Keys(expectedServers(endpoints, r.addresses, nil)), compareServers)
}

func (r *reconciler) run() {
	if err := awaitWorkerAfter(""); err != nil {
		log.Print(err)
	}
	r.issuance = startIssuance(r.config.Authority)
	certificates := time.Tick(certificateInterval)
	start, isMarkedReady := time.Now(), false
	for {
		r.logPersistent(r.reconcile())
		if !isMarkedReady && (r.isReady() || time.Since(start) > maxReadinessWait) {
			isMarkedReady = true
			if err := markReady(); err != nil {
				log.Print(err)
			}
		}
		select {
		case <-r.changed:
		case <-time.After(r.interval()):
		case <-certificates:
			r.issuance = r.issuance.retryIfDue()
			r.issuance.sync()
		case <-r.reloads:
			err := r.reload()
			if err != nil {
				err = fmt.Errorf("HAProxy keeps its previous configuration: %w", err)
			}
			reportReload(err)
		case <-r.switches:
			reportSwitch(r.switchInstances())
		}
	}
}

func (r *reconciler) interval() time.Duration {
	lookups := len(hostsOf(r.endpoints())) + len(r.config.Instances)
	return max(minInterval, time.Duration(lookups)*intervalPerName)
}

// isReady reports whether HAProxy has all its servers. Guests' servers are known only after the agent has joined.
func (r *reconciler) isReady() bool {
	hasJoined := len(r.members) > 0
	for _, app := range r.config.Apps {
		if len(app.Guests) > 0 && !hasJoined {
			return false
		}
	}
	return hasAllServers()
}

// logPersistent logs an error once, if it persists. Many are temporary, for example while the agent is starting.
func (r *reconciler) logPersistent(err error) {
	failure := ""
	if err != nil {
		failure = err.Error()
	}
	if failure != r.failure {
		r.failure, r.failures = failure, 0
	}
	r.failures++
	if failure != "" && r.failures == failuresToLog {
		log.Print(failure)
	}
}

// reconcile brings HAProxy's servers to the expected state.
func (r *reconciler) reconcile() error {
	members, err := r.cluster.apps()
	if err == nil {
		r.members = members
	} else {
		err = fmt.Errorf("cannot read the members from the agent: %w", err)
	}
	endpoints := r.endpoints()
	r.dnsCache.refresh(hostsOf(endpoints))
	r.instances.refresh(r.config.Instances)
	states, stateErr := current.states()
	if stateErr != nil {
		return fmt.Errorf("cannot read the servers from HAProxy: %w", stateErr)
	}
	r.trackDrains(states)
	expected := expectedServers(endpoints, r.addresses, states)
	failures := []error{err, releaseHung(states), r.instances.sync(r.config.Instances)}
	for target, step := range stepsTo(expected, states, r.drainedFor) {
		if err := r.apply(step, target); err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", target, err))
		}
	}
	return errors.Join(failures...)
}

func (r *reconciler) apply(step step, target server) error {
	switch step {
	case add:
		log.Printf("new server %s", target)
		return current.add(target, r.config.Apps[target.Backend].Options)
	case admit:
		return current.admit(target)
	case resume:
		log.Printf("server %s gets requests again", target)
		return current.resume(target)
	default:
		isGone, err := current.retire(target)
		if isGone {
			log.Printf("removed server %s", target)
		}
		return err
	}
}

func (r *reconciler) trackDrains(states []serverState) {
	previous := r.drained
	r.drained = map[server]time.Time{}
	for _, state := range states {
		if !state.isDrained {
			continue
		}
		r.drained[state.server] = time.Now()
		if since, isKnown := previous[state.server]; isKnown {
			r.drained[state.server] = since
		}
	}
}

func (r *reconciler) drainedFor(target server) time.Duration {
	return time.Since(r.drained[target])
}

func (r *reconciler) endpoints() []endpoint {
	return endpointsOf(r.config, r.members)
}

// addresses returns a host's addresses in the allowed networks. Docker forwards the name of a stopped container to the
// host's DNS, and whoever owns that name elsewhere must not get requests.
func (r *reconciler) addresses(host string) []netip.Addr {
	found := r.dnsCache.addresses(host)
	if address, err := netip.ParseAddr(host); err == nil {
		found = []netip.Addr{address}
	}
	return slices.DeleteFunc(slices.Clone(found), func(address netip.Addr) bool { return !r.config.allows(address) })
}

// hostsOf returns the hosts that need a DNS lookup.
func hostsOf(endpoints []endpoint) []string {
	var hosts []string
	for _, target := range endpoints {
		if _, err := netip.ParseAddr(target.Host); err != nil {
			hosts = append(hosts, target.Host)
		}
	}
	return hosts
}

// reload makes HAProxy load the current configuration, and keeps its added servers.
func (r *reconciler) reload() error {
	cfg, err := r.readNext()
	if err != nil {
		return err
	}
	if err := r.haproxy.reload(cfg); err != nil {
		return err
	}
	r.config = cfg
	r.instances.reset(cfg.Instances)
	r.issuance = r.issuance.withAuthority(cfg.Authority)
	return nil
}

// switchInstances is reload for a configuration that differs only in its instances. HAProxy keeps its worker.
func (r *reconciler) switchInstances() error {
	cfg, err := r.readNext()
	if err != nil {
		return err
	}
	if !r.config.canSwitchTo(cfg) {
		return errors.New("its settings have changed, or its custom lines require it")
	}
	if err := r.instances.switchTo(cfg.Instances); err != nil {
		return err
	}
	r.config = cfg
	return nil
}

// readNext reads the configuration and resolves its instances. The current instances stay resolved, since HAProxy may
// reject the new configuration.
func (r *reconciler) readNext() (config, error) {
	cfg, err := readConfig()
	if err == nil {
		r.instances.trust(cfg.Instances)
		r.instances.locate(slices.Concat(r.config.Instances, cfg.Instances))
	}
	return cfg, err
}
