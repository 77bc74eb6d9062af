package main

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/serf/client"
)

const (
	// The query by which a deployment asks the balancers of a cluster: it cannot run a command in the containers of other
	// nodes of a Swarm. The payload is a time in seconds, a command line as for `docker exec`, and before both their HMAC
	// with the agents' RPC token: members that only have the gossip key can ask as well, and can repeat what they hear.
	orderQuery = "balancer"
	// How far the clocks of the nodes may be apart.
	clockDifference = 10 * time.Minute
	// Serf refuses an answer of more than 1024 bytes, with its own head.
	longestAnswer = 800
)

// As many orders are carried out at once; a deployment has one for each app.
var orders = make(chan struct{}, 64)

// obey carries out the order of a query and answers with what went wrong; nothing if nothing did.
func obey(agent *client.RPCClient, query map[string]any) {
	id, err := strconv.ParseUint(fmt.Sprint(query["ID"]), 10, 64)
	if err != nil {
		log.Printf("a query without an ID: %s", err)
		return
	}
	fault := ""
	if err := carryOut(fmt.Sprintf("%s", query["Payload"])); err != nil {
		fault = err.Error()
	}
	if err := agent.Respond(id, []byte(fault[:min(len(fault), longestAnswer)])); err != nil {
		log.Printf("the answer to an order is lost: %s", err)
	}
}

func carryOut(payload string) error {
	token, err := os.ReadFile(tokenPath)
	if err != nil {
		return err
	}
	order, err := readOrder(payload, strings.TrimSpace(string(token)), time.Now())
	if err != nil {
		return err
	}
	select {
	case orders <- struct{}{}:
		defer func() { <-orders }()
	default:
		return fmt.Errorf("%d orders are being carried out already", cap(orders))
	}
	switch order[0] {
	case "await":
		_, err = awaitServers(order[1:])
	case "drain":
		_, err = drainServers(order[1:])
	default:
		err = fmt.Errorf("the order is %q, allowed are await and drain", order[0])
	}
	return err
}

// readOrder returns the command line of an order that comes from a deployment.
func readOrder(payload, token string, now time.Time) ([]string, error) {
	sign, signed, _ := strings.Cut(payload, " ")
	expected := hmac.New(sha256.New, []byte(token))
	expected.Write([]byte(signed))
	given, err := hex.DecodeString(sign)
	if err != nil || !hmac.Equal(given, expected.Sum(nil)) {
		return nil, fmt.Errorf("the order does not come from a deployment of this cluster")
	}
	order := strings.Fields(signed)
	if len(order) < 2 {
		return nil, fmt.Errorf("the order is empty")
	}
	seconds, err := strconv.ParseInt(order[0], 10, 64)
	if err != nil || now.Sub(time.Unix(seconds, 0)).Abs() > clockDifference {
		return nil, fmt.Errorf("the order is of another time: the clocks of this host and of the deployment differ, or it is old")
	}
	return order[1:], nil
}
