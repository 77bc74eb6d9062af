package main

import (
	"encoding/json"
	"fmt"
	"net"
	"net/netip"
	"os"
	"reflect"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

const configPath = "/etc/serf/config/haproxy.json"

var (
	runFolder = writableFolder()
	// HAProxy reads these two when it starts and when it reloads.
	haproxyFile = runFolder + "/haproxy.cfg"
	stateFile   = runFolder + "/haproxy.state"
)

// writableFolder returns the folder for this container's files. A Swarm task has only one writable folder; docker/member
// explains why.
func writableFolder() string {
	if _, err := os.Stat(taskFolder); err == nil {
		return taskFolder
	}
	return "/run/serf"
}

// config is the configuration that a deployment writes. Members' tags are trusted only as far as it allows.
type config struct {
	// The text of haproxy.cfg, without the instances and the servers that this program adds.
	Text      string     `json:"config"`
	Instances []instance `json:"-"`
	// The content of the user's own certificate, which HAProxy reads when it reloads.
	Certificate []byte `json:"-"`
	// The networks in which added servers may be.
	Networks []netip.Prefix `json:"networks"`
	// The apps with added servers, by backend name.
	Apps map[string]app `json:"apps"`
	// The ACME server that issues certificates for the apps' host names.
	Authority authority `json:"authority"`
	// Seconds that requests may take when the container stops. Only set if another balancer takes the new ones.
	StopTimeout *int `json:"stopTimeout"`
	// Server options by backend, from older deployments that wrote neither networks nor guests.
	LegacyBackends map[string]string `json:"backends"`
}

type app struct {
	// HAProxy does not apply `default-server` to servers that are added while it runs.
	Options string `json:"options"`
	// HOST:PORT of the containers that the deployment lists by name.
	Hosts []string `json:"hosts"`
	// The names of members that may add servers through their tags. A * matches any characters.
	Guests []string `json:"guests"`
}

func readConfig() (config, error) {
	content, err := os.ReadFile(configPath)
	if err != nil {
		return config{}, err
	}
	cfg, err := parseConfig(content)
	if err != nil {
		return cfg, fmt.Errorf("%s: %w", configPath, err)
	}
	// HAProxy reports the error if the configuration needs a certificate that cannot be read.
	cfg.Certificate, _ = os.ReadFile(ownCertificate)
	return cfg, nil
}

func parseConfig(content []byte) (config, error) {
	var cfg config
	err := json.Unmarshal(content, &cfg)
	cfg.Text, cfg.Instances = splitInstances(cfg.Text)
	if cfg.Apps == nil {
		cfg.Apps, cfg.Networks = map[string]app{}, networks()
		for backend, options := range cfg.LegacyBackends {
			cfg.Apps[backend] = app{Options: options, Guests: []string{"*"}}
		}
	}
	return cfg, err
}

// Custom lines that do not work with a switch at runtime: before HAProxy 3.0 an added server gets no cookie, and
// `on-marked-down` cuts the requests of a removed one.
var needsReload = regexp.MustCompile(`(?m)^ +(cookie|default-server .*on-marked-down) `)

// canSwitchTo reports whether the next configuration differs only in its instances, and so needs no reload.
func (c config) canSwitchTo(next config) bool {
	c.Instances, c.StopTimeout = next.Instances, next.StopTimeout
	return reflect.DeepEqual(c, next) && !needsReload.MatchString(c.Text)
}

// networks returns the networks to which this container is connected.
func networks() []netip.Prefix {
	var prefixes []netip.Prefix
	// On failure the list is empty, so no server is added.
	addresses, _ := net.InterfaceAddrs()
	for _, address := range addresses {
		if prefix, err := netip.ParsePrefix(address.String()); err == nil && !prefix.Addr().IsLoopback() {
			prefixes = append(prefixes, prefix.Masked())
		}
	}
	return prefixes
}

// allows reports whether a server may have the address. An IPv6 zone can be any string, so an address with one is in no
// network.
func (c config) allows(address netip.Addr) bool {
	return slices.ContainsFunc(c.Networks, func(network netip.Prefix) bool { return network.Contains(address) })
}

// allowsGuest reports whether a member may add servers.
func (a app) allowsGuest(member string) bool {
	return slices.ContainsFunc(a.Guests, func(pattern string) bool {
		parts := strings.Split(pattern, "*")
		for index := range parts {
			parts[index] = regexp.QuoteMeta(parts[index])
		}
		return regexp.MustCompile(`^(?s:` + strings.Join(parts, ".*") + `)$`).MatchString(member)
	})
}

// render returns the complete haproxy.cfg.
func (c config) render(servers []server, addressOf func(instance) netip.Addr) (string, error) {
	text := joinInstances(c.Text, c.Instances, addressOf)
	for backend, app := range c.Apps {
		section := regexp.MustCompile(`(?m)^backend ` + regexp.QuoteMeta(backend) + `[ \t]*$`)
		bounds := section.FindStringIndex(text)
		if bounds == nil {
			return "", fmt.Errorf("%s has servers for the backend %q, but config has no such section", configPath, backend)
		}
		lines := []string{"", "    load-server-state-from-file global"}
		for _, server := range servers {
			if server.Backend == backend {
				lines = append(lines, fmt.Sprintf("    server %s %s %s", server.name(), server.Address, app.Options))
			}
		}
		text = text[:bounds[1]] + strings.Join(lines, "\n") + text[bounds[1]:]
	}
	// HAProxy requires nbthread to come first. By default it ignores the container's CPU limit, which GOMAXPROCS has.
	// Threads beyond the host's CPUs only compete with each other.
	threads := min(runtime.GOMAXPROCS(0), runtime.NumCPU())
	global := fmt.Sprintf("global\n    nbthread %d\n    server-state-file %s\n    stats socket %s level admin\n\n",
		threads, stateFile, workerSocket)
	return global + text, nil
}
