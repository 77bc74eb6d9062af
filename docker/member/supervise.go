package main

import (
	"os"
	"runtime/debug"
	"sync"
	"syscall"
	"time"

	"serf-member/internal/agent"
	"serf-member/internal/container"
	"serf-member/internal/declared"
	"serf-member/internal/exit"
	"serf-member/internal/group"
	"serf-member/internal/handler"
	"serf-member/internal/keyring"
	"serf-member/internal/logs"
	"serf-member/internal/migrations"
	"serf-member/internal/templates"
	"serf-member/internal/wait"
	"serf-member/internal/workload"
)

// How long the declared events wait for a workload's port, which may open only after their handlers have run.
const startPatience = 5 * time.Second

// runWithWorkload starts the agent first, so that the workload can use it from its first line.
func runWithWorkload(serfAgent *agent.Agent, command []string, signals chan os.Signal, reloads <-chan os.Signal) int {
	// This process counts towards the workload's memory. By default, Go lets 4 MB of garbage pile up.
	debug.SetGCPercent(25)
	program, err := workload.Load()
	if err != nil {
		return exit.Of(err)
	}
	log, err := logs.Share()
	if err != nil {
		return exit.Of(err)
	}
	defer log.Close()
	migrations.MoveRecords()
	group.LinkCount(serfAgent.File)
	events, err := declared.New(serfAgent.File, serfAgent.Name(), program)
	if err != nil {
		return exit.Of(err)
	}
	serfAgent.Events = events
	if err := serfAgent.StartBesideWorkload(log.Agent, program.Port, program.HasReadyTag()); err != nil {
		return exit.Of(err)
	}
	if _, isRunning := serfAgent.AwaitTags(); !isRunning {
		return serfAgent.Code
	}
	// Serf has read its keys by now. A deployment would take those of an isolated agent for drift.
	if err := keyring.Copy(); err != nil {
		return exit.Of(err)
	}
	go serfAgent.ReloadOn(reloads)
	return supervise(serfAgent, program, events, command, log, signals)
}

// beforeStart has the steps between the start of the agent and that of the workload. A step may wait for as long as it
// takes, and says why with workload.RecordReadiness: a stop signal ends the container meanwhile. So does an error.
func beforeStart(serfAgent *agent.Agent, program *workload.Workload, signals chan<- os.Signal) error {
	if program.JoinFirst {
		workload.RecordReadiness(workload.Because(workload.Waiting, "waits for the member to join the cluster (setting joinFirst)"))
		if err := serfAgent.Join(); err != nil {
			return err
		}
	}
	program.After.Await()
	// Handlers wait for the workload, whose first line may already ask for a member's address.
	if program.JoinFirst && serfAgent.DeclaredConfig().HasHandler("hosts") {
		handler.WriteHosts(nil)
	}
	return templates.Start(serfAgent, program, signals)
}

// afterStart runs beside the workload. Without joinFirst, other members never see the member without its workload.
func afterStart(serfAgent *agent.Agent, program *workload.Workload, events *declared.Runner) {
	go program.FollowChecks()
	// Also after an exit: an earlier payload may have left files with which the workload cannot start.
	runEvents := sync.OnceFunc(func() { go events.Run() })
	time.AfterFunc(startPatience, runEvents)
	defer runEvents()
	if !program.AwaitStart() || program.JoinFirst {
		return
	}
	// Without the tag, being a member is what gets it traffic.
	if !program.HasReadyTag() {
		runEvents()
		<-events.Succeeded
	}
	if err := serfAgent.Join(); err != nil {
		logs.Printf("ERR", "%v", err)
		serfAgent.Signal(syscall.SIGKILL)
	}
}

// supervise starts the workload, and runs until it or the agent exits, or until a stop signal. The agent always leaves
// before the workload is stopped.
func supervise(serfAgent *agent.Agent, program *workload.Workload, events *declared.Runner, command []string, log *logs.Shared, signals chan os.Signal) int {
	leave := sync.OnceValue(func() time.Time {
		serfAgent.Leave()
		return time.Now()
	})
	prepared := make(chan error, 1)
	go func() { prepared <- beforeStart(serfAgent, program, signals) }()
	// Each is nil while its event cannot happen, or no longer matters.
	mayStart, agentExit, workloadExit := prepared, serfAgent.Exited, chan struct{}(nil)
	var mayEnd <-chan struct{}
	var memory workload.MemoryWatch
	defer memory.Report()
	for ticks := time.Tick(5 * time.Second); ; {
		select {
		case <-ticks:
			memory.Report()
		case err := <-mayStart:
			if err == nil {
				err = program.Start(command, log)
			}
			if err != nil {
				logs.Printf("ERR", "the workload cannot be started: %v", err)
				leave()
				return exit.NotRun
			}
			workloadExit = program.Exited
			go afterStart(serfAgent, program, events)
		case <-workloadExit:
			workload.RecordReadiness(workload.Because(workload.Exited, "has exited"))
			log.AwaitWorkload(200 * time.Millisecond)
			program.ExplainExit()
			workloadExit, mayEnd = nil, wait.Start(func() {
				<-events.Tried
				workload.AwaitLeaveCommand()
			})
		case <-mayEnd:
			leave()
			return program.Code
		case <-agentExit:
			logs.Printf("ERR", "the agent exited with code %d, so the workload is stopped", serfAgent.Code)
			program.Terminate()
			return serfAgent.Code
		case received := <-signals:
			switch received {
			case syscall.SIGTERM, syscall.SIGINT:
				if leftAt := leave(); workloadExit != nil && container.HasWorkloadStarted() {
					wait.ClosesWithin(workloadExit, time.Until(leftAt.Add(workload.DrainTime)))
				}
				return program.Terminate()
			case container.LeaveSignal:
				leave()
				mayStart, agentExit = nil, nil
			default:
				if workloadExit != nil {
					program.Signal(received.(syscall.Signal))
				}
			}
		}
	}
}
