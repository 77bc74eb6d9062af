package main

import (
	"fmt"
	"io"
	"net"
	"time"
)

const (
	// An abstract socket, which only the processes of this container reach.
	controlSocket = "@proxy"
	// The reply to a route that has taken effect; any other one is an error message.
	accepted = "ok"
)

// acceptRoutes passes each route from requestRoute to apply. It returns only if the socket fails.
func acceptRoutes(apply func(route []byte) error) error {
	listener, err := net.Listen("unix", controlSocket)
	if err != nil {
		return err
	}
	for {
		connection, err := listener.Accept()
		if err != nil {
			return err
		}
		route, err := io.ReadAll(connection)
		if err == nil {
			err = apply(route)
		}
		if err == nil {
			fmt.Fprint(connection, accepted)
		} else {
			fmt.Fprint(connection, err)
		}
		connection.Close()
	}
}

// requestRoute hands a route to the server, which may just be starting.
func requestRoute(route string) error {
	address := &net.UnixAddr{Net: "unix", Name: controlSocket}
	connection, err := net.DialUnix("unix", nil, address)
	for deadline := time.Now().Add(5 * time.Second); err != nil && time.Now().Before(deadline); {
		time.Sleep(20 * time.Millisecond)
		connection, err = net.DialUnix("unix", nil, address)
	}
	if err != nil {
		return err
	}
	defer connection.Close()
	if _, err := io.WriteString(connection, route); err != nil {
		return err
	}
	if err := connection.CloseWrite(); err != nil {
		return err
	}
	reply, err := io.ReadAll(connection)
	if err == nil && string(reply) != accepted {
		err = fmt.Errorf("the route was not applied: %s", reply)
	}
	return err
}
