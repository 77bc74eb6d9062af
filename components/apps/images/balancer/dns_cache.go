package main

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// A dnsCache holds the last addresses to which each name resolved.
type dnsCache struct {
	mutex   sync.Mutex
	answers map[string][]netip.Addr
	pending map[string]bool
	// Receives a value when a name's addresses have changed.
	changed chan<- struct{}
}

// Docker's DNS responds immediately for running containers. It forwards other names to the host's DNS, which can take
// seconds.
const lookupTimeout = 3 * time.Second

func newDNSCache(changed chan<- struct{}) *dnsCache {
	return &dnsCache{answers: map[string][]netip.Addr{}, pending: map[string]bool{}, changed: changed}
}

// addresses returns the last known addresses of a name.
func (c *dnsCache) addresses(host string) []netip.Addr {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.answers[host]
}

// refresh looks up the names in the background.
func (c *dnsCache) refresh(hosts []string) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	for _, host := range hosts {
		if !c.pending[host] {
			c.pending[host] = true
			go c.lookUp(host)
		}
	}
}

// await is refresh, but waits up to the timeout for the results.
func (c *dnsCache) await(hosts []string, timeout time.Duration) {
	c.refresh(hosts)
	for deadline := time.Now().Add(timeout); c.hasPending() && time.Now().Before(deadline); {
		time.Sleep(10 * time.Millisecond)
	}
}

func (c *dnsCache) hasPending() bool {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return len(c.pending) > 0
}

func (c *dnsCache) lookUp(host string) {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	// The cluster's network is IPv4 only. The final dot keeps the resolver from trying the host's search domains.
	found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip4", host+".")
	for index := range found {
		found[index] = found[index].Unmap()
	}
	slices.SortFunc(found, netip.Addr.Compare)
	c.mutex.Lock()
	defer c.mutex.Unlock()
	delete(c.pending, host)
	// An empty result says nothing about the app: DNS may be failing, and it does not know a container that is
	// starting.
	if len(found) > 0 && !slices.Equal(found, c.answers[host]) {
		c.answers[host] = found
		notify(c.changed)
	}
}

// notify never blocks: one pending value is enough.
func notify(changed chan<- struct{}) {
	select {
	case changed <- struct{}{}:
	default:
	}
}
