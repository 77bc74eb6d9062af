package main

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"serf-member/internal/container"
	"serf-member/internal/expect"
	"serf-member/internal/keyring"
)

func TestAMemberJoinsASeedThatStartsLaterAndLeavesWhenStopped(t *testing.T) {
	inSandbox(t)
	seed := newMember(t, "seed", nil)
	joiner := newMember(t, "joiner", seed).start()
	joiner.succeed("responsive")
	expect.Equal(t, "joined", joiner.run("joined"), outcome{1, "", "serf-member: the agent knows no other member\n"})

	seed.start().awaitTags(joiner, object{"role": "test"})
	joiner.awaitStatus(seed, "alive")
	joiner.succeed("joined")
	expect.Text(t, joiner.succeed("serf", "members"), seed.address())

	joiner.stop()
	seed.awaitStatus(joiner, "left")
	for _, check := range []string{"responsive", "joined"} {
		expect.Equal(t, check+" without an agent", joiner.run(check).code, 1)
	}
}

func TestTheLeaveSignalKeepsTheContainerRunning(t *testing.T) {
	inSandbox(t)
	seed := startSeed(t)
	joiner := newMember(t, "joiner", seed).start()
	seed.awaitJoin(joiner)
	joiner.signal(syscall.SIGUSR1)
	seed.awaitStatus(joiner, "left")
	await(t, "the agent's exit", func() bool { return joiner.agentID() == 0 })
	expect.Equal(t, "responsive", joiner.run("responsive").code, 1)
	if !joiner.isRunning() {
		t.Fatal("the container has exited, so Docker would start it again")
	}
	joiner.stop()
}

func TestTheContainerExitsWithItsAgent(t *testing.T) {
	inSandbox(t)
	killed := startSeed(t)
	killed.killAgent()
	killed.expectExit(137)

	refused := newMember(t, "refused", nil)
	refused.config["no_such_key"] = true
	refused.deploy()
	refused.boot().expectExit(1)
	expect.Text(t, refused.log(), "no_such_key")
}

func TestAReloadKeepsTheMembersOwnTags(t *testing.T) {
	inSandbox(t)
	m := newMember(t, "seed", nil)
	m.config["tags"] = object{"role": "old", "zone": "a"}
	m.start().succeed("serf", "tags", "-set", "own=1")
	reload := func(tags object) {
		m.config["tags"] = tags
		m.deploy()
		m.signal(syscall.SIGUSR2)
	}
	reload(object{"role": "new", "rack": "7"})
	m.awaitTags(m, object{"role": "new", "rack": "7", "own": "1"})

	m.write(container.ConfigFolder+"/seed.json", "{", 0o444)
	m.signal(syscall.SIGUSR2)
	m.awaitLog("the configuration was not reloaded: seed.json")

	// No member changes, so only the reload can make the new handler write its file.
	m.withHandler("hosts", "member-failed", 5, "")
	reload(object{"role": "new"})
	m.awaitTags(m, object{"role": "new", "own": "1"})
	m.awaitText("/var/lib/serf/hosts", m.host+"\tseed\n")
}

func TestSerfReloadsOnlyForItsOwnConfiguration(t *testing.T) {
	inSandbox(t)
	m := newMember(t, "seed", nil).withHandler("hosts", "member-failed", 5, "")
	m.config["tags"] = object{"role": "seed"}
	m.start().signal(syscall.SIGUSR2)
	// The last step of a reload.
	m.awaitFile("/var/lib/serf/hosts")

	m.succeed("serf", "tags", "-set", "role=other")
	m.signal(syscall.SIGUSR2)
	m.awaitTags(m, object{"role": "seed"})
	m.awaitLog("Reloading configuration")
	expect.Equal(t, "reloads", strings.Count(m.log(), "Reloading configuration"), 1)
}

func TestARestartedMemberFindsTheClusterWithoutItsSeed(t *testing.T) {
	inSandbox(t)
	for name, hasWorkload := range map[string]bool{"plain": false, "with a workload": true} {
		t.Run(name, func(t *testing.T) {
			inSandbox(t)
			seed := startSeed(t)
			other, returning := newMember(t, "other", seed).start(), newMember(t, "returning", seed)
			leave := syscall.SIGUSR1
			if hasWorkload {
				returning.withWorkload(idle)
				leave = workloadLeaveSignal
			}
			returning.start().awaitJoin(other)
			// Nobody looks for a member that has left.
			returning.signal(leave)
			other.awaitStatus(returning, "left")
			await(t, "the agent's exit", func() bool { return returning.agentID() == 0 })
			returning.crash()
			seed.crash()

			path := returning.recordPath("snapshot")
			returning.write(path, returning.read(path)+"not-alive: oth", 0o644)
			returning.boot().awaitJoin(other)
		})
	}
}

