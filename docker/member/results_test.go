package main

import (
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/expect"
	"serf-member/internal/results"
)

// send sends a user event through the member, and returns the request for its results.
func (m *testMember) send(name, payload string, coalesces bool) results.Request {
	m.t.Helper()
	from := m.stats().EventClock
	m.mustRequest("event", object{"Name": name, "Payload": []byte(payload), "Coalesce": coalesces})
	return results.Request{Event: "user:" + name, Payload: []byte(payload), From: from, To: from + 1}
}

// ask runs the relay in this member, as the commands do.
func (m *testMember) ask(request results.Request, other *testMember) results.Reply {
	m.t.Helper()
	request.Members = []results.Member{{Name: other.name, Address: other.rpcAddress(), Events: other.wantedEvents}}
	command := m.command(container.OwnPath, "results")
	command.Stdin = strings.NewReader(toJSON(request))
	output, err := command.Output()
	expect.NoError(m.t, err)
	var replies []results.Reply
	expect.NoError(m.t, json.Unmarshal([]byte(strings.TrimPrefix(string(output), "tunnel: connected\n")), &replies))
	return replies[0]
}

// awaitRuns waits until the other member's runs for the event read as wanted.
func (m *testMember) awaitRuns(request results.Request, other *testMember, want ...string) (answer *results.Answer) {
	m.t.Helper()
	var got []string
	defer func() { m.t.Logf("the runs for %s: %q", request.Event, got) }()
	await(m.t, fmt.Sprintf("the runs %q", want), func() bool {
		if answer, got = m.ask(request, other).Answer, nil; answer == nil {
			return false
		}
		for _, run := range answer.Runs {
			got = append(got, strings.TrimSpace(fmt.Sprintf("%s %s %d %s", run.Handler, run.State, run.ExitCode, run.Output)))
		}
		return slices.Equal(got, want)
	})
	return answer
}

func TestAMemberReportsEachHandlerOfAnEventEvenWhileOneRuns(t *testing.T) {
	inSandbox(t)
	seed := startSeed(t)
	web := newMember(t, "web", seed).withWorkload(idle)
	web.withHandler("all", "*", 30, `echo "$SERF_EVENT" >> /all`).withHandler("other", "user:other,query", 30, "exit 9")
	web.withHandler("deploy", "user:x,user:deploy", 50, "until [ -e /go ]; do sleep 0.1; done; echo \"no version $(cat)\"; echo sorry >&2; exit 3")
	web.withHandler("slow", "user", 1, "echo begun; sleep 100").start()
	seed.awaitJoin(web)

	event := seed.send("deploy", "1.2", false)
	answer := seed.awaitRuns(event, web, "all succeeded 0", "deploy running 0")
	expect.Equal(t, "the handlers", toJSON(answer.Handlers), `["all","deploy","slow"]`)
	web.write("/go", "", 0o644)
	seed.awaitRuns(event, web, "all succeeded 0", "deploy failed 3 no version 1.2\nsorry", "slow timed out 124 begun")
	web.awaitLog("[ERR] handler deploy on user:deploy: exit code 3: no version 1.2 | sorry\n")
	expect.Equal(t, "a handler has seen a question", strings.Contains(web.read("/all"), "query"), false)
	expect.Equal(t, "the handlers of the seed", len(seed.awaitRuns(event, seed).Handlers), 0)
}

func TestARequestReloadsAMemberWithOrWithoutAWorkload(t *testing.T) {
	inSandbox(t)
	seed := startSeed(t)
	web := newMember(t, "web", seed).withWorkload(idle).start()
	seed.awaitJoin(web)
	for _, m := range []*testMember{seed, web} {
		m.config["tags"] = object{"rack": "7"}
		m.deploy()
		expect.Equal(t, "the answer to a question", seed.ask(results.Request{}, m).Answer.IsReloading, false)
		expect.Equal(t, "the answer to the request", seed.ask(results.Request{Action: results.Reload}, m).Answer.IsReloading, true)
		seed.awaitTags(m, object{"rack": "7"})
	}
}

