// Balancer is the entry point of the balancer's container. It runs a Serf agent and HAProxy, and keeps HAProxy's
// servers in sync with the cluster's apps. It also provides commands for `docker exec`.
package main

import (
	"fmt"
	"os"
)

const usage = `Usage:
  balancer FILE [ARGUMENT...]                          runs the container; the arguments are those of "agent"
  balancer task GROUP [ARGUMENT...]                    the same for a Swarm task; the arguments are those of "task"
  balancer servers                                     lists the servers
  balancer await [--timeout 60s] BACKEND ADDRESS...    waits until these servers are up
  balancer drain [--timeout 30s] ADDRESS...            stops new requests to these servers, and waits for the rest
  balancer reload                                      reloads the configurations of the agent and HAProxy
  balancer switch                                      switches to the configured instances; fails if that needs a reload`

func main() {
	if len(os.Args) < 2 {
		fail(fmt.Errorf("no arguments\n\n%s", usage))
	}
	name, arguments := os.Args[1], os.Args[2:]
	command, isCommand := commands[name]
	if name == "task" {
		os.Exit(runTask(arguments))
	}
	if !isCommand {
		os.Exit(runContainer(agentPath, os.Args[1:], configuredStopTimeout))
	}
	if err := command(arguments); err != nil {
		fail(err)
	}
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}
