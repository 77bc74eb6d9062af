package main

import (
	"log"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"
)

const (
	agentPath = "/usr/local/bin/agent"
	taskPath  = "/usr/local/bin/task"
	// The writable folder of a Swarm's task.
	taskFolder = "/serf"
	// What is left of the 10 s after which the engine kills a container that it has told to stop: an agent takes up to 3 s
	// to leave.
	stopTime = 4 * time.Second
	// After a crash, all wait for the container to start again.
	crashTime = time.Second
	// How often HAProxy is started again that did not start.
	retryPause = 10 * time.Second
)

// stopLimit returns how long requests may take once the agent has left.
func stopLimit() time.Duration {
	// Without a configuration there are no requests.
	read, _ := readConfig()
	return max(stopTime, time.Duration(read.StopTimeout)*time.Second)
}

// runTask runs a container that is a task of a Swarm.
func runTask(arguments []string) int {
	// As docker/task has it for the agent.
	os.Setenv("SERF_DATA", taskFolder+"/data")
	return runContainer(taskPath, arguments)
}

// runContainer runs the agent and HAProxy until one of them ends, and returns the container's exit code.
//
// The signals are those of docker/agent: SIGTERM ends both, SIGUSR1 lets the agent leave while HAProxy goes on, and
// SIGUSR2 reloads both. SIGHUP is for `balancer switch`.
func runContainer(agentPath string, arguments []string) int {
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGHUP)
	log.SetPrefix("balancer: ")
	log.SetFlags(log.LstdFlags | log.Lmsgprefix)
	all := watchProcesses()
	if err := prepareDoor(); err != nil {
		fail(err)
	}
	balancing := startBalancing(all)
	command := exec.Command(agentPath, arguments...)
	command.Stdout, command.Stderr = os.Stdout, os.Stderr
	agent, err := all.start(command)
	if err != nil {
		fail(err)
	}
	retries := time.Tick(retryPause)
	for {
		select {
		case <-retries:
			balancing.retry(all)
		case received := <-signals:
			switch received {
			case syscall.SIGUSR1:
				agent.signal(syscall.SIGUSR1)
			case syscall.SIGUSR2:
				agent.signal(syscall.SIGUSR2)
				balancing.reload(all)
			case syscall.SIGHUP:
				balancing.switchInstances()
			default:
				closeDoor()
				// HAProxy goes on until the agent has left, which takes seconds.
				agent.signal(syscall.SIGTERM)
				code := <-agent.ended
				balancing.stop(stopLimit())
				return code
			}
		case code := <-agent.ended:
			log.Printf("the agent has ended with exit code %d", code)
			closeDoor()
			balancing.stop(crashTime)
			return code
		case code := <-balancing.ended():
			// The agent does not leave, which would take seconds without HAProxy: it is back before others miss it.
			log.Printf("HAProxy has ended with exit code %d", code)
			return code
		}
	}
}
