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

// The address of an instance whose container does not run; lib/apps/servers.ts knows it too. The kernel refuses to connect
// to it, so the server's health checks fail without sending anything.
var nowhere = netip.MustParseAddr("255.255.255.255")

// A locator tracks the addresses of the instances. A restarted container may get a new one.
type locator struct {
	mutex     sync.Mutex
	locations map[string]*location
	// Receives a value when an address has changed.
	changed chan<- struct{}
}

type location struct {
	address netip.Addr
	// Since when the DNS has denied the name; zero if it does not.
	deniedAt time.Time
	// Closed when the current lookup ends; nil if there is none.
	lookup chan struct{}
}

func newLocator(changed chan<- struct{}) *locator {
	return &locator{locations: map[string]*location{}, changed: changed}
}

// addressOf returns the last known address of an instance, or nowhere.
func (l *locator) addressOf(one instance) netip.Addr {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if found := l.locations[one.Host]; found != nil {
		return found.address
	}
	return nowhere
}

// trust takes the addresses that a release has just checked, so that new instances get requests at once. An address from the
// DNS takes precedence, since an interrupted release leaves its addresses in the configuration.
func (l *locator) trust(instances []instance) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	for _, one := range instances {
		if found := l.locations[one.Host]; one.Address.IsValid() && (found == nil || found.address == nowhere) {
			l.locations[one.Host] = &location{address: one.Address}
		}
	}
}

// refresh looks up these instances in the background, and forgets all others.
func (l *locator) refresh(instances []instance) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	maps.DeleteFunc(l.locations, func(host string, _ *location) bool {
		return !slices.ContainsFunc(instances, func(one instance) bool { return one.Host == host })
	})
	reachable := config{Networks: networks()}
	for _, one := range instances {
		if l.locations[one.Host] == nil {
			l.locations[one.Host] = &location{address: nowhere}
		}
		if found := l.locations[one.Host]; found.lookup == nil {
			found.lookup = make(chan struct{})
			go l.update(found, one.Host, reachable.allows)
		}
	}
}

// locate waits for the lookups of the instances that have no address, at most for firstAnswers.
func (l *locator) locate(instances []instance) {
	l.refresh(instances)
	var lookups []chan struct{}
	l.mutex.Lock()
	for _, found := range l.locations {
		if found.address == nowhere && found.lookup != nil {
			lookups = append(lookups, found.lookup)
		}
	}
	l.mutex.Unlock()
	timeout := time.After(firstAnswers)
	for _, lookup := range lookups {
		select {
		case <-lookup:
		case <-timeout:
			return
		}
	}
}

func (l *locator) update(found *location, host string, isReachable func(netip.Addr) bool) {
	addresses, isAnswered := askDocker(host)
	// Docker forwards unknown names to the host's DNS, and whoever has the name there must not get requests.
	addresses = slices.DeleteFunc(addresses, func(one netip.Addr) bool { return !isReachable(one) })
	l.mutex.Lock()
	defer l.mutex.Unlock()
	close(found.lookup)
	found.lookup = nil
	// While the DNS itself fails, the last address stays valid.
	if isAnswered && found.learn(addresses, time.Now()) {
		notify(l.changed)
	}
}

// learn takes an answer of the DNS, and returns whether the address has changed.
func (l *location) learn(addresses []netip.Addr, now time.Time) bool {
	previous := l.address
	switch {
	case len(addresses) > 0:
		l.deniedAt = time.Time{}
		if !slices.Contains(addresses, l.address) {
			l.address = addresses[0]
		}
	case l.deniedAt.IsZero():
		l.deniedAt = now
	case now.Sub(l.deniedAt) >= holdTime:
		l.address = nowhere
	}
	return l.address != previous
}

// askDocker asks Docker's DNS directly: Go's resolver rejects a name of only digits, as one container ID in 280 begins.
func askDocker(host string) (addresses []netip.Addr, isAnswered bool) {
	client := dns.Client{Timeout: lookupTime}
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
