package main

import (
	"errors"
	"os"
	"slices"
	"syscall"

	"serf-member/internal/container"
	"serf-member/internal/declared"
	"serf-member/internal/exit"
	"serf-member/internal/serfrpc"
)

// runSerf is Serf's command line, with the RPC token of this container's agent. It is for users, handlers and workloads.
func runSerf(arguments []string) int {
	serfrpc.UseToken()
	return exit.Of(syscall.Exec(container.SerfPath, append([]string{"serf"}, arguments...), os.Environ()))
}

// reportResponsive is the health check of a Swarm's seed: it succeeds if the agent answers. With --events, the declared events
// must have succeeded too.
func reportResponsive(arguments []string) int {
	_, err := serfrpc.Local().Stats()
	if err == nil && slices.Contains(arguments, "--events") && !declared.HasTaskSucceeded() {
		err = errors.New("the declared events have not succeeded")
	}
	return exit.Of(err)
}

// reportJoined is the health check of the other Swarm tasks: the agent must also know another member.
func reportJoined(arguments []string) int {
	if members, err := serfrpc.Local().Members(); err == nil && len(members) < 2 {
		return exit.Of(errors.New("the agent knows no other member"))
	}
	return reportResponsive(arguments)
}
