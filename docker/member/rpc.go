package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"time"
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

// A client connects when it needs to, also after an error. It is for one goroutine.
type client struct {
	Address, TokenPath string
	keepsConnection    bool
	// Nil while it is not connected.
	connection *net.TCPConn
	responses  *decoder
}

// local returns a client of this container's agent that connects for each command.
func local() *client { return &client{Address: rpcAddress(), TokenPath: tokenPath} }

// newSession is local for polling. It keeps its connection, because the agent logs each new one.
func newSession() *client {
	session := local()
	session.keepsConnection = true
	return session
}

// call runs one command. The request or the response is nil if the command has no such body.
func (c *client) call(command string, request, response any) error {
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

func (c *client) connect() error {
	if c.connection != nil {
		return nil
	}
	token, err := readToken(c.TokenPath)
	if err != nil {
		return err
	}
	connection, err := net.Dial("tcp", c.Address)
	if err != nil {
		return err
	}
	c.connection, c.responses = connection.(*net.TCPConn), newDecoder(bufio.NewReader(connection))
	if err := c.exchange("handshake", struct{ Version int }{1}, nil); err != nil {
		return err
	}
	return c.exchange("auth", struct{ AuthKey string }{token}, nil)
}

func (c *client) exchange(command string, request, response any) error {
	packed := pack(nil, requestHeader{Command: command})
	if request != nil {
		packed = pack(packed, request)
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
func (c *client) disconnect() {
	if c.connection != nil {
		c.connection.CloseWrite()
		io.Copy(io.Discard, c.connection)
		c.connection.Close()
		c.connection = nil
	}
}

func readToken(path string) (string, error) {
	token, err := os.ReadFile(path)
	return strings.TrimSpace(string(token)), err
}
