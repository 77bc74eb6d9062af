package main

import (
	"encoding/base64"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/expect"
	"serf-member/internal/group"
	"serf-member/internal/keyring"
	"serf-member/internal/serfrpc"
	"serf-member/internal/workload"
)

const rpcToken = "token-of-the-tests"

var gossipKey, otherKey = keyOf("a"), keyOf("b")

func keyOf(letter string) string {
	return base64.StdEncoding.EncodeToString([]byte(strings.Repeat(letter, 32)))
}

// A testMember is a container with a real Serf agent, on a loopback address of its own. Its fields may be changed until it starts.
type testMember struct {
	*testContainer
	name, host string
	// The group's configuration, as lib/serf/config.ts writes it.
	config object
	keys   []string
	// Follow the agent's name and address.
	arguments []string
	// Nil without a workload.
	program     *workload.ImageProgram
	settings    workload.Settings
	isInstalled bool
	// What a deployment says that the settings declare. Nil stands for the file.
	wantedEvents []group.Event
}

// newMember returns a member that joins the seed, or else is one.
func newMember(t *testing.T, name string, seed *testMember) *testMember {
	m := &testMember{testContainer: newContainer(t), name: name, keys: []string{gossipKey}, settings: workload.DefaultSettings}
	m.host = fmt.Sprintf("127.1.%d.%d", m.number/250, 1+m.number%250)
	if seed == nil {
		seed = m
	}
	m.config = object{
		"rpc_auth": rpcToken, "keyring_file": "/run/serf/keyring", "tags": object{"role": "test"},
		"retry_join": []string{seed.address()}, "retry_interval": "1s",
		"leave_on_terminate": true, "broadcast_timeout": "2s", "rejoin_after_leave": true,
	}
	return m
}

func startSeed(t *testing.T) *testMember { return newMember(t, "seed", nil).start() }

func (m *testMember) address() string    { return m.host + ":7946" }
func (m *testMember) rpcAddress() string { return m.host + ":7373" }

func (m *testMember) recordPath(name string) string {
	if m.program != nil {
		return container.WorkloadFolder + "/" + name
	}
	return container.SharedFolder + "/" + name
}

// Follows a workload's script to keep it running. A shell runs its traps only between commands, and during `wait`.
const idle = "\nwhile :; do sleep 1000 & wait; done"

// withWorkload gives the member a shell script as its workload, which has started after a second.
func (m *testMember) withWorkload(script string) *testMember {
	m.program = &workload.ImageProgram{Entrypoint: []string{"sh", "-c", script, "workload"}}
	return m
}

// withPort makes the workload count as started only once the test has called listen.
func (m *testMember) withPort() *testMember {
	m.settings.Port = 10_000 + m.number
	return m
}

// listen opens the workload's port in its place, which works because all containers share the sandbox's network.
func (m *testMember) listen(host string) net.Listener {
	listener, err := net.Listen("tcp", fmt.Sprintf("%s:%d", host, m.settings.Port))
	expect.NoError(m.t, err)
	m.t.Cleanup(func() { listener.Close() })
	return listener
}

func (m *testMember) advertised() *testMember {
	m.arguments = append(m.arguments, "-advertise="+m.address())
	return m
}

// withHandler adds a handler to the group's configuration. An empty script stands for the built-in handler with this name.
func (m *testMember) withHandler(name, events string, seconds int, script string) *testMember {
	if script == "" {
		builtIn, err := os.ReadFile("../handlers/" + name)
		expect.NoError(m.t, err)
		script = string(builtIn)
	}
	m.write(container.HandlerFolder+"/"+name, script, 0o755)
	handlers, _ := m.config["event_handlers"].([]string)
	m.config["event_handlers"] = append(handlers, fmt.Sprintf("%s=%s/handle %s %d", events, container.LinkFolder, name, seconds))
	return m
}

const membershipEvents = "member-join,member-leave,member-failed"

// deploy does what the image's build and a deployment do before a container starts.
func (m *testMember) deploy() {
	m.t.Helper()
	m.config["rpc_addr"] = m.rpcAddress()
	m.write(container.ConfigFolder+"/seed.json", toJSON(m.config), 0o444)
	m.write(container.TokenPath, rpcToken+"\n", 0o444)
	m.write(keyring.DeclaredPath, toJSON(m.keys), 0o444)
	if m.isInstalled {
		return
	}
	m.isInstalled = true
	m.env = append(m.env, "SERF_RPC_ADDR="+m.rpcAddress())
	if m.program != nil {
		m.env = append(m.env, "WORKLOAD_PROGRAM="+toJSON(m.program), container.SettingsVariable+"="+toJSON(m.settings))
	}
	m.succeed("install")
}

