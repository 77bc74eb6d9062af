package main

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
)

// runSerf is Serf's command line, with the RPC token of this container's agent. It is for users, handlers and workloads.
func runSerf(arguments []string) int {
	useToken()
	return failure(syscall.Exec(serfPath, append([]string{"serf"}, arguments...), os.Environ()))
}

// useToken puts the RPC token into the environment of this process, if its user may read the token.
func useToken() {
	if token, err := readToken(); err == nil {
		os.Setenv("SERF_RPC_AUTH", token)
	}
}

type member struct {
	Name string
	// The address with the port.
	Addr   string
	Status string
	Tags   map[string]string
}

func listMembers() ([]member, error) { return readMembers(call) }

func readMembers(call caller) ([]member, error) {
	result, err := call("members", nil)
	if err != nil {
		return nil, err
	}
	return membersOf(result)
}

func membersOf(result object) (members []member, err error) {
	for _, item := range field[[]any](result, "Members") {
		entry, _ := item.(object)
		host, port := net.IP(field[string](entry, "Addr")).String(), strconv.Itoa(field[int](entry, "Port"))
		name, status := field[string](entry, "Name"), field[string](entry, "Status")
		members = append(members, member{name, net.JoinHostPort(host, port), status, stringsOf(field[object](entry, "Tags"))})
	}
	// An agent knows at least itself.
	if len(members) == 0 {
		return nil, errIncomplete
	}
	return members, nil
}

// describeAgent returns the name and the current tags of this container's agent.
func describeAgent() (name string, tags map[string]string, err error) {
	stats, err := call("stats", nil)
	if err != nil {
		return "", nil, err
	}
	if stats == nil {
		return "", nil, errIncomplete
	}
	return field[string](field[object](stats, "agent"), "name"), stringsOf(field[object](stats, "tags")), nil
}

// readClock returns one of the agent's Lamport clocks: member_time, event_time or query_time.
func readClock(call caller, name string) (int, error) {
	stats, err := call("stats", nil)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(field[string](field[object](stats, "serf"), name))
}

func stringsOf(tags object) map[string]string {
	texts := map[string]string{}
	for key, value := range tags {
		texts[key], _ = value.(string)
	}
	return texts
}

// joinAny succeeds if one of the addresses answers. Without replays the agent ignores the events that precede the join.
func joinAny(addresses []string, replays bool) error {
	if len(addresses) == 0 {
		return errors.New("there is no address to join")
	}
	defer lockJoins()()
	_, err := call("join", object{"Existing": addresses, "Replay": replays})
	return err
}

// lockJoins keeps all other processes and goroutines of this program from joining. The agent runs one join at a time anyway.
func lockJoins() (unlock func() error) {
	// Closing no file does no harm.
	lock, _ := openLocked(filepath.Join(runFolder(), "join"), os.O_CREATE)
	return lock.Close
}

// reportResponsive is the health check of a Swarm's seed: it succeeds if the agent answers.
func reportResponsive([]string) int {
	if _, _, err := describeAgent(); err != nil {
		return failure(err)
	}
	return 0
}

// reportJoined is the health check of the other Swarm tasks: it succeeds if the agent knows another member.
func reportJoined([]string) int {
	members, err := listMembers()
	if err == nil && len(members) < 2 {
		err = errors.New("the agent knows no other member")
	}
	if err != nil {
		return failure(err)
	}
	return 0
}
