package results

import (
	"cmp"
	"crypto/cipher"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/exit"
	"serf-member/internal/group"
	"serf-member/internal/logs"
	"serf-member/internal/wait"
)

const (
	// The command asks again after a datagram that is lost or late.
	replyTimeout = time.Second
	// Each takes a socket and a buffer.
	maxParallel = 64
)

// A Request asks members about an event.
type Request struct {
	Event    string
	Payload  []byte
	From, To int
	Action   Action
	Members  []Member
}

// A Member without an address is that of this container, on its host's network.
type Member struct {
	Name, Address string
	// Those that the settings declare for it.
	Events []group.Event
}

// A Reply has either an answer or an error.
type Reply struct {
	Answer *Answer
	Error  string
}

// Ask reads requests as JSON, and prints a line for each, with the members' replies in their order. So a command needs one
// connection to one container for any number of members; see lib/cluster/results/relay.ts.
func Ask([]string) int {
	key, err := stackKey()
	if err != nil {
		return exit.Of(err)
	}
	fmt.Println("tunnel: connected")
	slots := make(chan struct{}, maxParallel)
	for requests := json.NewDecoder(os.Stdin); requests.More(); {
		var request Request
		if err := requests.Decode(&request); err != nil {
			return exit.Of(err)
		}
		replies := make([]Reply, len(request.Members))
		wait.Each(request.Members, func(index int, member Member) {
			slots <- struct{}{}
			asked := question{request.Event, Digest(request.Payload), request.From, request.To, request.Action, Digested(member.Events)}
			answer, err := askMember(key, member, asked)
			replies[index] = Reply{answer, logs.CauseOf(err)}
			<-slots
		})
		if err := json.NewEncoder(os.Stdout).Encode(replies); err != nil {
			return exit.Of(err)
		}
	}
	return 0
}

func askMember(key cipher.AEAD, member Member, asked question) (answer *Answer, err error) {
	connection, err := net.Dial("udp4", cmp.Or(member.Address, container.RPCAddress()))
	if err != nil {
		return nil, err
	}
	defer connection.Close()
	connection.SetDeadline(time.Now().Add(replyTimeout))
	packet, reply := seal(key, asked, []byte(member.Name)), make([]byte, 64<<10)
	if _, err := connection.Write(packet); err != nil {
		return nil, err
	}
	size, err := connection.Read(reply)
	if err == nil {
		err = unseal(key, reply[:size], packet, &answer)
	}
	return answer, err
}
