package main

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"log"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/serf/client"

	"serf-member/internal/container"
	"serf-member/internal/disk"
)

const (
	// The Serf query through which a deployment sends commands to the balancers, since `docker exec` cannot reach
	// containers on other Swarm nodes. The payload is an HMAC, a Unix time and a request. The HMAC's key is the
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
	token, err := disk.ReadWord(container.TokenPath)
	if err != nil {
		return err
	}
	r, err := verifyQuery(payload, token, time.Now())
	if err != nil {
		return err
	}
	select {
	case commandSlots <- struct{}{}:
		defer func() { <-commandSlots }()
	default:
		return fmt.Errorf("%d commands are already running", cap(commandSlots))
	}
	_, err = handleWait(r)
	return err
}

// verifyQuery returns the request in a payload, if its signature and time are valid.
func verifyQuery(payload, token string, now time.Time) (request, error) {
	var r request
	signature, signed, _ := strings.Cut(payload, " ")
	expected := hmac.New(sha256.New, []byte(token))
	expected.Write([]byte(signed))
	given, err := hex.DecodeString(signature)
	if err != nil || !hmac.Equal(given, expected.Sum(nil)) {
		return r, fmt.Errorf("the command does not come from a deployment of this cluster")
	}
	sentAt, text, _ := strings.Cut(signed, " ")
	if err := json.Unmarshal([]byte(text), &r); err != nil {
		return r, fmt.Errorf("the request is invalid: %w", err)
	}
	seconds, err := strconv.ParseInt(sentAt, 10, 64)
	if err != nil || now.Sub(time.Unix(seconds, 0)).Abs() > maxClockSkew {
		return r, fmt.Errorf("the command has expired, or this host's clock differs from the deployment's")
	}
	return r, nil
}
