package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
)

// runSerf is Serf's command line, with the RPC token of this container's agent.
func runSerf(arguments []string) int {
	useToken()
	return failure(syscall.Exec(serfPath, append([]string{"serf"}, arguments...), os.Environ()))
}

// useToken puts the RPC token into the environment of this process, if its user may read the token.
func useToken() {
	if token, err := os.ReadFile(tokenPath); err == nil {
		os.Setenv("SERF_RPC_AUTH", strings.TrimSpace(string(token)))
	}
}

// serf runs a command of Serf against this container's agent, and returns its output.
func serf(arguments ...string) ([]byte, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	child, err := startProcess(&exec.Cmd{Path: ownPath, Args: append([]string{"serf"}, arguments...), Stdout: writer})
	writer.Close()
	if err != nil {
		return nil, err
	}
	output, err := io.ReadAll(reader)
	if <-child.exited; child.code != 0 {
		return nil, fmt.Errorf("serf %s: %s", arguments[0], bytes.TrimSpace(output))
	}
	return output, err
}

func serfJSON(command string, result any) error {
	output, err := serf(command, "-format=json")
	if err != nil {
		return err
	}
	return json.Unmarshal(output, result)
}

type member struct {
	Name string
	// The address with the port.
	Addr   string
	Status string
}

func listMembers() ([]member, error) {
	var result struct{ Members []member }
	err := serfJSON("members", &result)
	return result.Members, err
}

func currentTags() (map[string]string, error) {
	var result struct{ Tags map[string]string }
	err := serfJSON("info", &result)
	return result.Tags, err
}

// reportJoined is the health check of a Swarm task: it succeeds if the agent knows another member.
func reportJoined([]string) int {
	members, err := listMembers()
	if err == nil && len(members) < 2 {
		err = fmt.Errorf("the agent knows no other member")
	}
	if err != nil {
		return failure(err)
	}
	return 0
}
