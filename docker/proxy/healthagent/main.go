// Health-agent tells the balancers and the group proxies that an instance fails its health command, which otherwise only
// Docker would know. A release copies it from the proxy's image into the instance, where Docker runs it as the health check.
//
//	health-agent RETRIES TIMEOUT COMMAND...  runs the command, and reports its result to the agent
//	health-agent RETRIES                     is the agent, which the first failure starts
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"
	"unsafe"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) < 2 || len(os.Args) == 3 {
		log.Fatal("Usage: health-agent RETRIES [TIMEOUT COMMAND...]")
	}
	retries, err := strconv.Atoi(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	if len(os.Args) == 2 {
		serve(retries)
		return
	}
	arguments := takeArguments()
	timeout, err := time.ParseDuration(arguments[2])
	if err != nil {
		log.Fatal(err)
	}
	err = run(arguments[3:], timeout)
	report(err == nil, retries)
	if exit := new(exec.ExitError); errors.As(err, &exit) && exit.Exited() {
		os.Exit(exit.ExitCode())
	} else if err != nil {
		log.Fatal(err)
	}
}

// takeArguments erases the command line. A check such as `pgrep -f worker` would find this process by it, and always pass.
func takeArguments() []string {
	var arguments []string
	for _, argument := range os.Args {
		arguments = append(arguments, strings.Clone(argument))
		clear(unsafe.Slice(unsafe.StringData(argument), len(argument)))
	}
	return arguments
}

// run has a timeout shorter than Docker's, which would kill this process before it has reported the failure.
func run(words []string, timeout time.Duration) error {
	limit, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	command := exec.CommandContext(limit, words[0], words[1:]...)
	command.Stdout, command.Stderr = os.Stdout, os.Stderr
	err := command.Run()
	if err != nil && limit.Err() != nil {
		return fmt.Errorf("no result after %s", timeout)
	}
	return err
}
