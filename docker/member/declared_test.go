package main

import (
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/expect"
	"serf-member/internal/group"
	"serf-member/internal/results"
)

// The payload "bad" fails, and "held" runs until the test lets it end.
const deployScript = `#!/bin/sh
version=$(cat)
echo "$version" >> /versions
while [ "$version" = held ] && [ ! -e /go ]; do sleep 0.1; done
[ "$version" != bad ] || [ -e /fixed ] || { echo "no such version" >&2; exit 3; }
echo "$version" > /version
`

func deployEvents(payloads ...string) []group.Event {
	events := []group.Event{}
	for _, payload := range payloads {
		name, payload, _ := strings.Cut(payload, " ")
		events = append(events, group.Event{Name: name, Payload: payload, Handlers: map[string]int{"deploy": 50}})
	}
	return events
}

func (m *testMember) withEvents(payloads ...string) *testMember {
	m.write(container.ConfigFolder+"/seed.events", toJSON(deployEvents(payloads...)), 0o444)
	return m
}

func newDeployed(t *testing.T, seed *testMember, events ...string) *testMember {
	m := newMember(t, "web", seed).withHandler("deploy", "user", 50, deployScript).withEvents(events...)
	m.settings.MinUptime = 0
	m.write("/.dockerenv", "", 0o644)
	return m
}

func (m *testMember) request(action results.Action) results.Declared {
	m.t.Helper()
	var answer *results.Answer
	await(m.t, "an answer", func() bool {
		answer = m.ask(results.Request{Action: action}, m).Answer
		return answer != nil
	})
	return *answer.Declared
}

func (m *testMember) awaitEvents(want results.Declared) {
	m.t.Helper()
	want.HasBegun = true
	await(m.t, fmt.Sprintf("%+v", want), func() bool {
		state := m.request("")
		if want.Payloads == nil {
			state.Payloads = nil
		}
		return reflect.DeepEqual(state, want)
	})
}

func (m *testMember) versions() string { return strings.Join(strings.Fields(m.read("/versions")), " ") }

const keptEventsName = ".kept-events"

func TestADeclaredEventGetsWhatSerfGivesAHandler(t *testing.T) {
	inSandbox(t)
	m := newDeployed(t, nil, "deploy 1 2")
	m.config["tags"] = object{"role": "web", "my-dc": "eu"}
	m.write(container.HandlerFolder+"/deploy", "#!/bin/sh\n{ cat; env | grep ^SERF_ | sed 's/LTIME=[0-9].*/LTIME/' | sort; } >> /seen", 0o755)
	m.start().awaitEvents(results.Declared{})
	declared := m.read("/seen")
	expect.Text(t, declared, "SERF_TAG_MY_DC=eu")
	m.remove("/seen")
	m.awaitRuns(m.send("deploy", "1 2", false), m, "deploy succeeded 0")
	expect.Equal(t, "the input and the variables", declared, m.read("/seen"))
}

func TestAMemberTakesChangedEventsOnlyOnRequestOrWithANewContainer(t *testing.T) {
	inSandbox(t)
	m := newDeployed(t, nil, "deploy 1", "other a", "deploy 2").start()
	m.awaitFile(m.recordPath(keptEventsName))
	expect.Equal(t, "at the start", m.versions(), "1 a 2")

	m.withEvents("other b", "deploy 1", "deploy 2").crash()
	m.boot().awaitEvents(results.Declared{Outdated: "other", Payload: "a"})
	expect.Equal(t, "after a restart", m.versions(), "1 a 2 1 a 2")
	m.remove("/versions")
	m.request(results.Take)
	m.awaitEvents(results.Declared{})
	expect.Equal(t, "after the request", m.versions(), "b")

	m.awaitFile(m.recordPath(keptEventsName))
	m.withEvents("deploy 3").crash()
	m.write("/.dockerenv", "", 0o644)
	m.boot().awaitEvents(results.Declared{})
	expect.Equal(t, "in a new container", m.versions(), "b 3")
}

