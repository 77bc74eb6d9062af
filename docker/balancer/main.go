// Balancer is the entry point of the balancer's container. It runs a Serf agent and HAProxy, and keeps HAProxy's
// servers in sync with the cluster's apps.
//
//	balancer FILE [ARGUMENT...]          runs the container; the arguments are those of "agent"
//	balancer task GROUP [ARGUMENT...]    the same for a Swarm task; the arguments are those of "task"
//	balancerctl JSON                     sends a request to the running balancer; see control.go
package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

func main() {
	arguments := os.Args[1:]
	switch {
	case filepath.Base(os.Args[0]) == "balancerctl":
		// A long request comes in pieces, since one argument can have at most 128 KiB.
		result, err := sendRequest(strings.Join(arguments, ""))
		if err != nil {
			fail(err)
		}
		fmt.Printf("%s\n", result)
	case len(arguments) > 0 && arguments[0] == "task":
		os.Exit(runTask(arguments[1:]))
	default:
		os.Exit(runContainer(agentPath, arguments, configuredStopTimeout))
	}
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}
