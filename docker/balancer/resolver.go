package main

import (
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/miekg/dns"

	"serf-member/internal/wait"
)

const (
	dockerDNS = "127.0.0.11:53"
	// Docker's DNS responds immediately for running containers. It forwards other names to the host's DNS, which can
	// take seconds.
	lookupTimeout = 3 * time.Second
)

// A resolver looks up names in the background, and holds the last answer for each. While the DNS server itself fails,
// that answer stays valid.
type resolver struct {
	mutex sync.Mutex
	// Empty for a name that does not exist.
	answers map[string][]netip.Addr
	pending map[string]bool
	// Receives a value when an answer has changed.
	changed chan<- struct{}
}

func newResolver(changed chan<- struct{}) *resolver {
	return &resolver{answers: map[string][]netip.Addr{}, pending: map[string]bool{}, changed: changed}
}

// addresses returns those of a host's last known addresses that are in the networks. Docker forwards the name of a
// stopped container to the host's DNS, and whoever owns that name elsewhere must not get requests.
func (r *resolver) addresses(host string, networks []netip.Prefix) []netip.Addr {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	found := slices.Clone(r.answers[host])
	if address, err := netip.ParseAddr(host); err == nil {
		found = []netip.Addr{address}
	}
	// An IPv6 zone can be any string. An address with one is in no network.
	return slices.DeleteFunc(found, func(address netip.Addr) bool {
		return !slices.ContainsFunc(networks, func(network netip.Prefix) bool { return network.Contains(address) })
	})
}

// assume takes these addresses as the answers until the next lookups.
func (r *resolver) assume(addresses map[string]netip.Addr) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for host, address := range addresses {
		if address.IsValid() {
			r.answers[host] = []netip.Addr{address}
		}
	}
}

// refresh starts a lookup of each name.
func (r *resolver) refresh(hosts []string) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for _, host := range hosts {
		if !r.pending[host] {
			r.pending[host] = true
			go r.lookUp(host)
		}
	}
}

// await is refresh, but waits up to the timeout for the names that have no address.
func (r *resolver) await(hosts []string, timeout time.Duration) {
	r.refresh(hosts)
	isAwaited := func(host string) bool {
		r.mutex.Lock()
		defer r.mutex.Unlock()
		return r.pending[host] && len(r.answers[host]) == 0
	}
	for deadline := time.Now().Add(timeout); slices.ContainsFunc(hosts, isAwaited) && time.Now().Before(deadline); {
		time.Sleep(5 * time.Millisecond)
	}
}

// forgetExcept drops the answers for all other names.
func (r *resolver) forgetExcept(hosts []string) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	maps.DeleteFunc(r.answers, func(host string, _ []netip.Addr) bool { return !slices.Contains(hosts, host) })
}

func (r *resolver) lookUp(host string) {
	found, isAnswered := queryDNS(dockerDNS, host)
	r.mutex.Lock()
	defer r.mutex.Unlock()
	delete(r.pending, host)
	if isAnswered && !slices.Equal(found, r.answers[host]) {
		r.answers[host] = found
		wait.Notify(r.changed)
	}
}

// queryDNS returns a name's IPv4 addresses in order. It bypasses Go's resolver, which rejects all-digit names: one short
// container ID in 280 is such a name.
func queryDNS(nameserver, host string) (addresses []netip.Addr, isAnswered bool) {
	question := new(dns.Msg).SetQuestion(dns.Fqdn(host), dns.TypeA)
	answer, _, err := (&dns.Client{Timeout: lookupTimeout}).Exchange(question, nameserver)
	// The tasks of a large Swarm service do not fit into a datagram.
	if answer != nil && answer.Truncated {
		answer, _, err = (&dns.Client{Net: "tcp", Timeout: lookupTimeout}).Exchange(question, nameserver)
	}
	if err != nil || (answer.Rcode != dns.RcodeSuccess && answer.Rcode != dns.RcodeNameError) {
		return nil, false
	}
	for _, record := range answer.Answer {
		if found, isAddress := record.(*dns.A); isAddress {
			address, _ := netip.AddrFromSlice(found.A)
			addresses = append(addresses, address.Unmap())
		}
	}
	slices.SortFunc(addresses, netip.Addr.Compare)
	return addresses, true
}
