package main

import (
	"os"
	"runtime/debug"
	"slices"
	"sync"
	"syscall"
	"time"
)

// How long a workload keeps running after its agent has left. Other agents collect membership events for up to 3 s, one
// of which passes while the agent leaves. Their handlers get the rest.
const drainTime = 4 * time.Second

// runWithWorkload starts the agent first, so that the workload can use it from its first line.
func runWithWorkload(serfAgent *agent, command []string, signals chan os.Signal, reloads <-chan os.Signal) int {
	// This process counts towards the workload's memory. By default, Go lets 4 MB of garbage pile up.
	debug.SetGCPercent(25)
	program, err := loadWorkload()
	if err != nil {
		return failure(err)
	}
	log, err := shareLog()
	if err != nil {
		return failure(err)
	}
	defer log.close()
	serfAgent.ownTags, serfAgent.reloaded = map[string]string{}, make(chan struct{}, 1)
	if program.hasReadyTag() {
		serfAgent.ownTags[readyTag] = "false"
	}
	serfAgent.workloadPort = program.Port
	serfAgent.arguments = slices.Concat(serfAgent.arguments, []string{"-rpc-addr=" + addressBehindGate()})
	// With more CPUs an idle agent only spends more time on waking threads.
	if err := serfAgent.start(log.agent, "GOMAXPROCS=1"); err != nil {
		return failure(err)
	}
	if err := openGate(serfAgent.exited, serfAgent.joined); err != nil {
		return failure(err)
	}
	if _, isRunning := serfAgent.awaitTags(); !isRunning {
		return serfAgent.code
	}
	// Serf has read its keys by now. A deployment would take those of an isolated agent for drift.
	if err := copyKeyring(); err != nil {
		return failure(err)
	}
	go serfAgent.reloadOn(reloads)
	return supervise(serfAgent, program, command, log, signals)
}

// beforeStart has the steps between the start of the agent and that of the workload. A step may wait for as long as it
// takes, and says why with recordReadiness: a stop signal ends the container meanwhile. So does an error.
func beforeStart(serfAgent *agent, program *workload, signals chan<- os.Signal) error {
	if program.JoinFirst {
		recordReadiness("its workload waits for the member to join the cluster (setting joinFirst)")
		if err := serfAgent.join(); err != nil {
			return err
		}
	}
	program.After.await()
	// Handlers wait for the workload, whose first line may already ask for a member's address.
	if config, _ := readGroupConfig(serfAgent.file); program.JoinFirst && config.hasHandler("hosts") {
		writeHosts(nil)
	}
	return startTemplates(serfAgent, program, signals)
}

// afterStart runs beside the workload. Without joinFirst, other members never see the member without its workload.
func afterStart(serfAgent *agent, program *workload) {
	go program.followChecks()
	if program.awaitStart() && !program.JoinFirst {
		if err := serfAgent.join(); err != nil {
			logf("ERR", "%v", err)
			serfAgent.signal(syscall.SIGKILL)
		}
	}
}

// supervise starts the workload, and runs until it or the agent exits, or until a stop signal. The agent always leaves
// before the workload is stopped.
func supervise(serfAgent *agent, program *workload, command []string, log *sharedLog, signals chan os.Signal) int {
	leave := sync.OnceValue(func() time.Time {
		serfAgent.leave()
		return time.Now()
	})
	prepared := make(chan error, 1)
	go func() { prepared <- beforeStart(serfAgent, program, signals) }()
	// Each is nil while its event cannot happen, or no longer matters.
	mayStart, agentExit, workloadExit := prepared, serfAgent.exited, chan struct{}(nil)
	var memory memoryWatch
	defer memory.report()
	for ticks := time.Tick(5 * time.Second); ; {
		select {
		case <-ticks:
			memory.report()
		case err := <-mayStart:
			if err == nil {
				err = program.start(command, log)
			}
			if err != nil {
				logf("ERR", "the workload cannot be started: %v", err)
				leave()
				return codeNotRun
			}
			workloadExit = program.exited
			go afterStart(serfAgent, program)
		case <-workloadExit:
			recordReadiness("its workload has exited")
			log.awaitWorkload(200 * time.Millisecond)
			program.explainExit()
			leave()
			return program.code
		case <-agentExit:
			logf("ERR", "the agent exited with code %d, so the workload is stopped", serfAgent.code)
			program.terminate()
			return serfAgent.code
		case received := <-signals:
			switch received {
			case syscall.SIGTERM, syscall.SIGINT:
				if leftAt := leave(); workloadExit != nil && hasWorkloadStarted() {
					closesWithin(workloadExit, time.Until(leftAt.Add(drainTime)))
				}
				return program.terminate()
			case leaveSignal:
				leave()
				mayStart, agentExit = nil, nil
			default:
				if workloadExit != nil {
					program.signal(received.(syscall.Signal))
				}
			}
		}
	}
}
