package main

import "strings"

// Why a server is down, in the answer of docker/proxy/healthagent.
const failsHealthCommand = "it fails its health command"

// forgetVerdicts leaves a server to its health checks once its health agent is gone, as after a restart of the container.
// HAProxy would wait for the agent to say "up", but a new agent starts only when the command fails again.
func forgetVerdicts(cfg config, rows []row) []string {
	var commands []string
	for _, row := range rows {
		found := reportOf(row).server
		isAgentGone := strings.HasSuffix(row["agent_status"], "L4CON")
		if cfg.Apps[found.Backend].HasHealthAgent && row["status"] == downByAgent && isAgentGone {
			commands = append(commands, found.set("agent up"), found.set("health down"))
		}
	}
	return commands
}
