package main

import (
	"cmp"
	"errors"
	"net/netip"
	"slices"
	"time"

	"github.com/mdlayher/netlink"
	"github.com/ti-mo/conntrack"
	"github.com/ti-mo/netfilter"
	"golang.org/x/sys/unix"
)

const (
	// The kernel's numbers for the states of a TCP connection that it tracks. Lower ones are opening, higher ones closing.
	synSent, established = 1, 3
	// IPCTNL_MSG_CT_GET in linux/netfilter/nfnetlink_conntrack.h.
	getFlows = 1
	// How long the peers have to answer a provoked reset before this container's network is gone.
	resetTime = 200 * time.Millisecond
)

func instanceOf(flow conntrack.Flow) netip.Addr {
	return flow.TupleReply.IP.SourceAddress
}

// isOpen is false for this container's own connections, such as health checks.
func isOpen(flow conntrack.Flow) bool {
	isForwarded := instanceOf(flow) != flow.TupleOrig.IP.DestinationAddress
	return isForwarded && flow.ProtoInfo.TCP != nil && flow.ProtoInfo.TCP.State <= established
}

// countConnections returns the number of open TCP connections of each instance that has any.
func countConnections() (map[netip.Addr]int, error) {
	counts := map[netip.Addr]int{}
	return counts, eachFlow(func(flow conntrack.Flow) {
		if isOpen(flow) {
			counts[instanceOf(flow)]++
		}
	})
}

// forgetFlowsExcept lets the kernel choose a target again for UDP flows and for unanswered connection attempts, which would
// otherwise stay with an instance that is gone.
func forgetFlowsExcept(targets []netip.Addr) error {
	isStranded := func(flow conntrack.Flow) bool {
		isAnswered := flow.ProtoInfo.TCP != nil && flow.ProtoInfo.TCP.State != synSent
		return !isAnswered && !instanceOf(flow).IsLoopback() && !slices.Contains(targets, instanceOf(flow))
	}
	return forgetFlows(isStranded, func(conntrack.Flow) error { return nil })
}

// resetConnections tells both ends of each connection that it ends with this container. Otherwise an idle client would
// not notice, and a database would keep its locks. The rules must have no targets.
func resetConnections() error {
	var lastReset time.Time
	err := forgetFlows(isOpen, func(flow conntrack.Flow) error {
		lastReset = time.Now()
		return errors.Join(provokeReset(flow.TupleOrig), provokeReset(flow.TupleReply))
	})
	time.Sleep(time.Until(lastReset.Add(resetTime)))
	return err
}

// provokeReset resets the socket that sends these packets to this container. A reset needs the right sequence number,
// which conntrack does not tell. But the peer answers a SYN on an open connection with an ACK that has the number (RFC 5961,
// section 4), and this container's kernel answers that with the reset.
func provokeReset(packets conntrack.Tuple) error {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer unix.Close(socket)
	own := &unix.SockaddrInet4{Addr: packets.IP.DestinationAddress.As4(), Port: int(packets.Proto.DestinationPort)}
	peer := &unix.SockaddrInet4{Addr: packets.IP.SourceAddress.As4(), Port: int(packets.Proto.SourcePort)}
	if err := unix.Bind(socket, own); err != nil {
		return err
	}
	if err := unix.Connect(socket, peer); !errors.Is(err, unix.EINPROGRESS) {
		return err
	}
	return nil
}

// forgetFlows deletes the selected flows, and calls afterwards for each. It carries on after an error, and returns the first.
func forgetFlows(isSelected func(conntrack.Flow) bool, afterwards func(conntrack.Flow) error) error {
	kernel, err := conntrack.Dial(nil)
	if err != nil {
		return err
	}
	defer kernel.Close()
	var failure error
	err = eachFlow(func(flow conntrack.Flow) {
		if !isSelected(flow) {
			return
		}
		if err := kernel.Delete(flow); !errors.Is(err, unix.ENOENT) {
			failure = cmp.Or(failure, err, afterwards(flow))
		}
	})
	return cmp.Or(err, failure)
}

// eachFlow reads one flow at a time. The table keeps closed connections for two minutes, so it may have 200,000 entries,
// and the library's Dump would take 1.5 kB for each.
func eachFlow(visit func(conntrack.Flow)) error {
	kernel, err := netlink.Dial(unix.NETLINK_NETFILTER, nil)
	if err != nil {
		return err
	}
	defer kernel.Close()
	request, err := netfilter.MarshalNetlink(netfilter.Header{
		SubsystemID: netfilter.NFSubsysCTNetlink,
		MessageType: getFlows,
		Family:      netfilter.ProtoIPv4,
		Flags:       netlink.Request | netlink.Dump,
	}, nil)
	if err != nil {
		return err
	}
	if _, err := kernel.Send(request); err != nil {
		return err
	}
	for message, err := range kernel.ReceiveIter() {
		if err != nil {
			return err
		}
		var entry conntrack.Event
		if err := entry.Unmarshal(message); err != nil {
			return err
		}
		visit(*entry.Flow)
	}
	return nil
}
