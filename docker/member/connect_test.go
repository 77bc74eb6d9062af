package main

import (
	"bufio"
	"encoding/base64"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/expect"
)

func TestATunnelCarriesBytesBothWaysAfterItsHeader(t *testing.T) {
	inSandbox(t)
	server, err := net.Listen("tcp", "127.0.0.1:0")
	expect.NoError(t, err)
	defer server.Close()
	go func() {
		if connection, err := server.Accept(); err == nil {
			line, _ := bufio.NewReader(connection).ReadString('\n')
			io.WriteString(connection, strings.ToUpper(line))
			connection.Close()
		}
	}()
	c := newContainer(t)
	c.env = []string{"SERF_RPC_ADDR=" + server.Addr().String()}
	c.write(container.TokenPath, rpcToken+"\n", 0o444)
	c.write("/files/a b", "two\nlines", 0o444)

	command := c.command(container.OwnPath, "rpc", "/files", "/missing")
	input, err := command.StdinPipe()
	expect.NoError(t, err)
	var output strings.Builder
	command.Stdout = &output
	expect.NoError(t, command.Start())
	defer time.AfterFunc(patience, func() { command.Process.Kill() }).Stop()
	io.WriteString(input, "hello\n")
	expect.NoError(t, command.Wait())
	file := "file " + base64.StdEncoding.EncodeToString([]byte("two\nlines")) + " /files/a b\n"
	expect.Equal(t, "the output", output.String(), file+"token "+rpcToken+"\ntunnel: connected\nHELLO\n")
}

func TestATunnelThatFailsSaysWhy(t *testing.T) {
	inSandbox(t)
	c := newContainer(t)
	expect.Equal(t, "a closed port", c.run("connect", "127.0.0.9:1"), outcome{1, "tunnel: failed: connection refused\n", ""})
	expect.Equal(t, "no token", c.run("rpc"), outcome{1, "tunnel: failed: open " + container.TokenPath + ": no such file or directory\n", ""})
}
