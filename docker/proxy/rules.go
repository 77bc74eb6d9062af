package main

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// rules say what the kernel does with new connections. Open connections keep their instance.
type rules struct {
	// Without targets the kernel refuses connections, as it does for any closed port.
	targets []netip.Addr
	// The ports at which a refusal means that the target has crashed since its last check. The client does not get the
	// refusal, so its kernel repeats the attempt after a second, and reaches another instance.
	retriedPorts []uint16
}

func (r rules) equal(other rules) bool {
	return slices.Equal(r.targets, other.targets) && slices.Equal(r.retriedPorts, other.retriedPorts)
}

// install replaces the rules of this container in one transaction.
func (r rules) install() error {
	kernel := &nftables.Conn{}
	table := kernel.AddTable(&nftables.Table{Name: "proxy", Family: nftables.TableFamilyIPv4})
	addChain := func(name string, kind nftables.ChainType, hook *nftables.ChainHook, priority *nftables.ChainPriority) *nftables.Chain {
		return kernel.AddChain(&nftables.Chain{Name: name, Table: table, Type: kind, Hooknum: hook, Priority: priority})
	}
	addRule := func(chain *nftables.Chain, expressions []expr.Any) {
		kernel.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: expressions})
	}
	incoming := addChain("incoming", nftables.ChainTypeNAT, nftables.ChainHookPrerouting, nftables.ChainPriorityNATDest)
	outgoing := addChain("outgoing", nftables.ChainTypeNAT, nftables.ChainHookPostrouting, nftables.ChainPriorityNATSource)
	local := addChain("local", nftables.ChainTypeFilter, nftables.ChainHookInput, nftables.ChainPriorityFilter)
	forwarded := addChain("forwarded", nftables.ChainTypeFilter, nftables.ChainHookForward, nftables.ChainPriorityFilter)
	kernel.FlushTable(table)

	addRule(local, dropInvalid())
	for _, port := range r.retriedPorts {
		addRule(forwarded, dropRefusals(port))
	}
	if len(r.targets) > 0 {
		// One rule with a map: the kernel acknowledges each rule, and 200 acknowledgements overflow the socket's buffer.
		targets := &nftables.Set{
			Table: table, Anonymous: true, Constant: true, IsMap: true,
			KeyType: nftables.TypeInteger, DataType: nftables.TypeIPAddr,
		}
		if err := kernel.AddSet(targets, numbered(r.targets)); err != nil {
			return err
		}
		addRule(incoming, forwardToAnyOf(targets, len(r.targets)))
		addRule(outgoing, masquerade())
	}
	return kernel.Flush()
}

func numbered(targets []netip.Addr) []nftables.SetElement {
	elements := make([]nftables.SetElement, len(targets))
	for index, target := range targets {
		elements[index] = nftables.SetElement{Key: hostOrder(uint32(index)), Val: target.AsSlice()}
	}
	return elements
}

func forwardToAnyOf(targets *nftables.Set, count int) []expr.Any {
	return []expr.Any{
		&expr.Numgen{Register: 1, Type: unix.NFT_NG_RANDOM, Modulus: uint32(count)},
		&expr.Lookup{SourceRegister: 1, DestRegister: 1, IsDestRegSet: true, SetName: targets.Name, SetID: targets.ID},
		&expr.NAT{Type: expr.NATTypeDestNAT, Family: unix.NFPROTO_IPV4, RegAddrMin: 1},
	}
}

// Client and instance share a network, so replies come back here only if the connection has this container's address.
// Docker has rules of its own for its DNS on loopback.
func masquerade() []expr.Any {
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyOIFNAME, Register: 1},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: []byte("lo\x00")},
		&expr.Masq{FullyRandom: true},
	}
}

// A packet that conntrack calls invalid, such as a late duplicate, is not translated. This container would answer it with
// a reset, which ends the connection: https://github.com/kubernetes/kubernetes/issues/74839
func dropInvalid() []expr.Any {
	return []expr.Any{
		&expr.Ct{Key: expr.CtKeySTATE, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: hostOrder(expr.CtStateBitINVALID)},
		&expr.Verdict{Kind: expr.VerdictDrop},
	}
}

// A refusal has the flags RST and ACK, and the sequence number 0: RFC 9293, section 3.10.7.1. It makes conntrack forget
// the attempt, even if it is dropped.
func dropRefusals(port uint16) []expr.Any {
	const sourcePortOffset, sequenceOffset, flagsOffset = 0, 4, 13
	const rstAndAck = 0x14
	headerHas := func(offset uint32, value []byte) []expr.Any {
		return []expr.Any{
			&expr.Payload{Base: expr.PayloadBaseTransportHeader, Offset: offset, Len: uint32(len(value)), DestRegister: 1},
			&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: value},
		}
	}
	return slices.Concat(
		[]expr.Any{
			&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
			&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{unix.IPPROTO_TCP}},
		},
		headerHas(flagsOffset, []byte{rstAndAck}),
		headerHas(sourcePortOffset, binary.BigEndian.AppendUint16(nil, port)),
		headerHas(sequenceOffset, make([]byte, 4)),
		[]expr.Any{&expr.Verdict{Kind: expr.VerdictDrop}},
	)
}

func hostOrder(number uint32) []byte {
	return binary.NativeEndian.AppendUint32(nil, number)
}

// checkKernel uses every kind of rule and query once. It needs a container of its own.
func checkKernel() error {
	sample := rules{targets: []netip.Addr{netip.MustParseAddr("192.0.2.1")}, retriedPorts: []uint16{1}}
	if err := sample.install(); err != nil {
		return fmt.Errorf("the kernel refuses the NAT rules: %w", err)
	}
	if _, err := countConnections(); err != nil {
		return fmt.Errorf("the kernel does not list its connections: %w", err)
	}
	return nil
}
