package main

import (
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/miekg/dns"
)

const (
	dockerDNS = "127.0.0.11:53"
	// How long an address outlives its name. Docker forgets the name of a container while it restarts, but another
	// container may soon get the address.
	holdTime = 3 * time.Second
)

// The address of an instance whose container is not running; lib/apps/servers.ts knows it too. The kernel refuses to
// connect to it, so the server's health checks fail without sending anything.
var noAddress = netip.MustParseAddr("255.255.255.255")

// A locator tracks the addresses of the instances. A restarted container may get a new one.
type locator struct {
	mutex     sync.Mutex
	locations map[string]*location
	// Receives a value when an address has changed.
	changed chan<- struct{}
}

type location struct {
	address netip.Addr
	// When the name stopped resolving. Zero while it resolves.
	missingSince time.Time
	// Closed when the current lookup ends; nil if there is none.
	lookup chan struct{}
}

func newLocator(changed chan<- struct{}) *locator {
	return &locator{locations: map[string]*location{}, changed: changed}
}

// addressOf returns the last known address of an instance, or noAddress.
func (l *locator) addressOf(inst instance) netip.Addr {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if found := l.locations[inst.Host]; found != nil {
		return found.address
	}
	return noAddress
}

// trust adopts the addresses that a release has just checked, so that new instances get requests immediately. An
// address from DNS takes precedence, since an interrupted release leaves its addresses in the configuration.
func (l *locator) trust(instances []instance) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	for _, inst := range instances {
		if found := l.locations[inst.Host]; inst.Address.IsValid() && (found == nil || found.address == noAddress) {
			l.locations[inst.Host] = &location{address: inst.Address}
		}
	}
}

// refresh looks up these instances in the background, and forgets all others.
func (l *locator) refresh(instances []instance) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	maps.DeleteFunc(l.locations, func(host string, _ *location) bool {
		return !slices.ContainsFunc(instances, func(inst instance) bool { return inst.Host == host })
	})
	reachable := config{Networks: networks()}
	for _, inst := range instances {
		if l.locations[inst.Host] == nil {
			l.locations[inst.Host] = &location{address: noAddress}
		}
		if found := l.locations[inst.Host]; found.lookup == nil {
			found.lookup = make(chan struct{})
			go l.update(found, inst.Host, reachable.allows)
		}
	}
}

// locate waits up to initialLookupTimeout for the lookups of the instances that have no address.
func (l *locator) locate(instances []instance) {
	l.refresh(instances)
	var lookups []chan struct{}
	l.mutex.Lock()
	for _, found := range l.locations {
		if found.address == noAddress && found.lookup != nil {
			lookups = append(lookups, found.lookup)
		}
	}
	l.mutex.Unlock()
	timeout := time.After(initialLookupTimeout)
	for _, lookup := range lookups {
		select {
		case <-lookup:
		case <-timeout:
			return
		}
	}
}

func (l *locator) update(found *location, host string, isReachable func(netip.Addr) bool) {
	addresses, isAnswered := queryDockerDNS(host)
	// Docker forwards unknown names to the host's DNS, and whoever owns the name there must not get requests.
	addresses = slices.DeleteFunc(addresses, func(address netip.Addr) bool { return !isReachable(address) })
	l.mutex.Lock()
	defer l.mutex.Unlock()
	close(found.lookup)
	found.lookup = nil
	// While the DNS server itself fails, the last address stays valid.
	if isAnswered && found.learn(addresses, time.Now()) {
		notify(l.changed)
	}
}

// learn records a lookup's result, and reports whether the address has changed.
func (l *location) learn(addresses []netip.Addr, now time.Time) bool {
	previous := l.address
	switch {
	case len(addresses) > 0:
		l.missingSince = time.Time{}
		if !slices.Contains(addresses, l.address) {
			l.address = addresses[0]
		}
	case l.missingSince.IsZero():
		l.missingSince = now
	case now.Sub(l.missingSince) >= holdTime:
		l.address = noAddress
	}
	return l.address != previous
}

// queryDockerDNS bypasses Go's resolver, which rejects all-digit names. One short container ID in 280 is such a name.
func queryDockerDNS(host string) (addresses []netip.Addr, isAnswered bool) {
	client := dns.Client{Timeout: lookupTimeout}
	answer, _, err := client.Exchange(new(dns.Msg).SetQuestion(dns.Fqdn(host), dns.TypeA), dockerDNS)
	if err != nil || (answer.Rcode != dns.RcodeSuccess && answer.Rcode != dns.RcodeNameError) {
		return nil, false
	}
	for _, record := range answer.Answer {
		if found, isAddress := record.(*dns.A); isAddress {
			address, _ := netip.AddrFromSlice(found.A)
			addresses = append(addresses, address.Unmap())
		}
	}
	return addresses, true
}
