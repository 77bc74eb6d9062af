package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A groupConfig is the configuration that a deployment has written for a group of agents; see lib/serf/config.ts.
type groupConfig struct {
	Tags          map[string]string `json:"tags"`
	EventHandlers []string          `json:"event_handlers"`
	RetryJoin     []string          `json:"retry_join"`
	RetryInterval string            `json:"retry_interval"`
	ReplayOnJoin  bool              `json:"replay_on_join"`
	// Not a key of Serf's; see peers.go.
	Peers []string `json:"peers"`
	// All keys, including those above.
	all map[string]any
}

func readGroupConfig(file string) (groupConfig, error) {
	var config groupConfig
	content, err := os.ReadFile(filepath.Join(configFolder, file))
	if err != nil {
		return config, err
	}
	for _, target := range []any{&config, &config.all} {
		if err := json.Unmarshal(content, target); err != nil {
			return config, fmt.Errorf("%s: %w", file, err)
		}
	}
	return config, nil
}

func (c groupConfig) isOfSeed() bool { return c.Tags["role"] == "seed" }

func (c groupConfig) hasHandler(name string) bool {
	return slices.ContainsFunc(c.EventHandlers, func(entry string) bool { return strings.Contains(entry, "/handle "+name+" ") })
}

// agentConfigPath returns the file that the agent reads: its group's configuration, with the member's own tags.
func agentConfigPath() string { return filepath.Join(runFolder(), "agent.json") }

// writeAgentConfig leaves out the addresses to join unless the agent may join as soon as it starts.
func writeAgentConfig(config groupConfig, tags map[string]string, mayJoin bool) error {
	own := maps.Clone(config.all)
	own["tags"] = tags
	delete(own, "peers")
	if !isEncrypted() {
		delete(own, "keyring_file")
	}
	if !mayJoin {
		delete(own, "retry_join")
	}
	content, err := json.Marshal(own)
	if err != nil {
		return err
	}
	return replaceFile(agentConfigPath(), content, 0o600)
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