// boot starts the container, or starts it again, and does not wait.
func (m *testMember) boot() *testMember {
	m.t.Helper()
	// A container has a tmpfs there.
	expect.NoError(m.t, os.RemoveAll(m.root+"/run/serf"))
	entrypoint := []string{container.LinkFolder + "/agent"}
	if m.program != nil {
		entrypoint = []string{container.OwnPath, "agent"}
	}
	m.launch(slices.Concat(entrypoint, []string{"seed.json", "-node=" + m.name, "-bind=" + m.address()}, m.arguments)...)
	return m
}

// start returns when the agent answers.
func (m *testMember) start() *testMember {
	m.t.Helper()
	m.deploy()
	m.boot().awaitAgent()
	return m
}

func (m *testMember) awaitAgent() {
	m.t.Helper()
	await(m.t, "the agent of "+m.name, func() bool {
		if !m.isRunning() {
			m.t.Fatalf("%s exited with %d", m.name, m.first.Code)
		}
		return m.statusOf(m.name) != ""
	})
}

// stop is `docker stop`.
func (m *testMember) stop() {
	m.t.Helper()
	m.signal(syscall.SIGTERM)
	m.expectExit(0)
}

func (m *testMember) agentID() int { return m.findProcess(container.SerfPath + " agent") }

func (m *testMember) killAgent() {
	m.t.Helper()
	pid := m.agentID()
	if pid == 0 {
		m.t.Fatal("there is no agent")
	}
	expect.NoError(m.t, syscall.Kill(pid, syscall.SIGKILL))
}

// An object stands for JSON, or for a message that the program itself never sends.
type object = map[string]any

// rpc reaches the agent from outside its container.
func (m *testMember) rpc() *serfrpc.Client {
	return &serfrpc.Client{Address: m.rpcAddress(), TokenPath: m.root + container.TokenPath}
}

func (m *testMember) stats() serfrpc.Stats {
	m.t.Helper()
	stats, err := m.rpc().Stats()
	expect.NoError(m.t, err)
	return stats
}

func (m *testMember) mustRequest(command string, body object) {
	m.t.Helper()
	expect.NoError(m.t, m.rpc().Call(command, body, nil))
}

func (m *testMember) sendEvent(name string) {
	m.t.Helper()
	m.mustRequest("event", object{"Name": name, "Coalesce": false})
}

// entryOf returns what the agent knows of a member, or the zero value.
func (m *testMember) entryOf(name string) serfrpc.Member {
	members, _ := m.rpc().Members()
	for _, entry := range members {
		if entry.Name == name {
			return entry
		}
	}
	return serfrpc.Member{}
}

// statusOf is empty for a member that the agent does not know, and if the agent does not answer.
func (m *testMember) statusOf(name string) string { return m.entryOf(name).Status }

func (m *testMember) awaitStatus(other *testMember, status string) {
	m.t.Helper()
	await(m.t, fmt.Sprintf("%s to see %s as %q", m.name, other.name, status), func() bool { return m.statusOf(other.name) == status })
}

// awaitJoin waits for both sides. An agent that stops before it knows another member announces no leave, and seems to fail.
func (m *testMember) awaitJoin(other *testMember) {
	m.t.Helper()
	m.awaitStatus(other, "alive")
	other.awaitStatus(m, "alive")
}

func (m *testMember) awaitTags(other *testMember, tags object) {
	m.t.Helper()
	await(m.t, fmt.Sprintf("%s to see %s with %v", m.name, other.name, tags), func() bool {
		return toJSON(m.entryOf(other.name).Tags) == toJSON(tags)
	})
}

// expectUnknown fails if the member has ever joined this one. The answer of a running agent tells that from no answer.
func (m *testMember) expectUnknown(other *testMember) {
	m.t.Helper()
	if status := m.statusOf(other.name); status != "" || m.statusOf(m.name) != "alive" {
		m.t.Fatalf("%s sees %s as %q, and itself as %q", m.name, other.name, status, m.statusOf(m.name))
	}
}

// awaitReadiness waits until the workload is not ready for a reason with this text, or else until it is ready.
func (m *testMember) awaitReadiness(text string) {
	m.t.Helper()
	await(m.t, fmt.Sprintf("the readiness %q of %s", text, m.name), func() bool {
		var reason workload.Reason
		err := disk.ReadJSON(m.root+"/run/serf/readiness", &reason)
		return err == nil && strings.Contains(reason.Text, text) && (text == "") == (reason.Text == "")
	})
	printed := m.succeed("ready")
	if !strings.Contains(printed, text) || (text == "") != (printed == "") {
		m.t.Fatalf("ready prints %q, want %q", printed, text)
	}
}
