package main

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/ti-mo/conntrack"
	"golang.org/x/sys/unix"
)

// requireContainer keeps a test from replacing the firewall rules and the connections of a developer's machine.
func requireContainer(t *testing.T) {
	if os.Getenv("SERF_TEST_IN_CONTAINER") == "" {
		t.Skip("needs a container with NET_ADMIN and the proxy's memory limit; test/live/quick/proxy runs it in one")
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// emptyTable returns a connection to a conntrack table that is empty before and after the test.
func emptyTable(t *testing.T) *conntrack.Conn {
	requireContainer(t)
	must(t, rules{}.install())
	kernel, err := conntrack.Dial(nil)
	must(t, err)
	must(t, kernel.Flush())
	t.Cleanup(func() { must(t, errors.Join(kernel.Flush(), kernel.Close())) })
	return kernel
}

// forwardedFlow is a flow from the client with this number to an instance. It is TCP if it has a state, else UDP.
func forwardedFlow(client int, to netip.Addr, state uint8) conntrack.Flow {
	protocol := uint8(unix.IPPROTO_TCP)
	if state == 0 {
		protocol = unix.IPPROTO_UDP
	}
	flow := conntrack.NewFlow(protocol, 0, addressNumber(client), netip.MustParseAddr("192.0.2.1"), 40_000, 5432, 120, 0)
	flow.TupleReply.IP.SourceAddress = to
	if state != 0 {
		flow.ProtoInfo.TCP = &conntrack.ProtoInfoTCP{State: state}
	}
	return flow
}

var staying, leaving = netip.MustParseAddr("192.0.2.2"), netip.MustParseAddr("192.0.2.3")

const timeWait = 7

func TestAFullTableIsReadWithinTheMemoryLimit(t *testing.T) {
	kernel := emptyTable(t)
	// A datagram to each of many loopback addresses is the quickest way to make entries.
	const entries = 200_000
	socket, err := net.ListenUDP("udp4", nil)
	must(t, err)
	defer socket.Close()
	for number := range entries {
		to := netip.AddrFrom4([4]byte{127, 1 + byte(number>>16), byte(number >> 8), byte(number)})
		_, err := socket.WriteToUDPAddrPort(nil, netip.AddrPortFrom(to, socket.LocalAddr().(*net.UDPAddr).AddrPort().Port()))
		must(t, err)
	}
	seen := 0
	if must(t, eachFlow(func(conntrack.Flow) { seen++ })); seen < entries {
		t.Fatalf("the table has only %d entries", seen)
	}
	must(t, kernel.Create(forwardedFlow(1, leaving, timeWait)))
	must(t, kernel.Create(forwardedFlow(2, leaving, established)))
	must(t, kernel.Create(forwardedFlow(3, staying, synSent)))
	must(t, forgetFlowsExcept([]netip.Addr{staying}))
	counts, err := countConnections()
	if must(t, err); len(counts) != 2 || counts[leaving] != 1 || counts[staying] != 1 {
		t.Fatal(counts)
	}
}

func TestOnlyUnansweredFlowsToFormerTargetsAreForgotten(t *testing.T) {
	kernel := emptyTable(t)
	isKept := map[netip.Addr]bool{}
	for _, to := range []netip.Addr{staying, leaving} {
		for _, state := range []uint8{0, synSent, established} {
			flow := forwardedFlow(len(isKept), to, state)
			must(t, kernel.Create(flow))
			isKept[flow.TupleOrig.IP.SourceAddress] = to == staying || state == established
		}
	}
	must(t, forgetFlowsExcept([]netip.Addr{staying}))
	remaining, err := kernel.Dump(nil)
	must(t, err)
	for client, wanted := range isKept {
		isOfClient := func(flow conntrack.Flow) bool { return flow.TupleOrig.IP.SourceAddress == client }
		if slices.ContainsFunc(remaining, isOfClient) != wanted {
			t.Errorf("the flow of %v should be kept: %v", client, wanted)
		}
	}
}

// The largest group has 1,000 instances, and during a release twice as many.
func TestTheKernelTakesAnyNumberOfTargets(t *testing.T) {
	requireContainer(t)
	for _, count := range []int{1, 200, 2000, 0} {
		many := rules{retriedPorts: []uint16{80, 81}}
		for number := range count {
			many.targets = append(many.targets, addressNumber(number))
		}
		if err := many.install(); err != nil {
			t.Errorf("%d targets: %v", count, err)
		}
	}
}

func TestAnInvalidPacketIsDropped(t *testing.T) {
	kernel := emptyTable(t)
	listener, _ := listen(t)
	client, err := net.Dial("tcp", listener.Addr().String())
	must(t, err)
	server, err := listener.Accept()
	must(t, err)
	defer server.Close()
	// Conntrack calls a FIN invalid if it does not know the connection.
	must(t, kernel.Flush())
	must(t, client.Close())
	_ = server.SetDeadline(time.Now().Add(100 * time.Millisecond))
	if _, err := server.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("the packet has arrived: %v", err)
	}
}
