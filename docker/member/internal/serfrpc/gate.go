package serfrpc

// An agent that has not joined yet accepts an event, and reports success. But the event gets a Lamport time of the
// agent's own, which the cluster has long passed, so other members drop it. A query reaches nobody. Serf cannot be told
// to refuse either. So beside a workload, this program takes the RPC address, and passes everything on to the agent
// except events and queries before the join. Those wait briefly, and are then refused: the join may be waiting for a
// port that their sender opens only afterwards.

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"net/netip"
	"sync"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/msgpack"
	"serf-member/internal/wait"
)

const (
	// How long an event or a query waits for the join.
	joinPatience = 5 * time.Second
	notJoined    = "the member has not joined the cluster yet, so no other member would get this; send it later, or set workload.joinFirst"
	// Far more than Serf's limits allow for a request, or than an agent has to tell before its join.
	maxValueSize = 256 << 10
)

// AddressBehindGate returns another loopback address with the RPC port, so that the workload loses no further port.
func AddressBehindGate() string {
	public, _ := netip.ParseAddrPort(container.RPCAddress())
	address := public.Addr().As4()
	address[1]++
	return netip.AddrPortFrom(netip.AddrFrom4(address), public.Port()).String()
}

// OpenGate accepts connections for as long as the agent does.
func OpenGate(agentExited, joined <-chan struct{}) error {
	for {
		if connection, err := net.Dial("tcp", AddressBehindGate()); err == nil {
			connection.Close()
			break
		}
		if wait.ClosesWithin(agentExited, 20*time.Millisecond) {
			return nil
		}
	}
	listener, err := net.Listen("tcp", container.RPCAddress())
	if err != nil {
		return err
	}
	go func() {
		<-agentExited
		listener.Close()
	}()
	go func() {
		for !wait.IsClosed(agentExited) {
			if client, err := listener.Accept(); err == nil {
				go passGate(client.(*net.TCPConn), joined)
			} else {
				time.Sleep(100 * time.Millisecond)
			}
		}
	}()
	return nil
}

// passGate serves one client until the agent closes the connection, which it does after the client has.
func passGate(client *net.TCPConn, joined <-chan struct{}) {
	defer client.Close()
	connection, err := net.Dial("tcp", AddressBehindGate())
	if err != nil {
		return
	}
	defer connection.Close()
	var onRequest, onResponse rewrite
	if !wait.IsClosed(joined) {
		early := &earlyClient{joined: joined}
		onRequest, onResponse = early.onRequest, early.onResponse
	}
	go func() {
		copyValues(connection, client, onRequest)
		connection.(*net.TCPConn).CloseWrite()
	}()
	copyValues(client, connection, onResponse)
}

// An anyHeader is that of a request or of a response. A body has none of its fields.
type anyHeader struct {
	Command, Error string
	Seq            *uint64
}

// A rewrite returns what to pass on for a header or a body, or nil to pass it on as it is.
type rewrite func(value anyHeader) []byte

// An earlyClient has connected before the join.
type earlyClient struct {
	joined <-chan struct{}
	// What replaces the body of the request whose header was the last value.
	nextBody []byte
	// The sequence numbers of the refused requests that have no response yet.
	refused sync.Map
}

// onRequest replaces a refused request with one that does nothing: it stops a stream that does not exist. The agent's
// response to it has the right place among the others, and the connection stays usable.
func (c *earlyClient) onRequest(value anyHeader) (replacement []byte) {
	if replacement, c.nextBody = c.nextBody, nil; replacement != nil {
		return replacement
	}
	if value.Seq == nil || value.Command != "event" && value.Command != "query" || wait.ClosesWithin(c.joined, joinPatience) {
		return nil
	}
	c.refused.Store(*value.Seq, true)
	c.nextBody = msgpack.Append(nil, struct{ Stop uint64 }{*value.Seq})
	return msgpack.Append(nil, requestHeader{"stop", *value.Seq})
}

func (c *earlyClient) onResponse(value anyHeader) []byte {
	if value.Seq == nil {
		return nil
	}
	// An error is about the authentication, and comes first.
	if _, isRefused := c.refused.LoadAndDelete(*value.Seq); !isRefused || value.Error != "" {
		return nil
	}
	return msgpack.Append(nil, responseHeader{*value.Seq, notJoined})
}

// copyValues copies until one side fails. It leaves what it cannot decode, and all that follows, to the receiver.
func copyValues(to io.Writer, from io.Reader, change rewrite) {
	source := &io.LimitedReader{R: bufio.NewReader(from)}
	var original bytes.Buffer
	for values := msgpack.NewDecoder(io.TeeReader(source, &original)); change != nil; original.Reset() {
		source.N = maxValueSize
		var value anyHeader
		if values.Decode(&value) != nil {
			break
		}
		packed := change(value)
		if packed == nil {
			packed = original.Bytes()
		}
		if _, err := to.Write(packed); err != nil {
			return
		}
	}
	to.Write(original.Bytes())
	// With the wrappers, each connection takes this small buffer instead of one of 32 KiB or a pipe.
	io.CopyBuffer(struct{ io.Writer }{to}, struct{ io.Reader }{source.R}, make([]byte, 4096))
}
