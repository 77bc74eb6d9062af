package agent

import (
	"maps"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/group"
	"serf-member/internal/keyring"
	"serf-member/internal/logs"
)

// untilRead tries again after an error, for a file on which a decision depends that is made only once.
func untilRead[T any](read func(string) (T, error), file string) T {
	for attempt := 1; ; attempt++ {
		content, err := read(file)
		if err == nil {
			return content
		}
		if attempt == 2 {
			logs.WarnOf(err, "the member waits until it can read a file")
		}
		time.Sleep(time.Second)
	}
}

// DeclaredConfig returns the group's current configuration. It may wait.
func (a *Agent) DeclaredConfig() group.Config { return untilRead(group.ReadConfig, a.File) }

// agentConfigPath returns the file that the agent reads: its group's configuration, with the member's own tags.
func agentConfigPath() string { return container.RunPath("agent.json") }

// writeConfig leaves out the addresses to join beside a workload, where the agent must not join as soon as it starts.
func (a *Agent) writeConfig(config group.Config, tags map[string]string) error {
	a.setEndpointTag(tags)
	own := maps.Clone(config.All)
	own["tags"] = tags
	delete(own, "peers")
	if !keyring.IsEncrypted() {
		delete(own, "keyring_file")
	}
	if container.HasWorkload() {
		delete(own, "retry_join")
	}
	return disk.WriteJSON(agentConfigPath(), own, 0o600)
}

// mergeTags returns a member's tags after a reload. Serf would replace all of them with those of the configuration, but
// the stack owns only the keys that it declares or has declared until now. The member has set the others itself.
func mergeTags(current, previouslyDeclared, declared map[string]string) map[string]string {
	merged := map[string]string{}
	maps.Copy(merged, current)
	for key := range previouslyDeclared {
		delete(merged, key)
	}
	maps.Copy(merged, declared)
	return merged
}
