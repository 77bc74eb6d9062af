package main

import (
	"fmt"
	"net"
	"strconv"
	"time"
)

type dependency struct {
	Host string
	Port int
}

// dependencies are the groups of the setting after; see lib/cluster/containers/dependencies.ts. A deployment starts them
// first, but after a restart of its host Docker starts all containers at once.
type dependencies struct {
	Dependencies []dependency
	// Seconds after which the workload starts although one of them does not answer.
	Timeout int
}

// await returns when each dependency has accepted a connection, or has had its time.
func (d dependencies) await() {
	for _, dependency := range d.Dependencies {
		address := net.JoinHostPort(dependency.Host, strconv.Itoa(dependency.Port))
		if acceptsConnections(address) {
			continue
		}
		what := fmt.Sprintf("%s at port %d (setting after)", dependency.Host, dependency.Port)
		logf("INFO", "the workload waits for %s", what)
		recordReadiness("its workload waits for " + what)
		for deadline := time.Now().Add(time.Duration(d.Timeout) * time.Second); !acceptsConnections(address); time.Sleep(time.Second) {
			if time.Now().After(deadline) {
				logf("WARN", "after %d s, the workload no longer waits for %s", d.Timeout, what)
				break
			}
		}
	}
}

func acceptsConnections(address string) bool {
	connection, err := net.DialTimeout("tcp", address, 2*time.Second)
	if err == nil {
		connection.Close()
	}
	return err == nil
}
