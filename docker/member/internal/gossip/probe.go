package gossip

import (
	"errors"
	"net"
	"os"
	"time"
)

const dialTimeout = 2 * time.Second

var ErrNoAgent = errors.New("it does not answer as a Serf agent")

// CheckAgent precedes a join of a member that may be down. Serf would wait 10 s for it, and meanwhile join no other member,
// not even for a deployment. An agent rejects an unknown type of message at once, whatever its key.
func CheckAgent(address string) error {
	connection, err := net.DialTimeout("tcp4", address, dialTimeout)
	if err != nil {
		return err
	}
	defer connection.Close()
	connection.SetDeadline(time.Now().Add(dialTimeout))
	const unknownType = 0xff
	connection.Write([]byte{unknownType})
	if _, err := connection.Read(make([]byte, 1)); errors.Is(err, os.ErrDeadlineExceeded) {
		return ErrNoAgent
	}
	return nil
}
