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

// writableFolder returns the folder for the files of this container. That of a task of a Swarm is the only one there that
// can be written to; docker/task says why.
func writableFolder() string {
	if _, err := os.Stat(taskFolder); err == nil {
		return taskFolder
	}
	return "/run/serf"
}

// The configuration as the deployment writes it. What members say of themselves counts only as far as it allows that.
type config struct {
	// The text of haproxy.cfg, without the instances and the servers that this program adds.
	Text      string     `json:"config"`
	Instances []instance `json:"-"`
	// The content of the user's own certificate, which HAProxy reads when it reloads.
	Certificate []byte `json:"-"`
	// Where the added servers may be.
	Networks []netip.Prefix `json:"networks"`
	// The apps that have such servers, by the names of their backends.
	Apps map[string]app `json:"apps"`
	// Who issues certificates for their host names.
	Authority authority `json:"authority"`
	// Seconds that requests may take when the container stops. Only set if another balancer takes the new ones.
	StopTimeout int `json:"stopTimeout"`
	// The options of the servers of all apps, as deployments wrote them that named neither networks nor guests.
	Former map[string]string `json:"backends"`
}

type app struct {
	// HAProxy does not apply `default-server` to servers that are added while it runs.
	Options string `json:"options"`
	// HOST:PORT of the containers that the deployment knows by name.
	Hosts []string `json:"hosts"`
	// The names of members that may add servers by their tags. A * stands for any characters.
	Guests []string `json:"guests"`
}

func readConfig() (config, error) {
	content, err := os.ReadFile(configPath)
	if err != nil {
		return config{}, err
	}
	read, err := parseConfig(content)
	if err != nil {
		return read, fmt.Errorf("%s: %w", configPath, err)
	}
	// If the configuration needs a certificate that cannot be read, HAProxy says so.
	read.Certificate, _ = os.ReadFile(ownCertificate)
	return read, nil
}

func parseConfig(content []byte) (config, error) {
	var read config
	err := json.Unmarshal(content, &read)
	read.Text, read.Instances = splitInstances(read.Text)
	if read.Apps == nil {
		read.Apps, read.Networks = map[string]app{}, networks()
		for backend, options := range read.Former {
			read.Apps[backend] = app{Options: options, Guests: []string{"*"}}
		}
	}
	return read, err
}

// Custom lines that do not work with a switch at runtime: before HAProxy 3.0 an added server gets no cookie, and
// `on-marked-down` cuts the requests of a removed one.
var needsReload = regexp.MustCompile(`(?m)^ +(cookie|default-server .*on-marked-down) `)

// canSwitchTo returns whether another configuration can take effect without a reload, because only its instances differ.
func (c config) canSwitchTo(next config) bool {
	c.Instances, c.StopTimeout = next.Instances, next.StopTimeout
	return reflect.DeepEqual(c, next) && !needsReload.MatchString(c.Text)
}

// networks returns those to which this container is connected.
func networks() []netip.Prefix {
	var all []netip.Prefix
	// Without an answer there is none, and no server is added.
	addresses, _ := net.InterfaceAddrs()
	for _, one := range addresses {
		if prefix, err := netip.ParsePrefix(one.String()); err == nil && !prefix.Addr().IsLoopback() {
			all = append(all, prefix.Masked())
		}
	}
	return all
}

// allows returns whether a server may be at the address. One with an IPv6 zone, which can be any text, is in no network.
func (c config) allows(address netip.Addr) bool {
	return slices.ContainsFunc(c.Networks, func(one netip.Prefix) bool { return one.Contains(address) })
}

// lets returns whether a member may add servers.
func (a app) lets(member string) bool {
	return slices.ContainsFunc(a.Guests, func(pattern string) bool {
		parts := strings.Split(pattern, "*")
		for index := range parts {
			parts[index] = regexp.QuoteMeta(parts[index])
		}
		return regexp.MustCompile(`^(?s:` + strings.Join(parts, ".*") + `)$`).MatchString(member)
	})
}

// render returns the whole of haproxy.cfg.
func (c config) render(servers []server, addressOf func(instance) netip.Addr) (string, error) {
	text := joinInstances(c.Text, c.Instances, addressOf)
	for backend, app := range c.Apps {
		section := regexp.MustCompile(`(?m)^backend ` + regexp.QuoteMeta(backend) + `[ \t]*$`)
		at := section.FindStringIndex(text)
		if at == nil {
			return "", fmt.Errorf("%s has servers for the backend %q, but config has no such section", configPath, backend)
		}
		lines := []string{"", "    load-server-state-from-file global"}
		for _, one := range servers {
			if one.Backend == backend {
				lines = append(lines, fmt.Sprintf("    server %s %s %s", one.name(), one.At, app.Options))
			}
		}
		text = text[:at[1]] + strings.Join(lines, "\n") + text[at[1]:]
	}
	// It comes first, where HAProxy wants nbthread. Without that it starts a thread for each of the host's processors,
	// whatever the container may use.
	global := fmt.Sprintf("global\n    nbthread %d\n    server-state-file %s\n    stats socket %s level admin\n\n",
		runtime.GOMAXPROCS(0), stateFile, workerSocket)
	return global + text, nil
}
