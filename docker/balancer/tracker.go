package main

import (
	"errors"
	"fmt"
	"log"
	"maps"
	"net/netip"
	"slices"
	"strings"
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
	// HAProxy's `timeout connect`, from lib/apps/balancer/config.ts.
	connectTimeoutSeconds = 2
)

// A tracker keeps the servers of HAProxy's current worker in sync with the endpoints. HAProxy could resolve names by
// itself, but can neither add nor delete such a server at runtime.
type tracker struct {
	// Receives a value when a member or an address has changed.
	changed  chan struct{}
	cluster  cluster
	resolver *resolver
	// The last known members, which stay in effect while the agent does not respond.
	members []client.Member
	// Of the instances, by host name.
	locations map[string]location
	// Includes the servers that are being removed, until their last connection has ended.
	records map[server]*record
}

func newTracker() *tracker {
	changed := make(chan struct{}, 1)
	return &tracker{
		changed:   changed,
		cluster:   cluster{changed: changed},
		resolver:  newResolver(changed),
		locations: map[string]location{},
	}
}

func (t *tracker) hosts(cfg config) []string {
	return hostsOf(endpointsOf(cfg, t.members))
}

func (t *tracker) interval(cfg config) time.Duration {
	return max(minInterval, time.Duration(len(t.hosts(cfg)))*intervalPerName)
}

// observe reads the members, and starts the lookups for the next sync.
func (t *tracker) observe(cfg config) error {
	members, err := t.cluster.apps()
	if err == nil {
		t.members = members
	} else {
		err = fmt.Errorf("cannot read the members from the agent: %w", err)
	}
	hosts := t.hosts(cfg)
	maps.DeleteFunc(t.locations, func(host string, _ location) bool { return !slices.Contains(hosts, host) })
	t.resolver.forgetExcept(hosts)
	t.resolver.refresh(hosts)
	return err
}

// awaitInstances looks up the instances of the next configuration, so that they get requests immediately.
func (t *tracker) awaitInstances(next config) {
	instances := slices.DeleteFunc(endpointsOf(next, nil), func(found endpoint) bool { return !found.IsInstance })
	t.resolver.await(hostsOf(instances), lookupTimeout)
}

func (t *tracker) expected(cfg config) map[server]target {
	connected, now := connectedNetworks(), time.Now()
	addresses := func(wanted endpoint) []netip.Addr {
		if !wanted.IsInstance {
			return t.resolver.addresses(wanted.Host, cfg.Networks)
		}
		t.locations[wanted.Host] = t.locations[wanted.Host].after(t.resolver.addresses(wanted.Host, connected), now)
		return []netip.Addr{t.locations[wanted.Host].address}
	}
	return expectedServers(endpointsOf(cfg, t.members), addresses, t.records)
}

// firstServers returns the servers that are known before HAProxy runs and before the agent has joined.
func (t *tracker) firstServers(cfg config) map[server]target {
	t.resolver.await(t.hosts(cfg), initialLookupTimeout)
	return t.expected(cfg)
}

// serversAfterReload returns the next instances, and the discovered servers that are already admitted. HAProxy would treat
// any other as healthy before its first check.
func (t *tracker) serversAfterReload(next config) map[server]target {
	servers := t.expected(next)
	maps.DeleteFunc(servers, func(_ server, wanted target) bool { return !wanted.IsInstance })
	for known, recorded := range t.records {
		if recorded.isAdmitted && !recorded.IsInstance && next.Apps[known.Backend].discovers() {
			servers[known] = recorded.target
		}
	}
	return servers
}

// reset is for a new worker, which has exactly these servers.
func (t *tracker) reset(servers map[server]target) {
	t.records = map[server]*record{}
	for known, wanted := range servers {
		t.records[known] = &record{target: wanted, isAdmitted: true}
	}
}

// isComplete reports whether HAProxy can send requests to all servers. Guests are known only after the agent has joined.
func (t *tracker) isComplete(cfg config) bool {
	for _, app := range cfg.Apps {
		if len(app.Guests) > 0 && len(t.members) == 0 {
			return false
		}
	}
	present, err := readStates()
	return err == nil && !slices.ContainsFunc(slices.Collect(maps.Values(present)), func(state serverState) bool {
		return !state.isUp || state.isInMaintenance || state.address == noAddress
	})
}

// sync sends all new requests to the servers of this configuration, without closing a connection. If HAProxy refuses to
// add an instance, nothing has changed for clients.
func (t *tracker) sync(cfg config) error {
	present, err := readStates()
	if err != nil {
		return fmt.Errorf("cannot read the servers from HAProxy: %w", err)
	}
	t.updateRecords(present)
	expected := t.expected(cfg)
	next := stepsTo(expected, t.records, present, time.Now())
	var refusals []error
	for _, wanted := range next.add {
		err := t.add(wanted, expected[wanted], cfg.Apps[wanted.Backend])
		if err != nil && expected[wanted].IsInstance {
			return err
		}
		refusals = append(refusals, err)
	}
	next.admit = slices.DeleteFunc(next.admit, func(wanted server) bool { return t.records[wanted] == nil })
	if err := t.switchTraffic(next, expected, cfg); err != nil {
		return err
	}
	return errors.Join(append(refusals, t.remove(next.remove), t.tendDownServers(cfg, present))...)
}

