package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net"
	"net/netip"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	// An abstract socket, which only the processes of this container reach.
	controlSocket = "@proxy"
	// The last route, for when the container restarts.
	routeFile     = "/state/route.json"
	checkInterval = time.Second
	// The reply to a route that has taken effect; any other one is an error message.
	accepted = "ok"
)

type server struct {
	group     string
	mutex     sync.Mutex
	instances []*instance
	// What the kernel's rules forward to.
	targets []netip.Addr
}

func serve(group string) error {
	running := &server{group: group}
	if err := forwardTo(nil); err != nil {
		return fmt.Errorf("the host's kernel refuses NAT rules, which need nftables: %w", err)
	}
	route, err := os.ReadFile(routeFile)
	if err == nil {
		err = running.setRoute(route)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Print(err)
	}
	listener, err := net.Listen("unix", controlSocket)
	if err != nil {
		return err
	}
	go running.acceptRoutes(listener)
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	for {
		select {
		case <-stop:
			return nil
		case <-time.After(checkInterval):
		}
		running.mutex.Lock()
		if err := running.update(); err != nil {
			log.Print(err)
		}
		running.mutex.Unlock()
	}
}

func (s *server) acceptRoutes(listener net.Listener) {
	for {
		connection, err := listener.Accept()
		if err != nil {
			log.Fatal(err)
		}
		route, err := io.ReadAll(connection)
		if err == nil {
			err = s.setRoute(route)
		}
		if err == nil {
			err = errors.Join(os.WriteFile(routeFile+".new", route, 0o600), os.Rename(routeFile+".new", routeFile))
		}
		if err == nil {
			fmt.Fprint(connection, accepted)
		} else {
			fmt.Fprint(connection, err)
		}
		connection.Close()
	}
}

func (s *server) setRoute(route []byte) error {
	var endpoints []endpoint
	if err := json.Unmarshal(route, &endpoints); err != nil {
		return err
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	previous := s.instances
	s.instances = nil
	for _, wanted := range endpoints {
		next := &instance{endpoint: wanted}
		if at := slices.IndexFunc(previous, func(known *instance) bool { return known.endpoint == wanted }); at >= 0 {
			next = previous[at]
		}
		s.instances = append(s.instances, next)
	}
	return s.update()
}

// update checks the instances, and changes the kernel's rules if that leads to other targets. The caller holds the mutex.
func (s *server) update() error {
	var checks sync.WaitGroup
	for _, checked := range s.instances {
		checks.Go(func() { checked.refresh(s.group) })
	}
	checks.Wait()
	targets := targetsAmong(s.instances)
	if slices.Equal(targets, s.targets) {
		return nil
	}
	if err := forwardTo(targets); err != nil {
		return err
	}
	s.targets = targets
	log.Printf("%s forwards to %v", s.group, targets)
	return forgetFlowsExcept(targets)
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
