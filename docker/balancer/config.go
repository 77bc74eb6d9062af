package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"reflect"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"serf-member/internal/container"
	"serf-member/internal/disk"
)

const (
	// In a volume that only the balancers mount.
	privateConfigPath = "/etc/serf/private/haproxy.json"
	// A Swarm task has the agent's folder to itself. A container finds the file of state format 8 there, until its first release.
	agentConfigPath = "/etc/serf/config/haproxy.json"
)

func configPath() string {
	if _, err := os.Stat(privateConfigPath); !os.IsNotExist(err) {
		return privateConfigPath
	}
	// The file may be emptied, or that of a group named haproxy.
	content, _ := os.ReadFile(agentConfigPath)
	if cfg, _ := parseConfig(content); cfg.Text != "" {
		return agentConfigPath
	}
	return privateConfigPath
}

var runFolder = writableFolder()

// writableFolder returns the folder for this container's files.
func writableFolder() string {
	if disk.Exists(container.TaskFolder) {
		return container.TaskFolder
	}
	return "/run/serf"
}

// config is the configuration that lib/apps/balancer/config.ts writes. Members' tags are trusted only as far as it allows.
type config struct {
	// The text of haproxy.cfg, without the apps' servers.
	Text string `json:"config"`
	// By backend name.
	Apps map[string]app `json:"apps"`
	// The networks in which discovered servers may be.
	Networks []netip.Prefix `json:"networks"`
	// The ACME server that issues certificates for the apps' host names.
	Authority authority `json:"authority"`
	// Seconds that requests may take when the container stops. Only set if another balancer takes the new ones.
	StopTimeout *int `json:"stopTimeout"`
	// The content of the user's own certificate, which HAProxy reads when it reloads.
	Certificate []byte `json:"-"`
}

type app struct {
	// The options of each server. HAProxy does not apply `default-server` to servers that are added while it runs.
	Options   string     `json:"options"`
	Instances []instance `json:"instances"`
	// Whether custom lines need a reload for other instances.
	NeedsReload bool `json:"needsReload"`
	// Whether the options have an agent-check for the instances' health commands.
	HasHealthAgent bool `json:"hasHealthAgent"`
	// HOST:PORT of the containers that the deployment lists by name.
	Hosts []string `json:"hosts"`
	// The names of members that may add servers through their tags. A * matches any characters.
	Guests []string `json:"guests"`
}

// An instance is a container that a release has started.
type instance struct {
	ID   string `json:"id"`
	Host string `json:"host"`
	Port uint16 `json:"port"`
}

func isConfigured() bool {
	_, err := os.Stat(configPath())
	return !os.IsNotExist(err)
}

func readConfig() (config, error) {
	path := configPath()
	content, err := os.ReadFile(path)
	if err != nil {
		return config{}, err
	}
	cfg, err := parseConfig(content)
	if err != nil {
		return cfg, fmt.Errorf("%s: %w", path, err)
	}
	// HAProxy reports the error if the configuration needs a certificate that cannot be read.
	cfg.Certificate, _ = os.ReadFile(ownCertificatePath())
	return cfg, nil
}

func parseConfig(content []byte) (config, error) {
	var cfg config
	if err := json.Unmarshal(content, &cfg); err != nil || cfg.Apps != nil {
		return cfg, err
	}
	return migrateBackends(cfg, content)
}

// canSwitchTo reports whether the next configuration differs only in instances that can change without a reload.
func (c config) canSwitchTo(next config) bool {
	c.Apps, c.StopTimeout = maps.Clone(c.Apps), next.StopTimeout
	for backend, app := range c.Apps {
		if !app.NeedsReload {
			app.Instances = next.Apps[backend].Instances
			c.Apps[backend] = app
		}
	}
	return reflect.DeepEqual(c, next)
}

// connectedNetworks returns the networks to which this container is connected.
func connectedNetworks() []netip.Prefix {
	var prefixes []netip.Prefix
	// On failure the list is empty, so no address is accepted.
	addresses, _ := net.InterfaceAddrs()
	for _, address := range addresses {
		if prefix, err := netip.ParsePrefix(address.String()); err == nil && !prefix.Addr().IsLoopback() {
			prefixes = append(prefixes, prefix.Masked())
		}
	}
	return prefixes
}

// discovers reports whether the app has servers besides its instances.
func (a app) discovers() bool {
	return len(a.Hosts)+len(a.Guests) > 0
}

// allowsGuest reports whether a member may add servers.
func (a app) allowsGuest(member string) bool {
	return slices.ContainsFunc(a.Guests, func(pattern string) bool {
		expression := strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, ".*")
		return regexp.MustCompile(`^(?s:` + expression + `)$`).MatchString(member)
	})
}

// enables reports whether the server options turn on a switch, such as `check`, and do not turn it off again.
func (a app) enables(option string) bool {
	isEnabled := false
	for word := range strings.FieldsSeq(a.Options) {
		isEnabled = word == option || isEnabled && word != "no-"+option
	}
	return isEnabled
}

// render returns the complete haproxy.cfg, with the servers at the end of their backends.
func (c config) render(servers map[server]target) (string, error) {
	lines, sorted := strings.Split(c.Text, "\n"), sortedServers(servers)
	for backend, app := range c.Apps {
		end := slices.Index(lines, "backend "+backend) + 1
		if end == 0 {
			return "", fmt.Errorf("%s has servers for the backend %q, but config has no such section", configPath(), backend)
		}
		for end < len(lines) && strings.HasPrefix(lines[end], " ") {
			end++
		}
		added := []string{"    load-server-state-from-file global"}
		for _, known := range sorted {
			if known.Backend == backend {
				added = append(added, fmt.Sprintf("    server %s %s %s", known.Name, servers[known].Address, app.Options))
			}
		}
		lines = slices.Insert(lines, end, added...)
	}
	// HAProxy requires nbthread to come first. By default it ignores the container's CPU limit, which GOMAXPROCS has.
	// Threads beyond the host's CPUs only compete with each other.
	threads := min(runtime.GOMAXPROCS(0), runtime.NumCPU())
	global := fmt.Sprintf("global\n    nbthread %d\n    server-state-file %s\n    stats socket %s level admin\n\n",
		threads, stateFile, workerSocket)
	return global + strings.Join(lines, "\n"), nil
}