func (t *tracker) updateRecords(present map[server]serverState) {
	for known, recorded := range t.records {
		switch state, isPresent := present[known]; {
		case !isPresent:
			delete(t.records, known)
			recorded.log("removed server %s", known)
		case !state.isDrained:
			recorded.drainedSince = time.Time{}
		case recorded.drainedSince.IsZero():
			recorded.drainedSince = time.Now()
		}
	}
}

// log leaves out the instances, which change together with a release.
func (r *record) log(format string, known server) {
	if !r.IsInstance {
		log.Printf(format, known)
	}
}

func (t *tracker) add(added server, wanted target, app app) error {
	// Before the command, which may take effect even if it times out.
	t.records[added] = &record{target: wanted}
	output, err := runBatch([]string{added.add(wanted.Address, app.Options)})
	if err != nil {
		return fmt.Errorf("%s is not added: %w", added, err)
	}
	if output != "New server registered." {
		delete(t.records, added)
		return fmt.Errorf("%s is not added: %s", added, output)
	}
	t.records[added].log("new server %s", added)
	return nil
}

// switchTraffic uses one batch, so that all apps switch within milliseconds. The new servers come first: no backend is
// ever empty.
func (t *tracker) switchTraffic(next steps, expected map[server]target, cfg config) error {
	var moves, commands []string
	for _, moved := range next.move {
		moves = append(moves, moved.set("addr "+expected[moved].Address.Addr().String()))
	}
	// HAProxy confirms each move with a sentence.
	if _, err := runBatch(moves); err != nil {
		return err
	}
	for _, admitted := range next.admit {
		commands = append(commands, admitted.admission(cfg.Apps[admitted.Backend], expected[admitted].IsInstance)...)
	}
	for _, resumed := range next.resume {
		t.records[resumed].log("server %s gets requests again", resumed)
		commands = append(commands, resumed.set("state ready"))
	}
	for _, retired := range next.retire {
		// An agent could end the maintenance.
		commands = append(commands, "disable agent "+retired.String(), retired.set("state maint"))
		// Before the batch: after a failure the next sync either removes the server or admits it again.
		t.records[retired].isAdmitted = false
	}
	if output, err := runBatch(commands); err != nil {
		return err
	} else if output != "" {
		return errors.New(output)
	}
	for _, admitted := range next.admit {
		t.records[admitted].isAdmitted = true
	}
	return nil
}

// remove is repeated until the servers are gone. HAProxy deletes no server that has connections, and closes the idle ones
// only as it enters maintenance.
func (t *tracker) remove(servers []server) error {
	var commands []string
	for _, removed := range servers {
		commands = append(commands, removed.set("state drain"), removed.set("state maint"), "del server "+removed.String())
	}
	_, err := runBatch(commands)
	return err
}

// tendDownServers reads HAProxy's statistics only while a server is down.
func (t *tracker) tendDownServers(cfg config, present map[server]serverState) error {
	serving, isAnyDown := map[string]bool{}, false
	for found, state := range present {
		serving[found.Backend] = serving[found.Backend] || state.serves()
		isAnyDown = isAnyDown || !state.isUp && !state.isInMaintenance
	}
	if !isAnyDown {
		return nil
	}
	rows, err := current.table(showServers, ',')
	if err == nil {
		_, err = runBatch(append(t.releaseHung(rows, serving), forgetVerdicts(cfg, rows)...))
	}
	return err
}

// releaseHung aborts the requests that wait for a hung server, if another one is up; otherwise they would wait until the
// response timeout. HAProxy 3.2 closes their connections, whereas 2.6.12 retries those that are safe to retry. A server that
// refuses connections or reports an error is left alone: it may still be sending its last responses.
func (t *tracker) releaseHung(rows []row, serving map[string]bool) []string {
	var commands []string
	for _, row := range rows {
		found := reportOf(row)
		isHung := strings.HasSuffix(row["check_status"], "TOUT") || !found.Address.IsValid()
		hasStuckRequests := isHung && found.Status == down && found.Sessions > 0
		if hasStuckRequests && serving[found.Backend] && t.records[found.server] != nil &&
			!mayBeConnecting(found.Address, number(row["lastchg"])) {
			commands = append(commands, "shutdown sessions server "+found.server.String())
		}
	}
	return commands
}

// mayBeConnecting reports whether a request may still be connecting to a server that is down. HAProxy does not retry such
// a request if it is aborted, but moves it to another server when it times out.
func mayBeConnecting(address netip.Addr, secondsDown int) bool {
	// By then only health checks connect.
	if secondsDown > connectTimeoutSeconds {
		return false
	}
	peers, err := readPeers(opening)
	return err != nil || !address.IsValid() || peers[address] > 0
}
