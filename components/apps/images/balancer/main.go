// Balancer is the entry point of the balancer's container. It runs a Serf agent and HAProxy, and keeps HAProxy's
// servers like the apps of the cluster's members. It has commands for `docker exec` as well.
package main

import (
	"fmt"
	"os"
)

const usage = `Usage:
  balancer FILE [ARGUMENT...]                          runs the container; the arguments are those of "agent"
  balancer task GROUP [ARGUMENT...]                    the same as a task of a Swarm; the arguments are those of "task"
  balancer servers                                     lists the servers
  balancer await [--timeout 60s] BACKEND ADDRESS...    returns when these servers are up
  balancer drain [--timeout 30s] ADDRESS...            sends no new requests to these, returns when none is left
  balancer reload                                      lets agent and HAProxy read their configurations again
  balancer switch                                      takes the configuration's instances, and fails if that needs a reload`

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
		os.Exit(runContainer(agentPath, os.Args[1:]))
	}
	if err := command(arguments); err != nil {
		fail(err)
	}
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}
