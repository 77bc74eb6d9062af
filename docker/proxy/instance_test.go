package main

import (
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync/atomic"
	"testing"
	"time"
)

var loopback = netip.MustParseAddr("127.0.0.1")

func addressNumber(number int) netip.Addr {
	return netip.AddrFrom4([4]byte{10, byte(number >> 16), byte(number >> 8), byte(number)})
}

// dnsWith resolves names to the addresses with these numbers.
func dnsWith(numbers map[string][]int) lookup {
	return func(name string) (addresses []netip.Addr) {
		for _, number := range numbers[name] {
			addresses = append(addresses, addressNumber(number))
		}
		return addresses
	}
}

func allOnLoopback(string) []netip.Addr { return []netip.Addr{loopback} }

func listen(t *testing.T) (*net.TCPListener, uint16) {
	listener, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: loopback.AsSlice()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	return listener, listener.Addr().(*net.TCPAddr).AddrPort().Port()
}

func TestTargetsAreExactlyTheBestRunningInstances(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var instances []*instance
		// Ready, ready standby, running, running standby.
		var byRank [4][]netip.Addr
		for number := range random.IntN(6) {
			next := &instance{endpoint: endpoint{healthCheck: healthCheck{Port: 80}}}
			instances = append(instances, next)
			if rank := random.IntN(5); rank < len(byRank) {
				next.address, next.isReady, next.IsStandby = addressNumber(number), rank < 2, rank%2 == 1
				byRank[rank] = append(byRank[rank], next.address)
			}
		}
		var wanted rules
		if best := slices.IndexFunc(byRank[:], func(found []netip.Addr) bool { return found != nil }); best >= 0 {
			wanted.targets = byRank[best]
			// The only instance, and one that is known to fail, must refuse at once.
			if best < 2 && len(instances) > 1 {
				wanted.retriedPorts = []uint16{80}
			}
		}
		if got := rulesFor(instances); !got.equal(wanted) {
			t.Fatalf("with %v by rank: got %v, wanted %v", byRank, got, wanted)
		}
	}
}

func TestAPortIsCheckedAgainAfterItHasPassed(t *testing.T) {
	listener, port := listen(t)
	checked := &instance{endpoint: endpoint{healthCheck: healthCheck{Port: port}}}
	checked.refresh("db", allOnLoopback)
	if !checked.isReady {
		t.Fatal("not ready with an open port")
	}
	listener.Close()
	checked.refresh("db", allOnLoopback)
	if checked.isReady {
		t.Fatal("ready with a closed port")
	}
}

func TestTheHealthAgentOverrulesAnOpenPortUntilItIsGone(t *testing.T) {
	_, port := listen(t)
	agent, agentPort := listen(t)
	checked := &instance{endpoint: endpoint{healthCheck: healthCheck{Port: port, AgentPort: agentPort}}}
	for _, step := range []struct {
		answer  string
		isReady bool
	}{{"down #why\n", false}, {"", false}, {"up\n", true}, {"", true}, {"down\n", false}} {
		go func() {
			if client, err := agent.Accept(); err == nil {
				fmt.Fprint(client, step.answer)
				client.Close()
			}
		}()
		if checked.refresh("db", allOnLoopback); checked.isReady != step.isReady {
			t.Fatalf("after %q: ready is %t", step.answer, checked.isReady)
		}
	}
	agent.Close()
	if checked.refresh("db", allOnLoopback); !checked.isReady {
		t.Fatal("not ready without an agent")
	}
}

func TestTheAppDoesNotSeePortChecks(t *testing.T) {
	listener, _ := listen(t)
	for range 3 {
		if err := checkPort(listener.Addr().String()); err != nil {
			t.Fatal(err)
		}
	}
	_ = listener.SetDeadline(time.Now().Add(300 * time.Millisecond))
	if _, err := listener.Accept(); err == nil {
		t.Fatal("the app has accepted a connection")
	}
}

func TestOneBadStatusIsTolerated(t *testing.T) {
	listener, port := listen(t)
	var status atomic.Int32
	go http.Serve(listener, http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		if request.Host+request.URL.Path != "shop.example/up" {
			t.Errorf("got a request for %s%s", request.Host, request.URL.Path)
		}
		response.WriteHeader(int(status.Load()))
	}))
	checked := &instance{endpoint: endpoint{healthCheck: healthCheck{Port: port, Path: "/up", Host: "shop.example"}}}
	for index, step := range []struct {
		status  int32
		isReady bool
	}{{503, false}, {302, true}, {500, true}, {200, true}, {400, true}, {400, false}, {200, true}, {500, true}, {500, false}} {
		status.Store(step.status)
		if checked.refresh("web", allOnLoopback); checked.isReady != step.isReady {
			t.Fatalf("after step %d, %v, isReady is %v", index, step, checked.isReady)
		}
	}
}

func TestAnInstanceLosesItsAddressOnlyIfTheDNSWorks(t *testing.T) {
	checked := &instance{endpoint: endpoint{Container: "a"}}
	for _, step := range []struct {
		dns    map[string][]int
		wanted netip.Addr
	}{
		{map[string][]int{"web": {9}, "a": {1}}, addressNumber(1)},
		{nil, addressNumber(1)},
		{map[string][]int{"web": {9}, "a": {2}}, addressNumber(2)},
		{map[string][]int{"web": {9}}, netip.Addr{}},
	} {
		if checked.refresh("web", dnsWith(step.dns)); checked.address != step.wanted {
			t.Fatalf("with %v the address is %v", step.dns, checked.address)
		}
	}
}

func TestAProxyWithoutARouteFindsInstancesButNoProxies(t *testing.T) {
	dns := map[string][]int{"instances.db": {2, 1}, "db": {8, 3, 9}, "proxies.db": {9, 8}}
	found, isKnown := runningInstances("db", "", dnsWith(dns))
	if fmt.Sprint(found) != "[10.0.0.1 10.0.0.2 10.0.0.3]" || !isKnown {
		t.Fatalf("got %v, %v", found, isKnown)
	}
	delete(dns, "proxies.db")
	if _, isKnown := runningInstances("db", "", dnsWith(dns)); isKnown {
		t.Fatal("a failed query counts as an answer")
	}
}

func TestAnAliasLeadsToTheGroupThatHadTheNameUntilItsOwnGroupRuns(t *testing.T) {
	dns := map[string][]int{"instances.web": {1}, "site": {8}, "proxies.site": {8, 9}}
	for _, expected := range []string{"[10.0.0.1]", "[10.0.0.2]"} {
		if found, _ := runningInstances("site", "web", dnsWith(dns)); fmt.Sprint(found) != expected {
			t.Errorf("got %v, want %s", found, expected)
		}
		dns["instances.site"] = []int{2}
	}
}
