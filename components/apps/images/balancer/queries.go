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
	// The Serf query through which a deployment sends commands to the balancers, since `docker exec` cannot reach
	// containers on other Swarm nodes. The payload is an HMAC, a Unix time and a command line. The HMAC's key is the
	// agents' RPC token, because members with only the gossip key can also send and replay queries.
	commandQuery = "balancer"
	// The allowed difference between the nodes' clocks.
	maxClockSkew = 10 * time.Minute
	// Serf limits a response to 1024 bytes, including its header.
	maxResponseSize = 800
)

// Limits the number of concurrent commands. A deployment sends one for each app.
var commandSlots = make(chan struct{}, 64)

// handleQuery runs a query's command, and responds with the error message, which is empty on success.
func handleQuery(agent *client.RPCClient, query map[string]any) {
	id, err := strconv.ParseUint(fmt.Sprint(query["ID"]), 10, 64)
	if err != nil {
		log.Printf("a query without an ID: %s", err)
		return
	}
	failure := ""
	if err := runCommand(fmt.Sprintf("%s", query["Payload"])); err != nil {
		failure = err.Error()
	}
	if err := agent.Respond(id, []byte(failure[:min(len(failure), maxResponseSize)])); err != nil {
		log.Printf("cannot respond to a query: %s", err)
	}
}

func runCommand(payload string) error {
	token, err := os.ReadFile(tokenPath)
	if err != nil {
		return err
	}
	command, err := verifyQuery(payload, strings.TrimSpace(string(token)), time.Now())
	if err != nil {
		return err
	}
	select {
	case commandSlots <- struct{}{}:
		defer func() { <-commandSlots }()
	default:
		return fmt.Errorf("%d commands are already running", cap(commandSlots))
	}
	switch command[0] {
	case "await":
		_, err = awaitServers(command[1:])
	case "drain":
		_, err = drainServers(command[1:])
	default:
		err = fmt.Errorf("the command is %q, allowed are await and drain", command[0])
	}
	return err
}

// verifyQuery returns the command line of a payload, if its signature and time are valid.
func verifyQuery(payload, token string, now time.Time) ([]string, error) {
	signature, signed, _ := strings.Cut(payload, " ")
	expected := hmac.New(sha256.New, []byte(token))
	expected.Write([]byte(signed))
	given, err := hex.DecodeString(signature)
	if err != nil || !hmac.Equal(given, expected.Sum(nil)) {
		return nil, fmt.Errorf("the command does not come from a deployment of this cluster")
	}
	command := strings.Fields(signed)
	if len(command) < 2 {
		return nil, fmt.Errorf("the command is empty")
	}
	seconds, err := strconv.ParseInt(command[0], 10, 64)
	if err != nil || now.Sub(time.Unix(seconds, 0)).Abs() > maxClockSkew {
		return nil, fmt.Errorf("the command has expired, or this host's clock differs from the deployment's")
	}
	return command[1:], nil
}
