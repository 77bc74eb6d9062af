package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"net/netip"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	// The last route, for when the container restarts.
	routeFile     = "/state/route.json"
	checkInterval = time.Second
)

type server struct {
	group string
	// Empty if the container has the group's own name.
	alias  string
	lookUp lookup
	// Guards the instances, and is held while they are checked.
	mutex sync.Mutex
	// Nil until a release has sent a route.
	instances []*instance
	kernel    forwarder
}

func serve(group, alias string) error {
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	networks, err := ownNetworks()
	if err != nil {
		return err
	}
	if err := (rules{}).install(); err != nil {
		return fmt.Errorf("the host's kernel refuses NAT rules, which need nftables: %w", err)
	}
	running := &server{group: group, alias: alias, lookUp: lookupAt(dockerDNS, networks)}
	route, err := os.ReadFile(routeFile)
	if err == nil {
		err = running.setRoute(route)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Print(err)
	}
	go running.watch()
	go func() { log.Fatal(acceptRoutes(running.setAndSaveRoute)) }()
	<-stop
	return running.kernel.shutDown()
}

func (s *server) watch() {
	for {
		s.mutex.Lock()
		if err := s.update(); err != nil {
			log.Print(err)
		}
		s.mutex.Unlock()
		time.Sleep(checkInterval)
	}
}

func (s *server) setAndSaveRoute(route []byte) error {
	if err := s.setRoute(route); err != nil {
		return err
	}
	if err := os.WriteFile(routeFile+".new", route, 0o600); err != nil {
		return err
	}
	return os.Rename(routeFile+".new", routeFile)
}

func (s *server) setRoute(route []byte) error {
	var endpoints []endpoint
	if err := json.Unmarshal(route, &endpoints); err != nil {
		return err
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	previous := s.instances
	s.instances = make([]*instance, len(endpoints))
	for index, wanted := range endpoints {
		next := &instance{}
		isSame := func(known *instance) bool {
			return known.Container == wanted.Container && known.healthCheck == wanted.healthCheck
		}
		if at := slices.IndexFunc(previous, isSame); at >= 0 {
			next = previous[at]
		}
		next.endpoint = wanted
		s.instances[index] = next
	}
	return s.update()
}

// update checks the instances, and has the kernel forward to the right ones. The caller holds the mutex.
func (s *server) update() error {
	// A proxy that replaces another one must work even if the `up` fails before its release. No candidate runs by then.
	if s.instances == nil {
		targets, isKnown := runningInstances(s.group, s.alias, s.lookUp)
		if !isKnown {
			return nil
		}
		return s.kernel.apply(rules{targets: targets})
	}
	var checks sync.WaitGroup
	for _, checked := range s.instances {
		checks.Go(func() { checked.refresh(s.group, s.lookUp) })
	}
	checks.Wait()
	return s.kernel.apply(rulesFor(s.instances))
}

// A forwarder changes the kernel's rules. It has a mutex of its own, so that a stop does not wait for health checks.
type forwarder struct {
	mutex   sync.Mutex
	applied rules
}

func (f *forwarder) apply(next rules) error {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if next.equal(f.applied) {
		return nil
	}
	if err := next.install(); err != nil {
		return err
	}
	previous := f.applied.targets
	f.applied = next
	log.Printf("forwarding to %v", next.targets)
	// Flows that began without a target lead to this container itself.
	hasLeft := func(target netip.Addr) bool { return !slices.Contains(next.targets, target) }
	if len(previous) == 0 || slices.ContainsFunc(previous, hasLeft) {
		return forgetFlowsExcept(next.targets)
	}
	return nil
}

// shutDown ends all connections. It keeps the mutex, so that no rule changes afterwards.
func (f *forwarder) shutDown() error {
	f.mutex.Lock()
	if err := (rules{}).install(); err != nil {
		return err
	}
	return resetConnections()
}
