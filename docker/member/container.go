package main

import (
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"serf-member/internal/agent"
	"serf-member/internal/container"
	"serf-member/internal/declared"
	"serf-member/internal/edition"
	"serf-member/internal/exit"
	"serf-member/internal/proc"
	"serf-member/internal/workload"
)

// runAgent is the first process of a member's container. FILE is the configuration of the member's group, ARGUMENT
// identifies the member to Serf, and COMMAND replaces the default command of a workload's image.
func runAgent(arguments []string) int {
	if len(arguments) == 0 {
		return exit.Usage("agent FILE [ARGUMENT...] [-- COMMAND...]")
	}
	if err := proc.CheckSignals(); err != nil {
		return exit.Of(err)
	}
	var command []string
	if separator := slices.Index(arguments, "--"); separator > 0 {
		arguments, command = arguments[:separator], arguments[separator+1:]
	}
	signals, reloads := make(chan os.Signal, 8), make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, container.LeaveSignal, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGWINCH)
	signal.Notify(reloads, container.ReloadSignal)
	reserveThreads()
	edition.Follow(arguments[0])

	serfAgent := agent.New(arguments[0], arguments[1:])
	if container.HasWorkload() {
		signal.Notify(signals, workload.ForwardedSignals()...)
		return runWithWorkload(serfAgent, command, signals, reloads)
	}
	if err := startMetrics(serfAgent); err != nil {
		return exit.Of(err)
	}
	events, err := declared.New(serfAgent.File, serfAgent.Name(), nil)
	if err != nil {
		return exit.Of(err)
	}
	serfAgent.Events = events
	if err := serfAgent.Start(os.Stdout); err != nil {
		return exit.Of(err)
	}
	go serfAgent.ReloadOn(reloads)
	go serfAgent.StayInCluster()
	go func() {
		serfAgent.AwaitOthers()
		events.Run()
	}()
	for agentExit := serfAgent.Exited; ; {
		select {
		case <-agentExit:
			return serfAgent.Code
		case received := <-signals:
			switch received {
			case syscall.SIGTERM, syscall.SIGINT:
				return serfAgent.Leave()
			case container.LeaveSignal:
				serfAgent.Leave()
				agentExit = nil
			}
		}
	}
}

// reserveThreads makes the Go runtime create a few idle threads. It aborts when it cannot create one, which would end
// the container whenever another process there has used up the container's process limit.
func reserveThreads() {
	for range 4 {
		// An interrupted sleep has made its thread too.
		go syscall.Nanosleep(&syscall.Timespec{Nsec: int64(200 * time.Millisecond)}, nil)
	}
}
