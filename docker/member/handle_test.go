package main

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"serf-member/internal/container"
	"serf-member/internal/expect"
)

// query returns the member's response to a query. Serf drops a response that is late, so a busy machine may need several.
func (m *testMember) query(name string) (response string) {
	m.t.Helper()
	await(m.t, "a response to "+name, func() bool {
		var result struct{ Responses map[string]string }
		expect.NoError(m.t, json.Unmarshal([]byte(m.succeed("serf", "query", "-format=json", "-timeout=2s", name)), &result))
		response = result.Responses[m.name]
		return response != ""
	})
	return response
}

func TestOnlyAHandlerThatSucceedsHasAResponse(t *testing.T) {
	inSandbox(t)
	c := newContainer(t)
	c.env = []string{"SERF_EVENT=query", "SERF_QUERY_NAME=ask\n[ERR] forged"}
	const event = " on query:ask [ERR] forged: "
	for name, test := range map[string]struct {
		script string
		want   outcome
	}{
		"good":    {"#!/bin/sh\necho yes; echo note >&2", outcome{0, "yes\n", "[INFO] handler good" + event + "note\n"}},
		"bad":     {"#!/bin/sh\necho yes; echo a >&2; echo b >&2; exit 3", outcome{3, "", "[ERR] handler bad" + event + "exit code 3: yes | a | b\n"}},
		"bare":    {"echo yes", outcome{0, "yes\n", ""}},
		"long":    {"yes | head -c 100000; echo end", outcome{0, strings.Repeat("y\n", 4094) + "end\n", ""}},
		"missing": {"", outcome{127, "", "[ERR] handler missing" + event + "exit code 127: fork/exec " + container.HandlerFolder + "/missing: no such file or directory\n"}},
	} {
		if test.script != "" {
			c.write(container.HandlerFolder+"/"+name, test.script, 0o755)
		}
		got := c.run("handle", name, "30")
		got.stderr = regexp.MustCompile(`^ +[\d/]+ [\d:]+ `).ReplaceAllString(got.stderr, "")
		expect.Equal(t, name, got, test.want)
	}
	expect.Equal(t, "without a timeout", c.run("handle", "good", "0").code, 2)
}

func TestAHandlersErrorOutputGoesToTheLogAndNotToTheCluster(t *testing.T) {
	inSandbox(t)
	m := newMember(t, "seed", nil).withHandler("ask", "query:ask", 30, "#!/bin/sh\necho private >&2; echo public").start()
	expect.Equal(t, "the response", strings.TrimSpace(m.query("ask")), "public")
	m.awaitLog("[INFO] handler ask on query:ask: private\n")
}

func TestNoHandlerBlocksTheNextOneOrLeavesProcessesBehind(t *testing.T) {
	inSandbox(t)
	for name, test := range map[string]struct{ script, log string }{
		"hangs":           {"trap '' TERM; sleep 777 & sleep 777", "handler first on user:first: timed out after 2 s"},
		"hangs as in su":  {"setsid --fork --wait sleep 777", "timed out after 2 s"},
		"leaves a child":  {"sleep 777 &", ""},
		"keeps its pipes": {"setsid sleep 888 &", "because a process that it left behind keeps its output open"},
	} {
		t.Run(name, func(t *testing.T) {
			inSandbox(t)
			m := newMember(t, "seed", nil).withHandler("first", "user:first", 2, "#!/bin/sh\ntouch /first\n"+test.script)
			m.withHandler("next", "user:next", 30, "#!/bin/sh\ntouch /next").start()
			m.sendEvent("first")
			m.awaitFile("/first")
			m.sendEvent("next")
			m.awaitFile("/next")
			m.awaitLog(test.log)
			await(t, "the end of the handler's processes", func() bool { return m.findProcess("sleep 777") == 0 })
		})
	}
}

