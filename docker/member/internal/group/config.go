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
	ResponseLimit int               `json:"query_response_size_limit"`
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

func (c Config) HasHandler(name string) bool {
	return slices.ContainsFunc(c.EventHandlers, func(entry string) bool { return strings.Contains(entry, "/handle "+name+" ") })
}

// HandlersOf returns the names of the handlers that Serf runs for an event such as "user:deploy".
func (c Config) HandlersOf(event string) (names []string) {
	kind, _, _ := strings.Cut(event, ":")
	matches := func(filter string) bool { return filter == "*" || filter == kind || filter == event }
	for _, entry := range c.EventHandlers {
		// See eventHandlers in lib/settings/handlers.ts.
		filters, command, _ := strings.Cut(entry, "=")
		if words := strings.Fields(command); len(words) > 1 && slices.ContainsFunc(strings.Split(filters, ","), matches) {
			names = append(names, words[1])
		}
	}
	return names
}

var userEventFilter = regexp.MustCompile(`(^|,)(user|\*)`)

func (c Config) HandlesUserEvents() bool {
	return slices.ContainsFunc(c.EventHandlers, userEventFilter.MatchString)
}