func TestAResultIsThatOfOneEvent(t *testing.T) {
	inSandbox(t)
	m := newMember(t, "seed", nil).withHandler("deploy", "user:deploy", 30, "[ ! -e /broken ]").start()
	first := m.send("deploy", "1", false)
	m.awaitRuns(first, m, "deploy succeeded 0")
	m.write("/broken", "", 0o644)
	second := m.send("deploy", "1", false)
	expect.Equal(t, "a later event", m.awaitRuns(second, m, "deploy failed 1").HasLater, false)
	m.awaitRuns(first, m, "deploy succeeded 0")

	ofAnotherSender := first
	ofAnotherSender.Payload = []byte("2")
	m.awaitRuns(ofAnotherSender, m)

	superseded, last := m.send("deploy", "3", true), m.send("deploy", "3", true)
	m.awaitRuns(last, m, "deploy failed 1")
	expect.Equal(t, "a later event", m.awaitRuns(superseded, m).HasLater, true)
}

func TestTheRecordKeepsTheLatestRunsWithTheSizeOfTheirResponses(t *testing.T) {
	inSandbox(t)
	m := newMember(t, "seed", nil).withHandler("big", "query:big", 30, "printf %3000s")
	m.config["query_response_size_limit"] = 2000
	m.start()
	var old []results.Run
	for index := range 50 {
		old = append(old, results.Run{Event: "old", LamportTime: index, State: "succeeded"})
	}
	m.write("/run/serf/results", toJSON(old), 0o600)
	from := m.stats().QueryClock
	m.succeed("serf", "query", "-timeout=1s", "big")
	answer := m.awaitRuns(results.Request{Event: "query:big", From: from, To: from + 1}, m, "big succeeded 0")
	expect.Equal(t, "the size and the limit", [2]int{answer.Runs[0].Size, answer.ResponseLimit}, [2]int{3000, 2000})
	expect.NoError(t, disk.ReadJSON(m.root+"/run/serf/results", &old))
	expect.Equal(t, "the number of runs, and the oldest", [2]int{len(old), old[0].LamportTime}, [2]int{50, 1})
}

func TestSecretsAreMaskedBeforeTheOutputIsCut(t *testing.T) {
	inSandbox(t)
	const script = "cat /run/secrets/db; printf %990s | tr ' ' x; cat /etc/serf/config/rpc-token /run/serf/keyring >&2; exit 1"
	m := newMember(t, "seed", nil).withHandler("leak", "user", 30, script)
	m.write("/run/secrets/db", "correct horse battery staple", 0o444)
	m.start()
	m.awaitRuns(m.send("leak", "", false), m, "leak failed 1 [secret]"+strings.Repeat("x", 990)+"\n[secret]\n[\"[secret]\"]")
}

func TestOnlyTheStacksOwnQuestionsAreAnswered(t *testing.T) {
	inSandbox(t)
	m, foreign := startSeed(t), newMember(t, "foreign", nil)
	foreign.deploy()
	expect.Equal(t, "a member that does not listen", m.ask(results.Request{}, foreign).Error, "connection refused")
	foreign.write(container.TokenPath, "another token", 0o444)
	expect.Equal(t, "with another token", foreign.ask(results.Request{}, m).Error, "i/o timeout")
	expect.Equal(t, "for another member", m.ask(results.Request{}, &testMember{name: "previous", host: m.host}).Error, "i/o timeout")

	connection, err := net.Dial("udp4", m.rpcAddress())
	expect.NoError(t, err)
	defer connection.Close()
	connection.Write([]byte("x"))
	connection.SetDeadline(time.Now().Add(time.Second))
	size, _ := connection.Read(make([]byte, 1))
	expect.Equal(t, "the reply to a stray datagram", size, 0)
	m.awaitRuns(results.Request{}, m)
}

func TestTheResponseToAPlainQueryHasNoSecrets(t *testing.T) {
	inSandbox(t)
	m := newMember(t, "seed", nil).withHandler("leak", "query:leak", 30, "echo $(cat /run/secrets/db), $(cat /etc/serf/config/rpc-token), $(cat /run/serf/keyring)")
	m.write("/run/secrets/db", "correct horse battery staple", 0o444)
	m.start()
	expect.Equal(t, "the response", strings.TrimSpace(m.query("leak")), `[secret], [secret], ["[secret]"]`)
}

func TestAMemberIsBusyWhileAnyHandlerRuns(t *testing.T) {
	inSandbox(t)
	m := newMember(t, "seed", nil).withHandler("slow", "member-join", 50, "touch /begun; until [ -e /go ]; do sleep 0.1; done").start()
	m.awaitFile("/begun")
	time.Sleep(1500 * time.Millisecond)
	expect.Equal(t, "while the handler runs", m.awaitRuns(results.Request{}, m).IsBusy, true)
	m.write("/go", "", 0o644)
	await(t, "the end of the queue", func() bool { return !m.awaitRuns(results.Request{}, m).IsBusy })
}