func TestADaemonThatAHandlerStartsBesideAWorkloadKeepsRunning(t *testing.T) {
	inSandbox(t)
	const daemon = `(until [ -e /speak ]; do sleep 0.1; done; echo "daemon with ${GOMAXPROCS:-all} CPUs") &`
	m := newMember(t, "seed", nil).withWorkload(idle).withHandler("restart", "user:restart", 30, "#!/bin/sh\n"+daemon)
	m.env = []string{"GOMAXPROCS=3"}
	m.withHandler("next", "user:next", 30, "#!/bin/sh\ntouch /speak").start()
	m.sendEvent("restart")
	m.sendEvent("next")
	m.awaitLog("\ndaemon with 3 CPUs\n")
}

func TestOnlyTheAgentsTimersMayBeLate(t *testing.T) {
	inSandbox(t)
	const show = "cat /proc/self/timerslack_ns"
	m := newMember(t, "seed", nil)
	// Reading another process's slack needs privileges. A command that Serf runs itself inherits the agent's.
	m.config["event_handlers"] = []string{"query:direct=" + show}
	m.withHandler("slack", "query:slack", 30, "#!/bin/sh\n"+show).start()
	expect.Equal(t, "the agent's slack", m.query("direct"), "2000000\n")
	expect.Equal(t, "the handler's slack", m.query("slack"), "50000\n")
}

func TestTheBuiltInHandlersRunWithoutAShell(t *testing.T) {
	inSandbox(t)
	seed := newMember(t, "seed", nil).withHandler("load", "query:load", 30, "")
	seed.hasShell = false
	seed.start()
	if response := seed.query("load"); !regexp.MustCompile(`^load( [\d.]+){3}, memory [1-9]\d* of [1-9]\d* MiB\s*$`).MatchString(response) {
		t.Errorf("got %q", response)
	}
	expect.Equal(t, "another command", seed.run("sh", "-c", "true"), outcome{127, "", "serf-member: this image has no shell\n"})
}

func TestTheHostsFileHasTheLiveMembers(t *testing.T) {
	inSandbox(t)
	const path = "/var/lib/serf/hosts"
	seed := newMember(t, "seed", nil).withHandler("hosts", membershipEvents, 30, "")
	seed.deploy()
	expect.Text(t, seed.run("member-address", "seed").stderr, `turn on the handler "hosts"`)
	seed.start()
	web, unnamed := newMember(t, "web", seed).start(), newMember(t, "no host name", seed).start()
	seed.awaitJoin(unnamed)
	seed.awaitJoin(web)
	awaitEntries := func(entries string) {
		t.Helper()
		await(t, "the entries "+entries, func() bool { return strings.HasSuffix(seed.read(path), "change.\n"+entries) })
	}
	awaitEntries(seed.host + "\tseed\n" + web.host + "\tweb\n")
	seed.expectMode(path, 0o644)
	expect.Equal(t, "the address", seed.succeed("member-address", "web"), web.host+"\n")
	expect.Equal(t, "a part of a name", seed.run("member-address", "eb").code, 1)

	web.stop()
	awaitEntries(seed.host + "\tseed\n")
	expect.Equal(t, "a member that has left", seed.run("member-address", "web"),
		outcome{1, "", "member-address: there is no live member named web\n"})

	seed.crash()
	last := seed.read(path)
	expect.Equal(t, "the handler without an agent", seed.run("hosts").code, 1)
	expect.Equal(t, "the file after that", seed.read(path), last)
}

func TestOnlyAMemberWhoseSlotIsTakenIsPruned(t *testing.T) {
	inSandbox(t)
	seed := newMember(t, "seed.1.a", nil).withHandler("prune", membershipEvents, 30, "").start()
	replaced, waiting := newMember(t, "web.1.old", seed).start(), newMember(t, "web.2.old", seed).start()
	for _, m := range []*testMember{replaced, waiting} {
		seed.awaitJoin(m)
		m.stop()
		seed.awaitStatus(m, "left")
	}
	successor := newMember(t, "web.1.new", seed).start()
	seed.awaitStatus(replaced, "")
	expect.Equal(t, "the member without a successor", seed.statusOf(waiting.name), "left")
	expect.Equal(t, "the successor", seed.statusOf(successor.name), "alive")
}
