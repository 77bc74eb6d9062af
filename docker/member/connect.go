package main

import (
	"encoding/base64"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/exit"
	"serf-member/internal/logs"
	"serf-member/internal/wait"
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
		fmt.Println("tunnel: failed:", strings.Replace(logs.CauseOf(err), "i/o timeout", "connection timed out", 1))
		return 1
	}
	fmt.Println("tunnel: connected")
	forward := func(to io.Writer, from io.Reader) <-chan struct{} {
		// The wrappers keep io.Copy from using splice, which locks a pipe while it waits for the socket.
		return wait.Start(func() { io.Copy(struct{ io.Writer }{to}, struct{ io.Reader }{from}) })
	}
	select {
	case <-forward(connection, os.Stdin):
	case <-forward(os.Stdout, connection):
	}
	return 0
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
	token, err := disk.ReadWord(container.TokenPath)
	if err != nil {
		fmt.Println("tunnel: failed:", err)
		return 1
	}
	fmt.Println("token", token)
	return connect([]string{container.RPCAddress()})
}
