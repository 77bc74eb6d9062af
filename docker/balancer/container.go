package main

import (
	"log"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/proc"
)

const (
	agentPath = "/usr/local/bin/agent"
	taskPath  = "/usr/local/bin/task"
	// Docker kills a container 10 s after the stop signal, and the agent takes up to 3 s of that to leave.
	defaultStopTimeout = 4 * time.Second
	// After a crash, or without a second balancer, the site is down while the last requests finish.
	shortStopTimeout = time.Second
)

// configuredStopTimeout returns how long the requests of a container may take once its agent has left.
func configuredStopTimeout() time.Duration {
	// Without a configuration there are no requests.
	cfg, _ := readConfig()
	if cfg.StopTimeout == nil {
		return shortStopTimeout
	}
	return max(defaultStopTimeout, time.Duration(*cfg.StopTimeout)*time.Second)
}

// runTask is runContainer for a Swarm task.
func runTask(arguments []string) int {
	// The same value that docker/member/task.go gives the agent.
	os.Setenv("SERF_DATA", container.TaskFolder+"/data")
	// The balancers of the other nodes serve meanwhile.
	return runContainer(taskPath, arguments, func() time.Duration { return defaultStopTimeout })
}

// runContainer runs the agent and HAProxy until one of them exits, and returns the container's exit code.
//
// The signals are those of docker/member/container.go: SIGTERM stops both, SIGUSR1 makes the agent leave while HAProxy
// keeps running, and SIGUSR2 reloads the agent.
func runContainer(agentPath string, arguments []string, stopTimeout func() time.Duration) int {
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGHUP)
	log.SetPrefix("balancer: ")
	log.SetFlags(log.LstdFlags | log.Lmsgprefix)
	disableHugePages()
	listener, err := listenForRequests()
	if err != nil {
		fail(err)
	}
	if err := prepareReadiness(); err != nil {
		fail(err)
	}
	balancer := startBalancer()
	go serveRequests(listener, balancer.handle)
	command := exec.Command(agentPath, arguments...)
	command.Stdout, command.Stderr = os.Stdout, os.Stderr
	agent, err := proc.Start(command)
	if err != nil {
		fail(err)
	}
	for {
		select {
		case received := <-signals:
			switch received {
			case syscall.SIGUSR1, syscall.SIGUSR2:
				agent.Signal(received.(syscall.Signal))
			case syscall.SIGHUP:
				// People send it to reload a proxy, and by default it would end the container.
			default:
				markStopping()
				// HAProxy keeps serving until the agent has left, which takes seconds.
				code := agent.Stop(syscall.SIGTERM)
				balancer.stop(stopTimeout())
				return code
			}
		case <-agent.Exited:
			log.Printf("the agent exited with code %d", agent.Code)
			markStopping()
			balancer.stop(shortStopTimeout)
			return agent.Code
		case code := <-balancer.exited:
			// A graceful leave would add seconds of downtime. The agent restarts before other members miss it.
			log.Printf("HAProxy exited with code %d", code)
			return code
		}
	}
}

// disableHugePages also applies to all processes that start later. HAProxy mostly uses a small part of each buffer. On a
// host that always uses transparent huge pages, the unused parts take memory too, and a burst of requests exceeds the
// container's limit.
func disableHugePages() {
	// From linux/prctl.h.
	const prSetTHPDisable = 41
	if _, _, err := syscall.Syscall6(syscall.SYS_PRCTL, prSetTHPDisable, 1, 0, 0, 0, 0); err != 0 {
		log.Printf("cannot disable transparent huge pages: %s", err)
	}
}
