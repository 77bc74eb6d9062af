package main

import (
	"bufio"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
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

const (
	// How long a workload keeps running after its agent has left. Other agents collect membership events for up to 3 s,
	// one of which passes while the agent leaves. Their handlers get the rest.
	drainTime = 4 * time.Second

	// Precedes the agent's lines in a log that it shares with a workload.
	agentLogPrefix = "serf | "
)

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

	serfAgent := &agent{file: arguments[0], arguments: arguments[1:], joinsAtStart: !hasWorkload()}
	if hasWorkload() {
		signal.Notify(signals, syscall.SIGUSR1, syscall.SIGUSR2)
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
				return serfAgent.stop(syscall.SIGTERM)
			case leaveSignal:
				serfAgent.stop(syscall.SIGTERM)
				agentExit = nil
			}
		}
	}
}

// runWithWorkload runs the agent and the workload until one of them exits, and then stops the other.
//
// The agent starts first, so that the workload can set tags from its first line. It joins the cluster only when the
// workload has started, and leaves before the workload is stopped: other members never see it without its workload.
func runWithWorkload(serfAgent *agent, command []string, signals, reloads <-chan os.Signal) int {
	program, err := loadWorkload()
	if err != nil {
		return failure(err)
	}
	output, flush, err := prefixedLog()
	if err != nil {
		return failure(err)
	}
	defer flush()
	// With more CPUs an idle agent only spends more time on waking threads.
	if err := serfAgent.start(output, "GOMAXPROCS=1"); err != nil {
		return failure(err)
	}
	if _, isRunning := serfAgent.awaitTags(); !isRunning {
		return serfAgent.code
	}
	// Serf has read its keys by now. A deployment would take those of an isolated agent for drift.
	if err := copyKeyring(); err != nil {
		return failure(err)
	}
	if err := program.start(command); err != nil {
		logf("ERR", "the workload cannot be started: %v", err)
		return 127
	}
	config := serfAgent.config
	go serfAgent.reloadOn(reloads)
	go func() {
		if program.awaitStart() {
			serfAgent.join(config)
		}
	}()

	leave := sync.OnceValue(func() time.Time {
		serfAgent.stop(syscall.SIGTERM)
		return time.Now()
	})
	for agentExit := serfAgent.exited; ; {
		select {
		case <-program.exited:
			logf("ERR", "the workload exited with code %d", program.code)
			leave()
			return program.code
		case <-agentExit:
			logf("ERR", "the agent exited with code %d, so the workload is stopped", serfAgent.code)
			program.terminate()
			return serfAgent.code
		case received := <-signals:
			switch received {
			case syscall.SIGTERM, syscall.SIGINT:
				if leftAt := leave(); hasWorkloadStarted() {
					closesWithin(program.exited, time.Until(leftAt.Add(drainTime)))
				}
				return program.terminate()
			case leaveSignal:
				leave()
				agentExit = nil
			default:
				program.signal(received.(syscall.Signal))
			}
		}
	}
}

// prefixedLog returns a file whose lines go to the container's log, and a function that waits for the last of them.
func prefixedLog() (*os.File, func(), error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for lines := bufio.NewReader(reader); ; {
			line, err := lines.ReadString('\n')
			if err != nil {
				return
			}
			// An isolated agent complains of each message that another member sends it.
			if !strings.Contains(line, "could decrypt the message") || hasWorkloadStarted() {
				fmt.Print(agentLogPrefix + line)
			}
		}
	}()
	return writer, func() {
		writer.Close()
		closesWithin(done, 100*time.Millisecond)
	}, nil
}

// reserveThreads makes the Go runtime create a few idle threads. It aborts when it cannot create one, which would end
// the container whenever another process there has used up the container's process limit.
func reserveThreads() {
	for range 4 {
		go syscall.Nanosleep(&syscall.Timespec{Nsec: int64(200 * time.Millisecond)}, nil)
	}
}
