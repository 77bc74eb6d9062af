package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/ti-mo/conntrack"
	"golang.org/x/sys/unix"
)

// forwardTo replaces the NAT rules of this container in one transaction. Open connections keep their instance. Without
// targets the kernel refuses connections, as it does for any closed port.
func forwardTo(targets []netip.Addr) error {
	kernel := &nftables.Conn{}
	table := kernel.AddTable(&nftables.Table{Name: "proxy", Family: nftables.TableFamilyIPv4})
	addChain := func(name string, hook *nftables.ChainHook, priority *nftables.ChainPriority) *nftables.Chain {
		return kernel.AddChain(&nftables.Chain{
			Name: name, Table: table, Type: nftables.ChainTypeNAT, Hooknum: hook, Priority: priority,
		})
	}
	incoming := addChain("incoming", nftables.ChainHookPrerouting, nftables.ChainPriorityNATDest)
	outgoing := addChain("outgoing", nftables.ChainHookPostrouting, nftables.ChainPriorityNATSource)
	kernel.FlushTable(table)
	for index, target := range targets {
		// Each rule takes its share of the connections that the earlier ones have left, and the last one takes all.
		share := math.MaxUint32 / uint32(len(targets)-index)
		kernel.AddRule(&nftables.Rule{Table: table, Chain: incoming, Exprs: []expr.Any{
			&expr.Meta{Key: expr.MetaKeyPRANDOM, Register: 1},
			&expr.Cmp{Op: expr.CmpOpLte, Register: 1, Data: binary.BigEndian.AppendUint32(nil, share)},
			&expr.Immediate{Register: 1, Data: target.AsSlice()},
			&expr.NAT{Type: expr.NATTypeDestNAT, Family: unix.NFPROTO_IPV4, RegAddrMin: 1},
		}})
	}
	// Client and instance share a network, so replies come back here only if the connection has this container's address.
	// Docker has rules of its own for its DNS on loopback.
	kernel.AddRule(&nftables.Rule{Table: table, Chain: outgoing, Exprs: []expr.Any{
		&expr.Meta{Key: expr.MetaKeyOIFNAME, Register: 1},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: []byte("lo\x00")},
		&expr.Masq{FullyRandom: true},
	}})
	return kernel.Flush()
}

// The kernel's numbers for the states of a TCP connection that it tracks. Lower ones are opening, higher ones closing.
const synSent, established = 1, 3

func instanceOf(flow conntrack.Flow) netip.Addr {
	return flow.TupleReply.IP.SourceAddress
}

// forgetFlowsExcept lets the kernel choose a target again for UDP flows and for unanswered connection attempts, which would
// otherwise stay with an instance that is gone.
func forgetFlowsExcept(targets []netip.Addr) error {
	return eachFlow(func(kernel *conntrack.Conn, flow conntrack.Flow) error {
		isAnswered := flow.ProtoInfo.TCP != nil && flow.ProtoInfo.TCP.State != synSent
		if isAnswered || instanceOf(flow).IsLoopback() || slices.Contains(targets, instanceOf(flow)) {
			return nil
		}
		if err := kernel.Delete(flow); !errors.Is(err, unix.ENOENT) {
			return err
		}
		return nil
	})
}

func printConnections() error {
	return eachFlow(func(_ *conntrack.Conn, flow conntrack.Flow) error {
		isForwarded := instanceOf(flow) != flow.TupleOrig.IP.DestinationAddress
		if tcp := flow.ProtoInfo.TCP; isForwarded && tcp != nil && tcp.State <= established {
			fmt.Println(instanceOf(flow))
		}
		return nil
	})
}

func eachFlow(work func(*conntrack.Conn, conntrack.Flow) error) error {
	kernel, err := conntrack.Dial(nil)
	if err != nil {
		return err
	}
	defer kernel.Close()
	flows, err := kernel.Dump(nil)
	for _, flow := range flows {
		err = errors.Join(err, work(kernel, flow))
	}
	return err
}