func TestAMemberIsComparedWithTheSettingsAndTakesNothingElse(t *testing.T) {
	inSandbox(t)
	m := newDeployed(t, nil, "deploy 1").start()
	m.awaitEvents(results.Declared{})

	m.wantedEvents = deployEvents("deploy 2")
	m.request(results.Take)
	m.awaitEvents(results.Declared{Outdated: "deploy", Payload: "1"})

	m.withEvents("deploy abandoned", "other a")
	for _, wanted := range [][]group.Event{deployEvents("deploy 1"), deployEvents()} {
		m.wantedEvents = wanted
		state := m.request(results.Take)
		expect.Equal(t, "the event that is outdated or due", state.Outdated+state.Due, "")
	}

	m.wantedEvents = deployEvents("deploy 2")
	m.withEvents("deploy 2").request(results.Take)
	m.awaitEvents(results.Declared{})
	expect.Equal(t, "the versions", m.versions(), "1 2")
}

func TestASentEventCountsUntilTheDeclaredOneHasRunAgain(t *testing.T) {
	inSandbox(t)
	m := newDeployed(t, nil, "deploy 0", "deploy 1").start()
	m.awaitEvents(results.Declared{})
	send := func(name, payload string) { m.awaitRuns(m.send(name, payload, false), m, "deploy succeeded 0") }
	send("deploy", "1")
	send("other", "a")
	m.awaitEvents(results.Declared{})
	for _, wayBack := range []func(){func() { send("deploy", "1") }, func() { m.request(results.Take) }} {
		send("deploy", "hotfix")
		m.request("repeat")
		m.awaitEvents(results.Declared{Outdated: "deploy", Payload: "hotfix", WasSent: true, Payloads: map[string]string{"deploy": "hotfix"}})
		wayBack()
		m.awaitEvents(results.Declared{})
	}
	expect.Equal(t, "the versions", m.versions(), "0 1 1 a hotfix 1 hotfix 0 1")
}

func TestAMemberReportsWhatItHasLoadedAndNotWhatItsFilesSay(t *testing.T) {
	inSandbox(t)
	m := newDeployed(t, nil).start()
	loaded := func() results.Loaded {
		m.request("")
		return *m.ask(results.Request{}, m).Answer.Loaded
	}
	before := loaded()
	m.write(container.ConfigFolder+"/seed.json", `{"tags": {"zone": "n"}, "log_level": "debug"}`, 0o444)
	m.write(container.ConfigFolder+"/seed.edition", "editions/a\n", 0o444)
	expect.Equal(t, "before the reload", toJSON(loaded()), toJSON(before))
	m.ask(results.Request{Action: results.Reload}, m)
	want := results.Loaded{Tags: map[string]string{"zone": "n"}, LogLevel: "debug", Edition: "editions/a"}
	await(t, "the reload", func() bool { return toJSON(loaded()) == toJSON(want) })
}

func TestAFailedEventIsRepeatedUntilItSucceedsOrIsReverted(t *testing.T) {
	inSandbox(t)
	m := newDeployed(t, nil, "deploy 1").start()
	m.awaitEvents(results.Declared{})
	failed := results.Declared{Due: "deploy", Failure: "handler deploy has failed: exit code 3: no such version"}
	for _, wayOut := range []func(){
		func() { m.withEvents("deploy 1").request(results.Take) },
		func() { m.withEvents() },
		func() { m.write("/fixed", "", 0o644) },
	} {
		m.remove("/versions")
		m.withEvents("deploy bad").request(results.Take)
		m.awaitEvents(failed)
		wayOut()
		m.awaitEvents(results.Declared{})
	}
	expect.Equal(t, "the version", m.read("/version"), "bad\n")
}

func TestARevertRunsThePreviousPayloadAgain(t *testing.T) {
	inSandbox(t)
	m := newDeployed(t, nil, "deploy 1").start()
	m.awaitEvents(results.Declared{})
	m.withEvents("deploy held").request(results.Take)
	m.awaitText("/versions", "held")
	m.withEvents("deploy 1").request(results.Take)
	expect.Equal(t, "the event that is due while the other payload runs", m.request("").Due, "deploy")
	m.write("/go", "", 0o644)
	m.awaitEvents(results.Declared{})
	expect.Equal(t, "the versions", m.versions(), "1 held 1")
}

func TestAnEventThatIsDeclaredAgainRunsAgain(t *testing.T) {
	inSandbox(t)
	m := newDeployed(t, nil, "enable on").start()
	m.awaitEvents(results.Declared{})
	for _, event := range []string{"disable off", "enable on"} {
		m.withEvents(event).request(results.Take)
		m.awaitEvents(results.Declared{})
	}
	expect.Equal(t, "the versions", m.versions(), "on off on")
}

