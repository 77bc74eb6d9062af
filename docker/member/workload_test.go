package main

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/expect"
	"serf-member/internal/workload"
)

// As lib/cluster/containers/lifecycle.ts sends them.
const workloadLeaveSignal, workloadReloadSignal = 61, 62

// outlastJoin returns when a member that is started now has joined, which takes more than a second. An earlier member
// that did not wait for its workload would have joined by then.
func outlastJoin(t *testing.T, seed *testMember) {
	t.Helper()
	seed.awaitStatus(newMember(t, "later", seed).withWorkload(idle).start(), "alive")
}

func TestAMemberJoinsOnlyWhenItsWorkloadListens(t *testing.T) {
	inSandbox(t)
	seed := startSeed(t)
	web := newMember(t, "web", seed).withWorkload("serf tags -set version=1 && touch /running" + idle).withPort()
	web.settings.MinUptime = 0
	web.withHandler("note", "member-join", 30, "#!/bin/sh\ntouch /handled")
	// Other members cannot reach this address.
	web.listen("127.0.0.1")
	web.start().awaitFile("/running")
	// A reload must not give Serf the addresses to join either.
	web.config["tags"] = object{"role": "web"}
	web.deploy()
	web.signal(workloadReloadSignal)
	web.awaitTags(web, object{"role": "web", "version": "1"})

	outlastJoin(t, seed)
	seed.expectUnknown(web)
	expect.Equal(t, "a handler has run", web.has("/handled"), false)
	expect.Text(t, web.succeed("ready"), "its workload does not accept connections at "+containerAddress)

	listener := web.listen(containerAddress)
	seed.awaitTags(web, object{"role": "web", "version": "1"})
	web.awaitFile("/handled")
	web.awaitReadiness("")
	listener.Close()
	expect.Text(t, web.succeed("ready"), "does not accept connections")
}

func TestAWorkloadWithoutAPortMustRunForAWhile(t *testing.T) {
	inSandbox(t)
	seed := startSeed(t)
	worker := newMember(t, "worker", seed).withWorkload(idle)
	worker.deploy()
	expect.Equal(t, "ready before the start", worker.succeed("ready"), "its workload has not started yet\n")
	booted := time.Now()
	seed.awaitStatus(worker.boot(), "alive")
	if waited := time.Since(booted); waited < time.Second {
		t.Fatalf("it has joined after %v", waited)
	}
	worker.awaitReadiness("")
	if waited := time.Since(booted); waited < 5*time.Second {
		t.Fatalf("it is ready after %v", waited)
	}
	seed.awaitTags(worker, object{"role": "test"})
}

func TestAWorkloadThatFailsToStartNeverJoins(t *testing.T) {
	inSandbox(t)
	for name, test := range map[string]struct {
		program workload.ImageProgram
		code    int
		log     string
	}{
		"exits":      {workload.ImageProgram{Cmd: []string{"sh", "-c", "exit 3"}}, 3, "the workload exited with code 3"},
		"is killed":  {workload.ImageProgram{Cmd: []string{"sh", "-c", "kill -9 $$"}}, 137, "the workload exited with code 137"},
		"is missing": {workload.ImageProgram{Cmd: []string{"missing"}}, 127, "the workload cannot be started"},
		"is unnamed": {workload.ImageProgram{}, 127, "its image has neither ENTRYPOINT nor CMD"},
	} {
		t.Run(name, func(t *testing.T) {
			inSandbox(t)
			seed := startSeed(t)
			web := newMember(t, "web", seed).withPort()
			web.program = &test.program
			web.deploy()
			web.boot().expectExit(test.code)
			expect.Text(t, web.log(), test.log)
			seed.expectUnknown(web)
		})
	}
}

func TestAMemberLeavesWhenItsWorkloadExitsAndReturnsWithIt(t *testing.T) {
	inSandbox(t)
	seed := startSeed(t)
	web := newMember(t, "web", seed).withWorkload("trap 'exit 5' HUP; touch /running" + idle)
	seed.awaitJoin(web.start())
	web.awaitFile("/running")
	web.signal(syscall.SIGHUP)
	web.expectExit(5)
	seed.awaitStatus(web, "left")
	seed.awaitStatus(web.boot(), "alive")
}

