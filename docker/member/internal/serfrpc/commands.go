package serfrpc

import (
	"errors"
	"net"
	"strconv"
)

type Member struct {
	Name string
	// The address with the port.
	Addr   string
	Status string
	Tags   map[string]string
}

// Members never returns an empty list, since an agent knows at least itself.
func (c *Client) Members() (members []Member, err error) {
	var response struct {
		Members []struct {
			Name, Status string
			Addr         []byte
			Port         int
			Tags         map[string]string
		}
	}
	if err := c.Call("members", nil, &response); err != nil {
		return nil, err
	}
	for _, entry := range response.Members {
		address := net.TCPAddr{IP: entry.Addr, Port: entry.Port}
		members = append(members, Member{entry.Name, address.String(), entry.Status, entry.Tags})
	}
	if len(members) == 0 {
		return nil, errIncomplete
	}
	return members, nil
}

// Stats is what an agent says of itself.
type Stats struct {
	Name string
	Tags map[string]string
	// Its Lamport clocks.
	MemberClock, EventClock, QueryClock int
	// The section "serf" of `serf info`.
	Serf map[string]string
}

func (c *Client) Stats() (Stats, error) {
	var sections map[string]map[string]string
	if err := c.Call("stats", nil, &sections); err != nil {
		return Stats{}, err
	}
	memberClock, memberErr := strconv.Atoi(sections["serf"]["member_time"])
	eventClock, eventErr := strconv.Atoi(sections["serf"]["event_time"])
	queryClock, queryErr := strconv.Atoi(sections["serf"]["query_time"])
	if errors.Join(memberErr, eventErr, queryErr) != nil {
		return Stats{}, errIncomplete
	}
	return Stats{sections["agent"]["name"], sections["tags"], memberClock, eventClock, queryClock, sections["serf"]}, nil
}

func (c *Client) Join(addresses []string, replays bool) error {
	return c.Call("join", map[string]any{"Existing": addresses, "Replay": replays}, &struct{ Num int }{})
}

// SetTag deletes the tag if the value is empty.
func (c *Client) SetTag(key, value string) error {
	if value == "" {
		return c.Call("tags", map[string]any{"DeleteTags": []string{key}}, nil)
	}
	return c.Call("tags", map[string]any{"Tags": map[string]string{key: value}}, nil)
}

// Prune removes a member that has failed or left from the lists of all agents.
func (c *Client) Prune(name string) error {
	return c.Call("force-leave", map[string]any{"Node": name, "Prune": true}, nil)
}

// Stream returns a connection on which this container's agent sends the events of these types.
func Stream(types string) (net.Conn, error) {
	session := NewSession()
	if err := session.Call("stream", struct{ Type string }{types}, nil); err != nil {
		return nil, err
	}
	return session.connection, nil
}
