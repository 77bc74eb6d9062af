package main

import (
	"time"

	"github.com/hashicorp/serf/client"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/wait"
)

// The local agent responds within milliseconds, unless the host is busy.
const rpcTimeout = 2 * time.Second

// cluster reads the members from this container's agent.
type cluster struct {
	agent *client.RPCClient
	// Receives a value when a member has changed.
	changed chan<- struct{}
}

// apps returns the members that have an app.
func (c *cluster) apps() ([]client.Member, error) {
	if c.agent == nil {
		if err := c.connect(); err != nil {
			return nil, err
		}
	}
	agent := c.agent
	// Serf's client has no timeout for responses.
	timer := time.AfterFunc(rpcTimeout, func() { agent.Close() })
	defer timer.Stop()
	members, err := agent.MembersFiltered(map[string]string{"app": ".+"}, "", "")
	if err != nil {
		agent.Close()
		c.agent = nil
	}
	return members, err
}

func (c *cluster) connect() error {
	token, err := disk.ReadWord(container.TokenPath)
	if err != nil {
		return err
	}
	agent, err := client.ClientFromConfig(&client.Config{Addr: container.RPCAddress(), AuthKey: token, Timeout: rpcTimeout})
	if err != nil {
		return err
	}
	events := make(chan map[string]any, 16)
	eventTypes := "member-join,member-leave,member-failed,member-update,member-reap,query:" + commandQuery
	if _, err := agent.Stream(eventTypes, events); err != nil {
		agent.Close()
		return err
	}
	// The channel is closed with the connection.
	go func() {
		for event := range events {
			if event["Event"] == "query" {
				go handleQuery(agent, event)
			} else {
				wait.Notify(c.changed)
			}
		}
	}()
	c.agent = agent
	return nil
}
