package main

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// The last answers of the DNS, by name.
type names struct {
	mutex   sync.Mutex
	answers map[string][]netip.Addr
	asking  map[string]bool
	// Receives a value when an answer differs from the last one.
	changed chan<- struct{}
}

// The engine's DNS answers at once for its containers. It asks the host's DNS for names that it does not know, which can
// take seconds.
const lookupTime = 3 * time.Second

func newNames(changed chan<- struct{}) *names {
	return &names{answers: map[string][]netip.Addr{}, asking: map[string]bool{}, changed: changed}
}

// addresses returns the last answer for a name.
func (n *names) addresses(host string) []netip.Addr {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	return n.answers[host]
}

// refresh asks for the names again, without waiting for the answers.
func (n *names) refresh(hosts []string) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	for _, host := range hosts {
		if !n.asking[host] {
			n.asking[host] = true
			go n.ask(host)
		}
	}
}

// await is refresh that waits for the answers, for a time.
func (n *names) await(hosts []string, limit time.Duration) {
	n.refresh(hosts)
	for deadline := time.Now().Add(limit); n.isAsking() && time.Now().Before(deadline); {
		time.Sleep(10 * time.Millisecond)
	}
}

func (n *names) isAsking() bool {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	return len(n.asking) > 0
}

func (n *names) ask(host string) {
	waiting, cancel := context.WithTimeout(context.Background(), lookupTime)
	defer cancel()
	// The cluster's network has IPv4 only. The dot at the end keeps the resolver from trying the host's domains.
	found, _ := net.DefaultResolver.LookupNetIP(waiting, "ip4", host+".")
	for index := range found {
		found[index] = found[index].Unmap()
	}
	slices.SortFunc(found, netip.Addr.Compare)
	n.mutex.Lock()
	defer n.mutex.Unlock()
	delete(n.asking, host)
	// No answer says nothing about the app: the DNS may be at fault, and a container is unknown to it while it starts.
	if len(found) > 0 && !slices.Equal(found, n.answers[host]) {
		n.answers[host] = found
		notify(n.changed)
	}
}

// notify never waits: one value that nobody has received yet is enough.
func notify(changed chan<- struct{}) {
	select {
	case changed <- struct{}{}:
	default:
	}
}