func TestAWorkloadGetsNoTrafficBeforeItsEvents(t *testing.T) {
	inSandbox(t)
	seed := startSeed(t)
	plain := newDeployed(t, seed, "deploy held").withWorkload(idle).start()
	checked := newDeployed(t, seed, "deploy held").withWorkload(idle)
	checked.name, checked.settings.CheckCommand = "checked", []string{"true"}
	checked.start()
	for _, m := range []*testMember{plain, checked} {
		m.awaitText("/versions", "held")
		m.awaitReadiness("waits for the handlers of the event deploy")
	}
	seed.awaitTags(checked, object{"role": "test", "ready": "false"})
	seed.expectUnknown(plain)
	for _, m := range []*testMember{plain, checked} {
		m.write("/go", "", 0o644)
		m.awaitReadiness("")
	}
	seed.awaitTags(checked, object{"role": "test", "ready": "true"})
	seed.awaitJoin(plain)
}

func TestAWorkloadsPortMayDependOnItsEvents(t *testing.T) {
	inSandbox(t)
	m := newDeployed(t, nil, "deploy 1").withWorkload(idle).withPort().start()
	m.awaitText("/version", "1")
}

func TestAWithdrawnWorkloadReturnsWhenItHasBeenReadySinceTheEvent(t *testing.T) {
	inSandbox(t)
	seed := startSeed(t)
	m := newDeployed(t, seed, "deploy 1").withWorkload(idle)
	m.settings.MinUptime = 3
	m.start().awaitReadiness("")
	m.withEvents("deploy held").request(results.WithdrawAndTake)
	m.awaitText("/versions", "held")
	expect.Equal(t, "the tag when the handler begins", seed.entryOf("web").Tags["ready"], "false")
	begun := time.Now()
	m.write("/go", "", 0o644)
	seed.awaitTags(m, object{"role": "test", "ready": "true"})
	if took := time.Since(begun); took < 3*time.Second {
		t.Errorf("it has returned %v after the event", took)
	}
}

func TestAWorkloadThatIsNotWithdrawnLeavesTheTrafficOnlyIfItsHandlerFails(t *testing.T) {
	for name, check := range map[string][]string{"with a check": {"true"}, "without one": nil} {
		t.Run(name, func(t *testing.T) {
			inSandbox(t)
			m := newDeployed(t, nil, "deploy 1").withWorkload(idle)
			m.settings.CheckCommand = check
			m.start().awaitReadiness("")
			m.withEvents("deploy held").request(results.Take)
			m.awaitText("/versions", "held")
			expect.Equal(t, "it has left while the handler runs", m.stats().Tags["ready"] == "false", false)
			m.write("/go", "", 0o644)
			m.awaitReadiness("")

			m.withEvents("deploy bad").request(results.Take)
			m.awaitReadiness("whose handler deploy has failed: exit code 3: no such version")
			m.awaitTags(m, object{"role": "test", "ready": "false"})
			m.withEvents("deploy 1").request(results.Take)
			m.awaitTags(m, object{"role": "test", "ready": "true"})
		})
	}
}

func TestOnlyTheCanaryRunsItsPayload(t *testing.T) {
	inSandbox(t)
	for name, payload := range map[string]string{"web-1": "2", "web-1.s4f09c2": "2", "web-10": "1"} {
		m := newDeployed(t, nil)
		m.name = name
		event := object{"name": "deploy", "payload": "1", "handlers": object{"deploy": 50}, "canary": object{"member": "web-1", "payload": "2"}}
		m.write(container.ConfigFolder+"/seed.events", toJSON([]object{event}), 0o444)
		m.start().awaitEvents(results.Declared{Payloads: map[string]string{"deploy": payload}})
		m.withEvents("deploy 2").request(results.Take)
		m.awaitEvents(results.Declared{Payloads: map[string]string{"deploy": "2"}})
		expect.Equal(t, "how often "+name+" has run the promoted payload", strings.Count(m.versions(), "2"), 1)
	}
}

