package main

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/exit"
)

const connectTimeout = 5 * time.Second

// connect joins its standard input and output to a TCP connection, for an address that only this container reaches. It
// exits when either side closes. lib/docker/tunnel.ts reads its output.
func connect(arguments []string) int {
	if len(arguments) != 1 {
		return exit.Usage("connect HOST:PORT")
	}
	connection, err := net.DialTimeout("tcp", arguments[0], connectTimeout)
	if err != nil {
		fmt.Println("tunnel: failed:", connectionError(err))
		return 1
	}
	fmt.Println("tunnel: connected")
	closed := make(chan struct{})
	forward := func(to io.Writer, from io.Reader) {
		// The wrappers keep io.Copy from using splice, which locks a pipe while it waits for the socket.
		io.Copy(struct{ io.Writer }{to}, struct{ io.Reader }{from})
		closed <- struct{}{}
	}
	go forward(connection, os.Stdin)
	go forward(os.Stdout, connection)
	<-closed
	return 0
}

// connectionError returns the reason without the address.
func connectionError(err error) string {
	var number syscall.Errno
	var lookup *net.DNSError
	switch {
	case errors.As(err, &number):
		return number.Error()
	case errors.As(err, &lookup):
		return lookup.Err
	case os.IsTimeout(err):
		return "connection timed out"
	}
	return err.Error()
}

// connectToAgent is connect for the RPC of this container's agent. It first prints each file at or directly in the given
// paths as a line "file BASE64 PATH", and then the RPC token as a line "token TOKEN".
func connectToAgent(paths []string) int {
	for _, root := range paths {
		filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.IsDir() && path != root {
				return fs.SkipDir
			}
			if err == nil && entry.Type().IsRegular() {
				content, _ := os.ReadFile(path)
				fmt.Println("file", base64.StdEncoding.EncodeToString(content), path)
			}
			return nil
		})
	}
	token, err := os.ReadFile(container.TokenPath)
	if err != nil {
		fmt.Println("tunnel: failed:", err)
		return 1
	}
	fmt.Println("token", strings.TrimSpace(string(token)))
	return connect([]string{container.RPCAddress()})
}
