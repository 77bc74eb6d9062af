package main

import (
	"cmp"
	"net"
	"os"

	"serf-member/internal/agent"
	"serf-member/internal/group"
	"serf-member/internal/metrics"
	"serf-member/internal/serfrpc"
)

// startMetrics does nothing except in the seed of a stack with the setting metrics.
func startMetrics(serfAgent *agent.Agent) error {
	address := os.Getenv("SERF_METRICS_ADDR")
	if address == "" {
		return nil
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	session := serfrpc.NewSession()
	go metrics.Serve(listener, func() (metrics.Snapshot, error) {
		declared, declaredErr := group.ReadDeclared()
		members, membersErr := session.Members()
		stats, statsErr := session.Stats()
		snapshot := metrics.Snapshot{Declared: declared, Members: members, Stats: stats, Peers: serfAgent.JoinedPeers()}
		return snapshot, cmp.Or(declaredErr, membersErr, statsErr)
	})
	return nil
}
