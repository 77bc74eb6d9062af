package agent

import (
	"net"
	"os"

	"serf-member/internal/container"
	"serf-member/internal/edition"
	"serf-member/internal/logs"
	"serf-member/internal/results"
)

// noteLoaded follows each time that the agent has been given its group's configuration.
func (a *Agent) noteLoaded() {
	logLevel, _ := a.config.All["log_level"].(string)
	a.Loaded.Update(func(loaded *results.Loaded) {
		loaded.Tags, loaded.EventHandlers, loaded.LogLevel = a.config.Tags, a.config.EventHandlers, logLevel
		// A running handler delays the switch, but no other handler starts before it.
		loaded.Edition = edition.DeclaredName()
	})
}

// reportResults listens for UDP at the number of the RPC port, which is the agent's own already.
func (a *Agent) reportResults() {
	address := container.RPCAddress()
	// A container on its host's network has this variable. It stays on loopback, and the commands ask from within it.
	if container.HasWorkload() || os.Getenv("SERF_RPC_ADDR") == "" {
		host, _, err := net.SplitHostPort(a.argument("bind"))
		// A guest need not name its address, and no command asks it.
		if err != nil {
			return
		}
		_, port, _ := net.SplitHostPort(address)
		address = net.JoinHostPort(host, port)
	}
	connection, err := net.ListenPacket("udp4", address)
	logs.WarnOf(err, "the results of handlers cannot be reported")
	if err == nil {
		go results.Serve(connection, a.Name(), agentConfigPath(), a.Events, &a.Loaded)
	}
}
