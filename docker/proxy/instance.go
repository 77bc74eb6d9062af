package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	checkTimeout = 2 * time.Second
	agentTimeout = 500 * time.Millisecond
	// A single failed check may only mean that the host was busy.
	toleratedFailures = 1
	// In bytes. A status line is far shorter.
	maxStatusLength = 1024
)

// An endpoint is an instance as lib/apps/groupProxy.ts describes it.
type endpoint struct {
	// The container's name in Docker's DNS. Its address changes when it restarts.
	Container string
	healthCheck
	// Whether the instance gets connections only if the others are worse off.
	IsStandby bool
}

type healthCheck struct {
	// If 0, the instance is ready as soon as it runs.
	Port uint16
	// The request. Without a path, the instance only has to accept a connection.
	Path, Host string
	// The port of its health agent; 0 if it has none.
	AgentPort uint16
}

type instance struct {
	endpoint
	// Invalid while the container does not run.
	address  netip.Addr
	isReady  bool
	failures int
	// Whether the instance fails its health command.
	isReportedDown bool
}

// rulesFor forwards to the instances that are ready. If none is, it forwards to all that run: their clients then get the
// app's own error, and still reach its other ports. In both cases standbys come second.
func rulesFor(instances []*instance) rules {
	for _, wanted := range []struct{ isReady, isStandby bool }{{true, false}, {true, true}, {false, false}, {false, true}} {
		var chosen rules
		for _, i := range instances {
			if !i.address.IsValid() || i.isReady != wanted.isReady || i.IsStandby != wanted.isStandby {
				continue
			}
			chosen.targets = append(chosen.targets, i.address)
			if i.isReady && i.Port != 0 && len(instances) > 1 && !slices.Contains(chosen.retriedPorts, i.Port) {
				chosen.retriedPorts = append(chosen.retriedPorts, i.Port)
			}
		}
		if len(chosen.targets) > 0 {
			return chosen
		}
	}
	return rules{}
}

// refresh finds the instance's address, and runs its health check.
func (i *instance) refresh(group string, lookUp lookup) {
	addresses := lookUp(i.Container)
	if len(addresses) == 0 {
		// The group's name is this container's own. If that is unknown too, the DNS is down, and says nothing about the instance.
		if len(lookUp(group)) == 0 {
			return
		}
		addresses = lookUp(i.Container)
	}
	if len(addresses) == 0 {
		*i = instance{endpoint: i.endpoint}
		return
	}
	if addresses[0] != i.address {
		*i = instance{endpoint: i.endpoint, address: addresses[0]}
	}
	if i.askAgent(); i.isReportedDown {
		i.isReady = false
	} else if err := i.run(i.address); err == nil {
		i.isReady, i.failures = true, 0
	} else if i.failures++; i.failures > toleratedFailures || errors.Is(err, unix.ECONNREFUSED) {
		i.isReady = false
	}
}

// askAgent keeps the last verdict if the agent is slow. There is no agent until the health command has failed once.
func (i *instance) askAgent() {
	if i.AgentPort == 0 {
		return
	}
	connection, err := net.DialTimeout("tcp", netip.AddrPortFrom(i.address, i.AgentPort).String(), agentTimeout)
	var verdict string
	if err == nil {
		defer connection.Close()
		_ = connection.SetDeadline(time.Now().Add(agentTimeout))
		_, err = fmt.Fscan(io.LimitReader(connection, maxStatusLength), &verdict)
	}
	if err == nil || errors.Is(err, unix.ECONNREFUSED) {
		i.isReportedDown = verdict == "down"
	}
}

func (c healthCheck) run(address netip.Addr) error {
	target := netip.AddrPortFrom(address, c.Port).String()
	switch {
	case c.Port == 0:
		return nil
	case c.Path == "":
		return checkPort(target)
	default:
		return c.request(target)
	}
}

// checkPort resets the connection instead of completing the handshake, so the app never sees it. MySQL blocks an address
// after 100 connections without a login, and all its clients have this one.
func checkPort(target string) error {
	dialer := net.Dialer{Timeout: checkTimeout, Control: func(_, _ string, raw syscall.RawConn) error {
		// The kernel then holds the handshake's last ACK back, to send it with the first data.
		return raw.Control(func(socket uintptr) { _ = unix.SetsockoptInt(int(socket), unix.IPPROTO_TCP, unix.TCP_QUICKACK, 0) })
	}}
	connection, err := dialer.Dial("tcp", target)
	if err != nil {
		return err
	}
	return errors.Join(connection.(*net.TCPConn).SetLinger(0), connection.Close())
}

func (c healthCheck) request(target string) error {
	connection, err := net.DialTimeout("tcp", target, checkTimeout)
	if err != nil {
		return err
	}
	defer connection.Close()
	_ = connection.SetDeadline(time.Now().Add(checkTimeout))
	fmt.Fprintf(connection, "GET %s HTTP/1.1\r\nhost: %s\r\nconnection: close\r\n\r\n", c.Path, c.Host)
	var version string
	var status int
	if _, err := fmt.Fscanf(io.LimitReader(connection, maxStatusLength), "HTTP/%s %d", &version, &status); err != nil {
		return err
	}
	if status >= 400 {
		return fmt.Errorf("status %d", status)
	}
	return nil
}

// runningInstances returns the group's instances for a proxy that has no route yet; false if the DNS is down.
// components/apps/instanceArgs.ts and groupProxies.ts give the containers these aliases.
func runningInstances(group, alias string, lookUp lookup) ([]netip.Addr, bool) {
	// Instances that predate the proxies have the group's own name, and so do the proxies on other engines.
	addresses := slices.Concat(lookUp("instances."+group), lookUp(group))
	proxies := lookUp("proxies." + group)
	addresses = slices.DeleteFunc(addresses, func(address netip.Addr) bool { return slices.Contains(proxies, address) })
	// The alias may be the previous name of a group that has been renamed.
	if len(addresses) == 0 && alias != "" {
		addresses = lookUp("instances." + alias)
	}
	slices.SortFunc(addresses, netip.Addr.Compare)
	return addresses, len(proxies) > 0
}
