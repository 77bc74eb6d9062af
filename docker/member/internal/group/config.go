// Package group reads what a deployment has written for the member's group.
package group

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"serf-member/internal/container"
)

// A Config is the configuration that a deployment has written for a group of agents; see lib/serf/config.ts.
type Config struct {
	Tags          map[string]string `json:"tags"`
	EventHandlers []string          `json:"event_handlers"`
	RetryJoin     []string          `json:"retry_join"`
	RetryInterval string            `json:"retry_interval"`
	ReplayOnJoin  bool              `json:"replay_on_join"`
	// Not a key of Serf's; see agent/peers.go.
	Peers []string `json:"peers"`
	// All keys, including those above.
	All map[string]any
}

func ReadConfig(file string) (Config, error) {
	var config Config
	content, err := os.ReadFile(filepath.Join(container.ConfigFolder, file))
	if err != nil {
		return config, err
	}
	for _, target := range []any{&config, &config.All} {
		if err := json.Unmarshal(content, target); err != nil {
			return config, fmt.Errorf("%s: %w", file, err)
		}
	}
	return config, nil
}

func (c Config) IsOfSeed() bool { return c.Tags["role"] == "seed" }

func (c Config) HasHandler(name string) bool {
	return slices.ContainsFunc(c.EventHandlers, func(entry string) bool { return strings.Contains(entry, "/handle "+name+" ") })
}

var userEventFilter = regexp.MustCompile(`(^|,)(user|\*)`)

func (c Config) HandlesUserEvents() bool {
	return slices.ContainsFunc(c.EventHandlers, userEventFilter.MatchString)
}
