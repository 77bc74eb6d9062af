package main

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/expect"
	"serf-member/internal/group"
	"serf-member/internal/results"
)

func signalled(text string) group.Template {
	return group.Template{Target: serversPath, Text: text, Reload: []string{"SIGHUP"}}
}

// declareEdit returns when the member has reloaded its configuration, and holds the template back.
func (m *testMember) declareEdit(text string) {
	m.t.Helper()
	m.withTemplates("second", signalled(text)).signal(workloadReloadSignal)
	m.awaitFile(m.recordPath("kept-templates"))
}

func (m *testMember) restart() {
	m.t.Helper()
	m.crash()
	m.remove("/notes")
	m.boot().awaitText("/notes", "start")
}

func TestAnEditWaitsUntilItIsAppliedAndMustThenPassTheChecks(t *testing.T) {
	inSandbox(t)
	web := startWeb(t)
	lb := newBalancer(t, web, signalled(serversText))
	lb.settings.MinUptime = 3
	lb.start().awaitReadiness("")
	lb.declareEdit("edited")
	for _, value := range []string{"1", "2"} {
		web.setTag("v", value)
		lb.awaitText("/notes", "reload web-1 "+value)
		lb.restart()
		lb.awaitFile(lb.recordPath("kept-templates"))
		expect.Equal(t, "the file after a restart", lb.read(serversPath), "web-1 "+value+";")
	}

	expect.Text(t, lb.succeed("templates", "apply", "seed.json", "first"), `"isNew":false`)
	lb.awaitFile(lb.recordPath("kept-templates"))
	expect.Equal(t, "the revision", *lb.ask(results.Request{}, lb).Answer.Loaded.Templates, "first")

	begun := time.Now()
	expect.Equal(t, "apply", lb.succeed("templates", "apply", "seed.json", "second"), `{"revision":"second","isNew":true}`+"\n")
	lb.awaitText("/run/serf/templates.json", "second")
	lb.awaitReadiness("")
	if took := time.Since(begun); took < 3*time.Second {
		t.Errorf("it is ready %v after the edit", took)
	}
	expect.Text(t, lb.read("/notes"), "reload edited")
	expect.Equal(t, "it has lost its tag", strings.Contains(lb.log(), "no longer ready"), false)
	expect.Text(t, lb.succeed("templates", "apply", "seed.json", "second"), `"isNew":false`)
}

func TestAWorkloadThatCannotStartWithItsKeptTemplatesGetsTheEdit(t *testing.T) {
	inSandbox(t)
	lb := newBalancer(t, nil, signalled("typo")).withWorkload("[ -e /notes ] && grep typo " + serversPath + " && exit 3; " + noteFile + idle)
	lb.settings.MinUptime = 2
	lb.start().awaitReadiness("")
	lb.declareEdit("fixed")
	lb.crash()
	lb.boot().expectExit(3)
	lb.boot().awaitText("/notes", "start fixed")
}

func TestAFileIsWrittenOnlyIfItsOutputChangesOrItIsMissing(t *testing.T) {
	inSandbox(t)
	web := startWeb(t)
	// The same reload makes it the last of its batch, so it shows that the others have been rendered.
	once, witness := signalled(serversText), signalled(`{{ json (members "web") }}`)
	once.Target, once.Once, witness.Target = "/once", true, "/witness"
	lb := newBalancer(t, web, signalled(serversText), once, witness).start()
	lb.awaitText("/notes", "start web-1 -;")
	lb.write(serversPath, "its own", 0o644)
	lb.write("/once", "its own", 0o644)
	web.setTag("unrelated", "1")
	lb.awaitText("/witness", "unrelated")
	lb.restart()
	expect.Equal(t, "the file", lb.read(serversPath), "its own")
	expect.Text(t, lb.succeed("templates"), `"problems":[]`)

	web.setTag("v", "changed")
	lb.awaitText("/notes", "reload web-1 changed;")
	lb.awaitText("/run/serf/templates.json", `"problems":[{"target":"`+serversPath+`","kind":"overwritten"`)
	copied := regexp.MustCompile(`that version is in (\S+)\. `).FindStringSubmatch(lb.succeed("templates"))[1]
	expect.Equal(t, "the copy", lb.read(copied), "its own")
	lb.expectOnlyFile(serversPath)
	expect.Equal(t, "the file that is written once", lb.read("/once"), "its own")
	for _, path := range []string{serversPath, "/once"} {
		lb.remove(path)
		lb.awaitText(path, "web-1 changed;")
	}
}

func TestAMemberKnowsItsIndexAndFollowsItsGroupsCount(t *testing.T) {
	inSandbox(t)
	lb := newBalancer(t, nil, signalled("{{ self.Hostname }} of {{ count }}"))
	lb.name, lb.hostname = "serf-dev-test-2", "test-2"
	lb.write(container.ConfigFolder+"/seed.count", "3\n", 0o444)
	lb.start().awaitText("/notes", "start test-2 of 3")
	lb.write(container.ConfigFolder+"/seed.count", "5\n", 0o444)
	lb.awaitText("/notes", "reload test-2 of 5")
	expect.Equal(t, "a script's values", lb.succeed("exec", "sh", "-c", "echo $SERF_INDEX $(cat /run/serf/count)"), "2 5\n")
}

// A file in a volume outlives its container. A workload that cannot start with the old values would never join.
func TestAFileWithoutMembersIsUpToDateAtAStartBeforeTheJoin(t *testing.T) {
	inSandbox(t)
	m := newMember(t, "db", nil).withWorkload(noteFile+idle).withTemplates("first", signalled("expect {{ count }}"))
	m.write(container.ConfigFolder+"/seed.count", "3\n", 0o444)
	m.start().awaitText("/notes", "start expect 3")
	m.crash()
	m.remove("/notes")
	m.write(container.ConfigFolder+"/seed.count", "5\n", 0o444)
	m.boot().awaitText("/notes", "\n")
	expect.Equal(t, "the first note", strings.SplitAfter(m.read("/notes"), "\n")[0], "start expect 5\n")
}
