package keyring

import (
	"errors"
	"net"
	"os"
	"time"

	"serf-member/internal/gossip"
	"serf-member/internal/serfrpc"
)

// changeKeys returns when this container's agent has changed its keys. It gossips at the address, and can decrypt with agentKey.
func changeKeys(q gossip.KeyQuery, address, agentKey string) error {
	// The agent ignores a query whose Lamport time is too far behind its own.
	stats, err := serfrpc.Local().Stats()
	if err != nil {
		return err
	}
	connection, err := net.Dial("udp4", address)
	if err != nil {
		return err
	}
	defer connection.Close()
	packet, err := q.Packet(stats.QueryClock, connection.LocalAddr().(*net.UDPAddr), agentKey)
	if err != nil {
		return err
	}
	// Serf records each change in this file, which is thus the proof of success.
	if err := os.Remove(OwnPath()); err != nil {
		return err
	}
	if _, err := connection.Write(packet); err != nil {
		return err
	}
	// No response comes if it would exceed the agent's query_response_size_limit.
	for deadline := time.Now().Add(gossip.KeyQueryTimeout); time.Now().Before(deadline); {
		connection.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
		size, _ := connection.Read(make([]byte, 1))
		if _, err := Read(OwnPath()); err == nil {
			return nil
		}
		if size > 0 {
			return errors.New("it has refused " + q.Name)
		}
	}
	return errors.New("it has not handled " + q.Name)
}