func TestEditedScriptsMakeAnEventRunAgain(t *testing.T) {
	inSandbox(t)
	m := newDeployed(t, nil, "deploy 1").start()
	m.awaitEvents(results.Declared{})
	edited := deployEvents("deploy 1")
	edited[0].Scripts = "edited"
	m.write(container.ConfigFolder+"/seed.events", toJSON(edited), 0o444)
	m.awaitEvents(results.Declared{Outdated: "deploy", Payload: "1", IsEdited: true})
	m.request(results.Take)
	m.awaitEvents(results.Declared{})
	expect.Equal(t, "the versions", m.versions(), "1 1")
}

func TestAPayloadThatKeepsTheWorkloadFromStartingCanBeReverted(t *testing.T) {
	inSandbox(t)
	m := newDeployed(t, nil, "deploy 1").withWorkload("while ! grep -s crash /version; do sleep 0.1; done; exit 3")
	m.settings.MinUptime = 2
	m.start().awaitFile(m.recordPath(keptEventsName))
	m.withEvents("deploy crash").request(results.Take)
	m.expectExit(3)
	m.withEvents("deploy 1").boot().expectExit(3)
	m.boot().awaitReadiness("")
	expect.Equal(t, "the version", m.read("/version"), "1\n")
}

func TestAMemberSkipsTheEventThatIsSentForOthers(t *testing.T) {
	inSandbox(t)
	m := newDeployed(t, nil, "deploy 1")
	m.config["tags"] = object{"role": "seed"}
	m.start().awaitEvents(results.Declared{})
	m.ask(results.Request{Action: results.Skip, Event: "user:deploy", From: m.stats().EventClock}, m)
	m.awaitRuns(m.send("deploy", "1", false), m, "deploy skipped 0")
	m.awaitRuns(m.send("deploy", "1", false), m, "deploy succeeded 0")
}

func TestADeclaredEventWaitsForTheHandlerThatRuns(t *testing.T) {
	inSandbox(t)
	m := newDeployed(t, nil).start()
	m.send("deploy", "held", false)
	m.awaitText("/versions", "held")
	m.withEvents("deploy 1").request(results.Take)
	await(t, "its wrapper", func() bool { return m.findProcess(container.OwnPath+" handle-declared") != 0 })
	time.Sleep(time.Second)
	expect.Equal(t, "meanwhile", m.versions(), "held")
	m.write("/go", "", 0o644)
	m.awaitEvents(results.Declared{})
}

// edit gives the group an edition, whose handlers note its name. The declared event is edited if its scripts are others.
func (m *testMember) edit(edition, scripts string) *testMember {
	folder := container.ConfigFolder + "/editions/" + edition
	m.write(folder+"/deploy", "#!/bin/sh\n"+container.HandlerFolder+"/note\n", 0o755)
	m.write(folder+"/note", "#!/bin/sh\necho "+edition+" >> /versions\n", 0o755)
	events := deployEvents("deploy 1")
	events[0].Scripts = scripts
	m.write(container.ConfigFolder+"/seed.events", toJSON(events), 0o444)
	m.write(container.ConfigFolder+"/seed.edition", "editions/"+edition+"\n", 0o444)
	return m
}

func TestADeclaredEventKeepsItsEditionUntilTheMembersTurn(t *testing.T) {
	inSandbox(t)
	m := newDeployed(t, nil).edit("first", "same").start()
	m.awaitFile(m.recordPath(keptEventsName))
	m.edit("unrelated", "same").awaitEvents(results.Declared{})
	m.edit("edited", "other")
	m.succeed("remove-editions", "editions/first", "editions/unrelated")
	expect.Equal(t, "the edition that no event needs", m.has(container.ConfigFolder+"/editions/first"), false)

	m.crash()
	m.boot().awaitEvents(results.Declared{Outdated: "deploy", Payload: "1", IsEdited: true})
	expect.Equal(t, "after a restart", m.versions(), "first unrelated")
	await(t, "the edited files for all else", func() bool {
		target, _ := os.Readlink(m.root + container.HandlerFolder + "/.serf-edition")
		return strings.HasSuffix(target, "/edited")
	})

	m.request(results.Take)
	m.awaitEvents(results.Declared{})
	expect.Equal(t, "in its turn", m.versions(), "first unrelated edited")
	m.succeed("remove-editions", "editions/unrelated")
	expect.Equal(t, "the previous edition", m.has(container.ConfigFolder+"/editions/unrelated"), false)
}
