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
	if token, err := readToken(tokenPath); err == nil {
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

// members never returns an empty list, since an agent knows at least itself.
func (c *client) members() (members []member, err error) {
	var response struct {
		Members []struct {
			Name, Status string
			Addr         []byte
			Port         int
			Tags         map[string]string
		}
	}
	if err := c.call("members", nil, &response); err != nil {
		return nil, err
	}
	for _, entry := range response.Members {
		address := net.TCPAddr{IP: entry.Addr, Port: entry.Port}
		members = append(members, member{entry.Name, address.String(), entry.Status, entry.Tags})
	}
	if len(members) == 0 {
		return nil, errIncomplete
	}
	return members, nil
}

// agentStats is what an agent says of itself.
type agentStats struct {
	Name string
	Tags map[string]string
	// Its Lamport clocks.
	MemberClock, EventClock, QueryClock int
}

func (c *client) stats() (agentStats, error) {
	var sections map[string]map[string]string
	if err := c.call("stats", nil, &sections); err != nil {
		return agentStats{}, err
	}
	memberClock, memberErr := strconv.Atoi(sections["serf"]["member_time"])
	eventClock, eventErr := strconv.Atoi(sections["serf"]["event_time"])
	queryClock, queryErr := strconv.Atoi(sections["serf"]["query_time"])
	if errors.Join(memberErr, eventErr, queryErr) != nil {
		return agentStats{}, errIncomplete
	}
	return agentStats{sections["agent"]["name"], sections["tags"], memberClock, eventClock, queryClock}, nil
}

func (c *client) join(addresses []string, replays bool) error {
	type request struct {
		Existing []string
		Replay   bool
	}
	return c.call("join", request{addresses, replays}, &struct{ Num int }{})
}

func (c *client) setTag(key, value string) error {
	return c.call("tags", struct{ Tags map[string]string }{map[string]string{key: value}}, nil)
}

// prune removes a member that has failed or left from the lists of all agents.
func (c *client) prune(name string) error {
	type request struct {
		Node  string
		Prune bool
	}
	return c.call("force-leave", request{name, true}, nil)
}

// stream returns a connection on which this container's agent sends the events of these types.
func stream(types string) (net.Conn, error) {
	session := newSession()
	if err := session.call("stream", struct{ Type string }{types}, nil); err != nil {
		return nil, err
	}
	return session.connection, nil
}

// joinAny succeeds if one of the addresses answers. Without replays the agent ignores the events that precede the join.
func joinAny(addresses []string, replays bool) error {
	if len(addresses) == 0 {
		return errors.New("there is no address to join")
	}
	defer lockJoins()()
	return local().join(addresses, replays)
}

// lockJoins keeps all other processes and goroutines of this program from joining. The agent runs one join at a time anyway.
func lockJoins() (unlock func() error) {
	// Closing no file does no harm.
	lock, _ := openLocked(filepath.Join(runFolder(), "join"), os.O_CREATE)
	return lock.Close
}

// reportResponsive is the health check of a Swarm's seed: it succeeds if the agent answers.
func reportResponsive([]string) int {
	if _, err := local().stats(); err != nil {
		return failure(err)
	}
	return 0
}

// reportJoined is the health check of the other Swarm tasks: it succeeds if the agent knows another member.
func reportJoined([]string) int {
	members, err := local().members()
	if err == nil && len(members) < 2 {
		err = errors.New("the agent knows no other member")
	}
	if err != nil {
		return failure(err)
	}
	return 0
}
