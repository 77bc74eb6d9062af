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
	// How often the members, the DNS and HAProxy's servers are compared. Events only make it sooner: they can be lost, and
	// a new address in the DNS has none.
	shortestPause = 500 * time.Millisecond
	// With many names each is asked for less often, so that the engine's DNS gets at most 200 questions a second.
	pauseForName = 5 * time.Millisecond
	// How long the start of HAProxy waits for the DNS, so that it has servers from the beginning.
	firstAnswers = 500 * time.Millisecond
	// How often HAProxy's certificates are compared with those that have been issued.
	certificatePause = 2 * time.Second
	// A failure that has come this often lasts.
	failuresToLog = 4
)

// A follower keeps HAProxy's servers in line with the instances, and with the apps of the members.
type follower struct {
	config    config
	haproxy   *haproxy
	cluster   cluster
	names     *names
	instances instanceSet
	// Receives a value when a comparison is worth while at once.
	changed chan struct{}
	// Receives a value when the configuration has to be read again.
	reloads chan struct{}
	// Receives a value when only its instances have to be.
	switches chan struct{}
	issuance *issuance
	// The last answer of the agent, which stands while the agent does not answer.
	members []client.Member
	// Since when servers have been drained by a command.
	drained map[server]time.Time
	// The last failure, and how often it has come in a row.
	failure  string
	failures int
}

func newFollower(read config) *follower {
	changed := make(chan struct{}, 1)
	return &follower{
		config:    read,
		cluster:   cluster{changed: changed},
		names:     newNames(changed),
		instances: instanceSet{locator: newLocator(changed)},
		changed:   changed,
		reloads:   make(chan struct{}, 1),
		switches:  make(chan struct{}, 1),
		drained:   map[server]time.Time{},
	}
}

// first returns the servers that are known before HAProxy runs, and the agent has joined.
func (f *follower) first() []server {
	f.instances.reset(f.config.Instances)
	f.instances.locate(f.config.Instances)
	places := placesOf(f.config, nil)
	f.names.await(hostsOf(places), firstAnswers)
	return slices.SortedFunc(maps.Keys(expectedServers(places, f.addresses, nil)), compareServers)
}

func (f *follower) run() {
	if err := awaitWorkerAfter(""); err != nil {
		log.Print(err)
	}
	f.issuance = startIssuance(f.config.Authority)
	certificates := time.Tick(certificatePause)
	begin, isOpen := time.Now(), false
	for {
		f.report(f.follow())
		if !isOpen && (f.isReady() || time.Since(begin) > longestClosed) {
			isOpen = true
			if err := openDoor(); err != nil {
				log.Print(err)
			}
		}
		select {
		case <-f.changed:
		case <-time.After(max(shortestPause, time.Duration(len(hostsOf(f.places()))+len(f.config.Instances))*pauseForName)):
		case <-certificates:
			f.issuance = f.issuance.retryIfDue()
			f.issuance.follow()
		case <-f.reloads:
			err := f.reload()
			if err != nil {
				err = fmt.Errorf("HAProxy goes on with its former configuration: %w", err)
			}
			tellReload(err)
		case <-f.switches:
			tellSwitch(f.switchInstances())
		}
	}
}

// isReady returns whether HAProxy has all its servers. Those of guests are known once the agent has joined, and then sees the
// members that have apps.
func (f *follower) isReady() bool {
	hasJoined := len(f.members) > 0
	for _, app := range f.config.Apps {
		if len(app.Guests) > 0 && !hasJoined {
			return false
		}
	}
	return hasAllServers()
}

// report logs a failure that lasts, once. Each is tried again with the next comparison, and some pass by themselves, such as
// that of an agent that is still starting.
func (f *follower) report(err error) {
	failure := ""
	if err != nil {
		failure = err.Error()
	}
	if failure != f.failure {
		f.failure, f.failures = failure, 0
	}
	f.failures++
	if failure != "" && f.failures == failuresToLog {
		log.Print(failure)
	}
}

// follow compares once, and does what is missing.
func (f *follower) follow() error {
	members, err := f.cluster.apps()
	if err == nil {
		f.members = members
	} else {
		err = fmt.Errorf("the agent does not say who the members are: %w", err)
	}
	places := f.places()
	f.names.refresh(hostsOf(places))
	f.instances.refresh(f.config.Instances)
	states, stateErr := current.states()
	if stateErr != nil {
		return fmt.Errorf("HAProxy does not say which servers it has: %w", stateErr)
	}
	f.noteDrains(states)
	expected := expectedServers(places, f.addresses, states)
	failures := []error{err, releaseHung(states), f.instances.follow(f.config.Instances)}
	for one, step := range stepsTo(expected, states, f.drainedFor) {
		if err := f.take(step, one); err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", one, err))
		}
	}
	return errors.Join(failures...)
}

func (f *follower) take(step step, one server) error {
	switch step {
	case add:
		log.Printf("new server %s", one)
		return current.add(one, f.config.Apps[one.Backend].Options)
	case admit:
		return current.admit(one)
	case resume:
		log.Printf("server %s gets requests again", one)
		return current.resume(one)
	default:
		isGone, err := current.retire(one)
		if isGone {
			log.Printf("removed server %s", one)
		}
		return err
	}
}

func (f *follower) noteDrains(states []serverState) {
	before := f.drained
	f.drained = map[server]time.Time{}
	for _, state := range states {
		if !state.isDrained {
			continue
		}
		f.drained[state.server] = time.Now()
		if since, isNoted := before[state.server]; isNoted {
			f.drained[state.server] = since
		}
	}
}

func (f *follower) drainedFor(one server) time.Duration {
	return time.Since(f.drained[one])
}

func (f *follower) places() []place {
	return placesOf(f.config, f.members)
}

// addresses returns those of a host at which servers may be. The engine asks the host's DNS for the name of a container that
// does not run, and whoever has that name elsewhere must not get requests.
func (f *follower) addresses(host string) []netip.Addr {
	found := f.names.addresses(host)
	if address, err := netip.ParseAddr(host); err == nil {
		found = []netip.Addr{address}
	}
	return slices.DeleteFunc(slices.Clone(found), func(one netip.Addr) bool { return !f.config.allows(one) })
}

// hostsOf returns the names for which the DNS has to be asked.
func hostsOf(places []place) []string {
	var hosts []string
	for _, one := range places {
		if _, err := netip.ParseAddr(one.Host); err != nil {
			hosts = append(hosts, one.Host)
		}
	}
	return hosts
}

// reload lets HAProxy go on with the configuration as it is now, and with the servers that it has.
func (f *follower) reload() error {
	read, err := f.readNext()
	if err != nil {
		return err
	}
	if err := f.haproxy.reload(read); err != nil {
		return err
	}
	f.config = read
	f.instances.reset(read.Instances)
	f.issuance = f.issuance.become(read.Authority)
	return nil
}

// switchInstances is reload for a configuration that differs only in its instances. HAProxy keeps its worker.
func (f *follower) switchInstances() error {
	read, err := f.readNext()
	if err != nil {
		return err
	}
	if !f.config.canSwitchTo(read) {
		return errors.New("its settings have changed, or its custom lines require it")
	}
	if err := f.instances.switchTo(read.Instances); err != nil {
		return err
	}
	f.config = read
	return nil
}

// readNext reads the configuration, and finds its instances. The current ones stay known, since HAProxy may refuse it.
func (f *follower) readNext() (config, error) {
	read, err := readConfig()
	if err == nil {
		f.instances.trust(read.Instances)
		f.instances.locate(slices.Concat(f.config.Instances, read.Instances))
	}
	return read, err
}
