package main

import (
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"
)

// controlSignals returns the signals with which a deployment makes the agent leave while the container keeps running, and
// reload its configuration; see lib/cluster/containers/lifecycle.ts. To remove many members, a deployment lets all agents
// leave at once, and then removes the containers one by one.
//
// A workload has its own use for SIGUSR1 and SIGUSR2, so its container takes two real-time signals instead.
func controlSignals() (leave, reload syscall.Signal) {
	if hasWorkload() {
		return 61, 62
	}
	return syscall.SIGUSR1, syscall.SIGUSR2
}

var leaveSignal, reloadSignal = controlSignals()

// runAgent is the first process of a member's container. FILE is the configuration of the member's group, ARGUMENT
// identifies the member to Serf, and COMMAND replaces the default command of a workload's image.
func runAgent(arguments []string) int {
	if len(arguments) == 0 {
		return usage("agent FILE [ARGUMENT...] [-- COMMAND...]")
	}
	var command []string
	if separator := slices.Index(arguments, "--"); separator > 0 {
		arguments, command = arguments[:separator], arguments[separator+1:]
	}
	signals, reloads := make(chan os.Signal, 8), make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, leaveSignal, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGWINCH)
	signal.Notify(reloads, reloadSignal)
	reserveThreads()

	serfAgent := &agent{file: arguments[0], arguments: arguments[1:], joinsAtStart: !hasWorkload(), joined: make(chan struct{})}
	if hasWorkload() {
		signal.Notify(signals, forwardedSignals()...)
		return runWithWorkload(serfAgent, command, signals, reloads)
	}
	if err := serfAgent.start(os.Stdout); err != nil {
		return failure(err)
	}
	go serfAgent.reloadOn(reloads)
	go serfAgent.stayInCluster()
	for agentExit := serfAgent.exited; ; {
		select {
		case <-agentExit:
			return serfAgent.code
		case received := <-signals:
			switch received {
			case syscall.SIGTERM, syscall.SIGINT:
				return serfAgent.leave()
			case leaveSignal:
				serfAgent.leave()
				agentExit = nil
			}
		}
	}
}

// reserveThreads makes the Go runtime create a few idle threads. It aborts when it cannot create one, which would end
// the container whenever another process there has used up the container's process limit.
func reserveThreads() {
	for range 4 {
		go syscall.Nanosleep(&syscall.Timespec{Nsec: int64(200 * time.Millisecond)}, nil)
	}
}
