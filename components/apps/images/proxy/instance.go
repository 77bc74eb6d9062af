package main

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"
)

const (
	// Docker's DNS responds immediately for a running container. It forwards other names, which can take seconds.
	lookupTimeout = 500 * time.Millisecond
	checkTimeout  = 2 * time.Second
	// A single failed check may only mean that the host was busy.
	toleratedFailures = 1
)

// An endpoint is an instance as lib/apps/groupProxy.ts describes it.
type endpoint struct {
	// The container's name in Docker's DNS. Its address changes when it restarts.
	Container string
	// If 0, the instance is ready as soon as it runs.
	Port uint16
	// The health check's request. Without a path, the instance only has to accept a connection.
	Path, Host string
	// Whether the instance gets connections only while no other instance runs.
	IsStandby bool
}

type instance struct {
	endpoint
	// Invalid while the container does not run.
	address  netip.Addr
	isReady  bool
	failures int
}

// targetsAmong returns the addresses of the instances that are ready. If none is, it returns those of all that run: their
// clients then get the app's own error, and still reach its other ports.
func targetsAmong(instances []*instance) []netip.Addr {
	hasRegular := slices.ContainsFunc(instances, func(i *instance) bool { return i.address.IsValid() && !i.IsStandby })
	var ready, running []netip.Addr
	for _, candidate := range instances {
		if candidate.address.IsValid() && !(candidate.IsStandby && hasRegular) {
			running = append(running, candidate.address)
			if candidate.isReady {
				ready = append(ready, candidate.address)
			}
		}
	}
	if len(ready) > 0 {
		return ready
	}
	return running
}

// refresh finds the instance's address, and runs its health check.
func (i *instance) refresh(group string) {
	address := lookUp(i.Container)
	if !address.IsValid() {
		// The group's name is this container's own. If that is unknown too, the DNS is down, and says nothing about the instance.
		if !lookUp(group).IsValid() {
			return
		}
		address = lookUp(i.Container)
	}
	if address != i.address {
		*i = instance{endpoint: i.endpoint, address: address}
	}
	// A bare connection is not repeated: MySQL blocks an address after 100 of them, and all its clients have this one.
	if !address.IsValid() || i.isReady && i.Path == "" {
		return
	}
	if i.passesCheck() {
		i.isReady, i.failures = true, 0
	} else if i.failures++; i.failures > toleratedFailures {
		i.isReady = false
	}
}

func lookUp(name string) netip.Addr {
	waiting, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	// The final dot keeps the resolver from trying the host's search domains.
	addresses, err := net.DefaultResolver.LookupNetIP(waiting, "ip4", name+".")
	if err != nil {
		return netip.Addr{}
	}
	return addresses[0].Unmap()
}

func (i *instance) passesCheck() bool {
	if i.Port == 0 {
		return true
	}
	connection, err := net.DialTimeout("tcp", netip.AddrPortFrom(i.address, i.Port).String(), checkTimeout)
	if err != nil {
		return false
	}
	defer connection.Close()
	if i.Path == "" {
		return true
	}
	_ = connection.SetDeadline(time.Now().Add(checkTimeout))
	fmt.Fprintf(connection, "GET %s HTTP/1.1\r\nhost: %s\r\nconnection: close\r\n\r\n", i.Path, i.Host)
	var version string
	var status int
	_, err = fmt.Fscanf(connection, "HTTP/%s %d", &version, &status)
	return err == nil && status < 400
}