func TestOnlyMembersWithTheSameKeysJoin(t *testing.T) {
	inSandbox(t)
	seed, open := startSeed(t), newMember(t, "open", nil)
	open.keys = []string{}
	open.start()
	for name, keys := range map[string][]string{"stranger": {otherKey}, "unencrypted": {}} {
		m := newMember(t, name, seed)
		m.keys = keys
		m.start().awaitLog("Join failed")
		seed.expectUnknown(m)
	}
	joiner := newMember(t, "joiner", open)
	joiner.keys = []string{}
	open.awaitStatus(joiner.start(), "alive")
}

func TestAnUnreadableKeyringDoesNotTurnEncryptionOff(t *testing.T) {
	inSandbox(t)
	m := newMember(t, "seed", nil)
	m.deploy()
	m.write(keyring.DeclaredPath, `["`+gossipKey, 0o444)
	m.boot().expectExit(1)
	expect.NoError(t, os.Remove(m.root+keyring.DeclaredPath))
	m.boot().expectExit(1)
	expect.Text(t, m.log(), keyring.DeclaredPath)
	if strings.Contains(m.log(), "Serf agent running") || strings.Contains(m.log(), gossipKey) {
		t.Error("the agent has run, or its key is in the log")
	}
}

func TestTheTokenAndTheKeyStayInPrivateFiles(t *testing.T) {
	inSandbox(t)
	m := newMember(t, "seed", nil).withHandler("env", "user", 30, "#!/bin/sh\nenv >/tmp/env; mv /tmp/env /env")
	m.config["log_level"] = "debug"
	m.start().sendEvent("any")
	m.awaitFile("/env")
	seen := map[string]string{"the log": m.log(), "a handler's environment": m.read("/env")}
	for pid, line := range m.processes() {
		environment, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", pid))
		seen[line] = line + string(environment)
	}
	for where, text := range seen {
		if strings.Contains(text, rpcToken) || strings.Contains(text, gossipKey) {
			t.Errorf("%s has a secret: %q", where, text)
		}
	}
	m.expectMode("/run/serf/keyring", 0o600)
	m.expectMode("/run/serf/agent.json", 0o600)
	m.expectMode("/var/lib/serf", 0o711)

	m.write(container.TokenPath, "wrong", 0o444)
	expect.Equal(t, "a wrong token", m.run("responsive"), outcome{1, "", "serf-member: serf stats: Invalid authentication token\n"})
}

func TestATaskIsNamedAndTaggedBySwarm(t *testing.T) {
	inSandbox(t)
	seed := startSeed(t)
	task := newMember(t, "web.2.abc", seed)
	delete(task.config, "rpc_auth")
	task.config["keyring_file"] = container.TaskFolder + "/keyring"
	task.deploy()
	task.write(container.ConfigFolder+"/rpc.json", toJSON(object{"rpc_auth": rpcToken}), 0o444)
	expect.Equal(t, "without SERF_TASK", task.run("task", "seed", "192.0.2.0/24", "1").code, 2)
	task.env = append(task.env, "SERF_TASK=web.2.abc 2 node-1 abc")
	expect.Equal(t, "another subnet", task.run("task", "seed", "198.51.100.0/24", "1"),
		outcome{1, "", "serf-member: no interface has an address in 198.51.100.0/24\n"})

	task.launch(container.LinkFolder+"/task", "seed", "192.0.2.0/24", "1", "-tag", "more=1")
	seed.awaitTags(task, object{"role": "test", "host": "node-1", "task": "abc", "slot": "2", "more": "1"})
	expect.Text(t, seed.succeed("serf", "members"), containerAddress+":7946")
	if task.has("/run/serf/keyring") || task.has("/var/lib/serf/snapshot") || !task.has(container.TaskFolder+"/data/snapshot") {
		t.Error("the task writes outside its only writable folder")
	}
	task.write(container.TokenPath, "wrong", 0o444)
	expect.Text(t, task.run("responsive").stderr, "Invalid authentication token")
}