func TestAWorkloadIsStoppedOnlyAfterItsMemberHasLeft(t *testing.T) {
	inSandbox(t)
	seed := startSeed(t)
	web := newMember(t, "web", seed).withWorkload("trap 'serf members; echo agent $? >/stopped; exit 7' QUIT; touch /running" + idle)
	web.program.StopSignal = "SIGQUIT"
	seed.awaitJoin(web.start())
	web.awaitFile("/running")
	asked := time.Now()
	web.signal(syscall.SIGTERM)
	web.expectExit(7)
	if waited := time.Since(asked); waited < 4*time.Second {
		t.Errorf("the other members had only %v to drop it", waited)
	}
	expect.Equal(t, "what the workload saw at its stop signal", web.read("/stopped"), "agent 1\n")
	seed.awaitStatus(web, "left")
}

func TestAWorkloadThatIgnoresItsStopSignalIsKilled(t *testing.T) {
	inSandbox(t)
	web := newMember(t, "web", nil).withWorkload("trap '' TERM; touch /running" + idle).withPort()
	web.settings.StopTimeout = 2
	web.start().awaitFile("/running")
	asked := time.Now()
	web.signal(syscall.SIGTERM)
	web.expectExit(137)
	if waited := time.Since(asked); waited < 2*time.Second || waited >= 10*time.Second {
		t.Errorf("the workload had %v to exit", waited)
	}
}

func TestAWorkloadIsStoppedWhenItsAgentExits(t *testing.T) {
	inSandbox(t)
	web := newMember(t, "web", nil).withWorkload("trap 'touch /stopped; exit 0' TERM; touch /running" + idle).start()
	web.awaitFile("/running")
	web.killAgent()
	web.expectExit(137)
	expect.Equal(t, "the workload got its stop signal", web.has("/stopped"), true)
	expect.Text(t, web.log(), "the agent exited with code 137, so the workload is stopped")
}

func TestAWorkloadDoesNotRunWithoutAnAgent(t *testing.T) {
	inSandbox(t)
	web := newMember(t, "web", nil).withWorkload("touch /running" + idle)
	web.config["no_such_key"] = true
	web.deploy()
	web.boot().expectExit(1)
	expect.Equal(t, "the workload has run", web.has("/running"), false)
}

func TestOrdinarySignalsBelongToTheWorkload(t *testing.T) {
	inSandbox(t)
	seed := startSeed(t)
	// `kill 0` signals the whole process group.
	script := `for name in HUP QUIT USR1 USR2 WINCH TERM; do trap "echo got $name" $name; done; kill 0; touch /running`
	web := newMember(t, "web", seed).withWorkload(script + idle).start()
	web.awaitFile("/running")
	for name, signal := range map[string]syscall.Signal{
		"HUP": syscall.SIGHUP, "QUIT": syscall.SIGQUIT, "USR1": syscall.SIGUSR1, "USR2": syscall.SIGUSR2,
	} {
		web.signal(signal)
		web.awaitLog("\ngot " + name + "\n")
	}
	seed.awaitJoin(web)

	web.signal(workloadLeaveSignal)
	seed.awaitStatus(web, "left")
	await(t, "the agent's exit", func() bool { return web.agentID() == 0 })
	web.signal(syscall.SIGWINCH)
	web.awaitLog("\ngot WINCH\n")
	expect.Equal(t, "stop signals, with that of `kill 0`", strings.Count(web.log(), "got TERM"), 1)
}

func TestOrphansAreCollected(t *testing.T) {
	inSandbox(t)
	web := newMember(t, "web", nil).withWorkload("(sleep 777 &)" + idle).start()
	var orphan int
	await(t, "the orphan", func() bool { orphan = web.findProcess("sleep 777"); return orphan != 0 })
	expect.NoError(t, syscall.Kill(orphan, syscall.SIGKILL))
	await(t, "the end of the zombie", func() bool { return syscall.Kill(orphan, 0) != nil })
	expect.Equal(t, "the container runs", web.isRunning(), true)
}

