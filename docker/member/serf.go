package main

import (
	"errors"
	"os"
	"syscall"

	"serf-member/internal/container"
	"serf-member/internal/exit"
	"serf-member/internal/serfrpc"
)

// runSerf is Serf's command line, with the RPC token of this container's agent. It is for users, handlers and workloads.
func runSerf(arguments []string) int {
	serfrpc.UseToken()
	return exit.Of(syscall.Exec(container.SerfPath, append([]string{"serf"}, arguments...), os.Environ()))
}

// reportResponsive is the health check of a Swarm's seed: it succeeds if the agent answers.
func reportResponsive([]string) int {
	_, err := serfrpc.Local().Stats()
	return exit.Of(err)
}

// reportJoined is the health check of the other Swarm tasks: it succeeds if the agent knows another member.
func reportJoined([]string) int {
	members, err := serfrpc.Local().Members()
	if err == nil && len(members) < 2 {
		err = errors.New("the agent knows no other member")
	}
	return exit.Of(err)
}
