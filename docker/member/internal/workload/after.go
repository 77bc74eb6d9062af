package workload

import (
	"fmt"
	"net"
	"strconv"
	"time"

	"serf-member/internal/logs"
)

type Dependency struct {
	Host string
	Port int
}

// Dependencies are the groups of the setting after; see lib/cluster/containers/dependencies.ts. A deployment starts them
// first, but after a restart of its host Docker starts all containers at once.
type Dependencies struct {
	Dependencies []Dependency
	// Seconds after which the workload starts although one of them does not answer.
	Timeout int
}

// Await returns when each dependency has accepted a connection, or has had its time.
func (d Dependencies) Await() {
	for _, dependency := range d.Dependencies {
		address := net.JoinHostPort(dependency.Host, strconv.Itoa(dependency.Port))
		if acceptsConnections(address) {
			continue
		}
		what := fmt.Sprintf("%s at port %d (setting after)", dependency.Host, dependency.Port)
		logs.Printf("INFO", "the workload waits for %s", what)
		RecordReadiness(Because(Waiting, "waits for %s", what))
		for deadline := time.Now().Add(time.Duration(d.Timeout) * time.Second); !acceptsConnections(address); time.Sleep(time.Second) {
			if time.Now().After(deadline) {
				logs.Printf("WARN", "after %d s, the workload no longer waits for %s", d.Timeout, what)
				break
			}
		}
	}
}

func acceptsConnections(address string) bool {
	connection, err := net.DialTimeout("tcp", address, dialTimeout)
	if err == nil {
		connection.Close()
	}
	return err == nil
}