func TestACommandReplacesOnlyTheDefaultArguments(t *testing.T) {
	inSandbox(t)
	web := newMember(t, "web", nil).withWorkload(`printf '[%s]' "$@" >/arguments` + idle)
	web.program.Cmd = []string{"default"}
	web.start().awaitText("/arguments", "[default]")
	web.crash()
	web.arguments = []string{"--", "two words", "--"}
	web.boot().awaitText("/arguments", "[--]")
	expect.Equal(t, "the arguments", web.read("/arguments"), "[two words][--]")
}

func TestAnEmptyEntryPointIsNone(t *testing.T) {
	inSandbox(t)
	web := newMember(t, "web", nil)
	web.program = &workload.ImageProgram{Entrypoint: []string{""}, Cmd: []string{"sh", "-c", "touch /running" + idle}}
	web.start().awaitFile("/running")
}

func TestSecretsReachTheWorkloadAndNotTheLog(t *testing.T) {
	inSandbox(t)
	const password = "first line\nof the password"
	web := newMember(t, "web", nil).withWorkload("env >/partial; mv /partial /env; echo own line" + idle)
	web.config["log_level"] = "debug"
	web.settings.SecretFiles = map[string]string{"PASSWORD": "/run/secrets/db"}
	web.deploy()
	web.boot().expectExit(1)
	expect.Text(t, web.log(), "secretEnvironment.PASSWORD")
	expect.Equal(t, "the workload has run without its secret", web.has("/env"), false)

	web.write("/run/secrets/db", password, 0o444)
	web.boot().awaitLog("\nown line\n")
	web.awaitLog("serf | ==> Serf agent running")
	for _, environment := range []string{web.read("/env"), web.succeed("exec", "env")} {
		expect.Text(t, environment, "PASSWORD="+password+"\n")
		expect.Text(t, environment, "SERF_RPC_AUTH="+rpcToken+"\n")
		if strings.Contains(environment, gossipKey) || strings.Contains(environment, "GOMAXPROCS") {
			t.Errorf("the workload has the agent's key or its GOMAXPROCS: %s", environment)
		}
	}
	public := web.log() + toJSON(web.processes())
	for _, secret := range []string{"of the password", rpcToken, gossipKey} {
		if strings.Contains(public, secret) {
			t.Errorf("%q is in the log or in a command line", secret)
		}
	}
	expect.Equal(t, "exec of a missing program", web.run("exec", "missing").code, 127)
}

func TestALeaveCommandEndsWithItsInput(t *testing.T) {
	inSandbox(t)
	web := newMember(t, "web", nil).withWorkload(idle).start()
	const mark = container.WorkloadFolder + "/.was-ready"
	web.awaitFile(mark)
	web.env = append(web.env, "SERF_LEAVING=leaveCommand")
	leave := func(script string, isAbandoned bool) int {
		command := web.command(container.OwnPath, "exec", "sh", "-c", script)
		input, _ := command.StdinPipe()
		expect.NoError(t, command.Start())
		if isAbandoned {
			web.awaitFile("/begun")
			input.Close()
		}
		command.Wait()
		return command.ProcessState.ExitCode()
	}
	expect.Equal(t, "a command that is abandoned", leave("trap 'touch /undone; exit 0' TERM; touch /begun; sleep 20 & wait", true), 143)
	expect.Equal(t, "it has cleaned up", web.has("/undone"), true)
	expect.Equal(t, "a command that reads its input, and fails", leave("cat; exit 3", false), 3)
	expect.Equal(t, "the mark after a failure", web.has(mark), true)
	expect.Equal(t, "a command that succeeds", leave("true", false), 0)
	expect.Equal(t, "the mark after a handover", web.has(mark), false)
}

func TestAPreStopCommandMayStopTheWorkload(t *testing.T) {
	inSandbox(t)
	web := newMember(t, "web", nil).withWorkload("until [ -e /stop ]; do sleep 0.1; done").start()
	const mark = container.WorkloadFolder + "/.was-ready"
	web.awaitFile(mark)
	web.env = append(web.env, "SERF_LEAVING=preStopCommand")
	script := "touch /stop; until grep -q 'workload exited' /log; do sleep 0.1; done; sleep 2; serf tags -set stopped=true"
	command := web.command(container.OwnPath, "exec", "sh", "-c", script)
	command.StdinPipe()
	expect.NoError(t, command.Run())
	web.expectExit(0)
	expect.Equal(t, "the mark, since it has handed no data over", web.has(mark), true)
}
