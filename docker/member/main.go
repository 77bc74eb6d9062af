// serf-member is everything that a member's container needs beside Serf itself. It is static and runs no program of the
// base image, so that any Linux image can be a member.
package main

import (
	"fmt"
	"os"
	"path/filepath"
)

const (
	ownPath       = "/usr/local/libexec/serf-member"
	serfPath      = "/usr/local/libexec/serf"
	configFolder  = "/etc/serf/config"
	handlerFolder = "/etc/serf/handlers"
	tokenPath     = configFolder + "/rpc-token"
	shellPath     = "/bin/sh"
	// The user ID and group ID that own the agent's files.
	agentID = 7946
)

// A command gets its arguments and returns the exit code. It is selected by the name of the link through which the
// program is run, or else by the first argument.
var commands = map[string]func(arguments []string) int{
	"agent":           runAgent,
	"task":            runTask,
	"serf":            runSerf,
	"exec":            runWithEnvironment,
	"ready":           reportReadiness,
	"responsive":      reportResponsive,
	"joined":          reportJoined,
	"peers":           reportPeers,
	"connect":         connect,
	"rpc":             connectToAgent,
	"handle":          handle,
	"relay":           relay,
	"sh":              runHandlerCommand,
	"check-handlers":  checkHandlers,
	"check-templates": checkTemplates,
	"render":          runRender,
	"templates":       reportTemplates,
	"hosts":           writeHosts,
	"member-address":  printMemberAddress,
	"load":            printLoad,
	"prune":           pruneMembers,
	"install":         install,
}

func main() {
	if command, isLink := commands[filepath.Base(os.Args[0])]; isLink {
		os.Exit(command(os.Args[1:]))
	}
	if len(os.Args) < 2 || commands[os.Args[1]] == nil {
		os.Exit(usage("serf-member COMMAND [ARGUMENT...]"))
	}
	os.Exit(commands[os.Args[1]](os.Args[2:]))
}

func usage(synopsis string) int {
	fmt.Fprintln(os.Stderr, "Usage:", synopsis)
	return 2
}

// failure prints an error and returns the exit code for it.
func failure(err error) int {
	fmt.Fprintln(os.Stderr, "serf-member:", err)
	return 1
}

// dataFolder returns the folder for the member's snapshot and its handlers' files.
func dataFolder() string { return variableOr("SERF_DATA", "/var/lib/serf") }

// runFolder returns the folder for the files that last as long as the agent runs.
func runFolder() string { return variableOr("SERF_RUN", "/run/serf") }

func rpcAddress() string { return variableOr("SERF_RPC_ADDR", "127.0.0.1:7373") }

func variableOr(name, fallback string) string {
	if value := os.Getenv(name); value != "" {
		return value
	}
	return fallback
}

// replaceFile writes a file so that its readers never see a part of it.
func replaceFile(path string, content []byte, mode os.FileMode) error {
	temporary := filepath.Join(filepath.Dir(path), fmt.Sprintf(".%s.%d", filepath.Base(path), os.Getpid()))
	defer os.Remove(temporary)
	if err := os.WriteFile(temporary, content, mode); err != nil {
		return err
	}
	return os.Rename(temporary, path)
}
