package agent

import (
	"maps"
	"path/filepath"

	"serf-member/internal/container"
	"serf-member/internal/group"
	"serf-member/internal/keyring"
)

// agentConfigPath returns the file that the agent reads: its group's configuration, with the member's own tags.
func agentConfigPath() string { return filepath.Join(container.RunFolder(), "agent.json") }

// writeAgentConfig leaves out the addresses to join unless the agent may join as soon as it starts.
func writeAgentConfig(config group.Config, tags map[string]string, mayJoin bool) error {
	own := maps.Clone(config.All)
	own["tags"] = tags
	delete(own, "peers")
	if !keyring.IsEncrypted() {
		delete(own, "keyring_file")
	}
	if !mayJoin {
		delete(own, "retry_join")
	}
	return container.WriteJSON(agentConfigPath(), own, 0o600)
}

// mergeTags returns a member's tags after a reload. Serf would replace all of them with those of the configuration, but
// the stack owns only the keys that it declares or has declared until now. The member has set the others itself.
func mergeTags(current, previouslyDeclared, declared map[string]string) map[string]string {
	merged := map[string]string{}
	for key, value := range current {
		if _, wasDeclared := previouslyDeclared[key]; !wasDeclared {
			merged[key] = value
		}
	}
	maps.Copy(merged, declared)
	return merged
}
