// Package serfrpc speaks the agent's RPC.
package serfrpc

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/msgpack"
)

// This program speaks Serf's RPC itself. Serf's command line would have the token in its environment, and keys in its
// arguments. The protocol: https://github.com/hashicorp/serf/blob/v0.11.0/docs/agent/rpc.html.markdown

// The agent runs one join at a time, and waits 10 s for each address that does not answer.
const rpcTimeout = 2 * time.Minute

type requestHeader struct {
	Command string
	Seq     uint64
}

type responseHeader struct {
	Seq   uint64
	Error string
}

var errIncomplete = errors.New("the agent's response is incomplete")

// A Client connects when it needs to, also after an error. It is for one goroutine.
type Client struct {
	Address, TokenPath string
	keepsConnection    bool
	// Nil while it is not connected.
	connection *net.TCPConn
	responses  *msgpack.Decoder
}

// Local returns a client of this container's agent that connects for each command.
func Local() *Client { return &Client{Address: container.RPCAddress(), TokenPath: container.TokenPath} }

// NewSession is local for polling. It keeps its connection, because the agent logs each new one.
func NewSession() *Client {
	session := Local()
	session.keepsConnection = true
	return session
}

// Call runs one command. The request or the response is nil if the command has no such body.
func (c *Client) Call(command string, request, response any) error {
	err := c.connect()
	if err == nil {
		err = c.exchange(command, request, response)
	}
	if err != nil || !c.keepsConnection {
		c.disconnect()
	}
	if err != nil {
		return fmt.Errorf("serf %s: %w", command, err)
	}
	return nil
}

func (c *Client) connect() error {
	if c.connection != nil {
		return nil
	}
	token, err := disk.ReadWord(c.TokenPath)
	if err != nil {
		return err
	}
	connection, err := net.Dial("tcp", c.Address)
	if err != nil {
		return err
	}
	c.connection, c.responses = connection.(*net.TCPConn), msgpack.NewDecoder(bufio.NewReader(connection))
	if err := c.exchange("handshake", struct{ Version int }{1}, nil); err != nil {
		return err
	}
	return c.exchange("auth", struct{ AuthKey string }{token}, nil)
}

func (c *Client) exchange(command string, request, response any) error {
	packed := msgpack.Append(nil, requestHeader{Command: command})
	if request != nil {
		packed = msgpack.Append(packed, request)
	}
	c.connection.SetDeadline(time.Now().Add(rpcTimeout))
	if _, err := c.connection.Write(packed); err != nil {
		return err
	}
	var header responseHeader
	err := c.responses.Decode(&header)
	if header.Error != "" {
		return errors.New(strings.TrimSpace(header.Error))
	}
	if err == nil && response != nil {
		err = c.responses.Decode(response)
	}
	if errors.Is(err, io.EOF) {
		return errIncomplete
	}
	return err
}

// disconnect lets the agent close first. Unread data would reset the connection, which the agent logs as an error.
func (c *Client) disconnect() {
	if c.connection != nil {
		c.connection.CloseWrite()
		io.Copy(io.Discard, c.connection)
		c.connection.Close()
		c.connection = nil
	}
}

// UseToken puts the RPC token into the environment of this process, if its user may read the token.
func UseToken() {
	if token, err := disk.ReadWord(container.TokenPath); err == nil {
		os.Setenv("SERF_RPC_AUTH", token)
	}
}
