package main

import (
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/expect"
	"serf-member/internal/group"
)

const (
	serversPath = "/etc/lb/servers"
	serversText = `{{ range members "web" | atLeast 1 }}{{ .Name }} {{ or (.Tag "v") "-" }};{{ end }}`
	// Notes the file at its start, and whenever it is reloaded.
	noteFile = `note() { echo "$1 $(cat ` + serversPath + `)" >> /notes; }; trap 'note reload' HUP; note start`
)

func (m *testMember) withTemplates(revision string, files ...group.Template) *testMember {
	return m.withTemplatesConfig(object{"files": files, "revision": revision, "startTimeout": 2})
}

func (m *testMember) withTemplatesConfig(config object) *testMember {
	m.write(container.ConfigFolder+"/seed.templates", toJSON(config), 0o444)
	return m
}

// changeTemplates is an `up` that changes nothing else.
func (m *testMember) changeTemplates(revision string, files ...group.Template) {
	m.t.Helper()
	m.withTemplates(revision, files...).deploy()
	m.signal(workloadReloadSignal)
	m.succeed("templates", "apply", "seed.json", revision)
	m.awaitText("/run/serf/templates.json", `"revision":"`+revision+`"`)
}

func (m *testMember) setTag(key, value string) {
	m.t.Helper()
	m.mustRequest("tags", object{"Tags": object{key: value}})
}

// startWeb returns a seed that is also the only member of the group "web".
func startWeb(t *testing.T) *testMember {
	web := newMember(t, "web-1", nil)
	web.config["tags"] = object{"role": "web"}
	return web.start()
}

func newBalancer(t *testing.T, seed *testMember, files ...group.Template) *testMember {
	lb := newMember(t, "lb", seed).withWorkload(noteFile+idle).withTemplates("first", files...)
	lb.settings.JoinFirst = true
	return lb
}

func TestAFileFollowsTheMembers(t *testing.T) {
	inSandbox(t)
	web := startWeb(t)
	hup := []string{"SIGHUP"}
	lb := newBalancer(t, web, group.Template{Target: serversPath, Text: serversText, Reload: hup}, group.Template{Target: "/copy", Text: serversText, Reload: hup})
	lb.settings.MinUptime = 0
	// Serf passes on no event meanwhile.
	lb.withHandler("slow", "*", 60, "#!/bin/sh\nsleep 60").start().awaitText("/notes", "start web-1 -;")

	begun := time.Now()
	for version := 0; time.Since(begun) < 4*time.Second; version++ {
		web.setTag("v", fmt.Sprint(version))
	}
	web.setTag("v", "last")
	lb.awaitText("/notes", "reload web-1 last;")
	reloads := strings.Count(lb.read("/notes"), "reload")
	if seconds := time.Since(begun).Seconds(); float64(reloads) > seconds+1 {
		t.Errorf("%d reloads in %.1f s", reloads, seconds)
	}

	written, _ := os.Stat(lb.root + serversPath)
	web.setTag("unused", "a b")
	lb.awaitTags(web, object{"role": "web", "v": "last", "unused": "a b"})
	lb.changeTemplates("second", group.Template{Target: serversPath, Text: serversText + "{{/* the same content */}}", Reload: hup})
	if now, _ := os.Stat(lb.root + serversPath); !os.SameFile(written, now) {
		t.Error("an unchanged file was written")
	}
	expect.Equal(t, "reloads", strings.Count(lb.read("/notes"), "reload"), reloads)

	// The minimum protects a running file too, and counts the members that are left.
	web.setTag("v", "a\nb")
	lb.awaitText("/run/serf/templates.json", "it has 0 of the 1 members that it needs")
	expect.Text(t, lb.succeed("templates"), `"kind":"incomplete","reason":"web-1 (its tag \"v\" is \"a\\nb\", and`)
	expect.Equal(t, "the file", lb.read(serversPath), "web-1 last;")
}

func TestABadTemplateLeavesTheFileToTheLastGoodOne(t *testing.T) {
	inSandbox(t)
	web := startWeb(t)
	good := group.Template{Target: serversPath, Text: serversText, Reload: []string{"SIGHUP"}}
	lb := newBalancer(t, web, good)
	lb.write(serversPath, "of the image", 0o640)
	lb.start().awaitText("/notes", "start web-1 -;")
	failing := []string{"sh", "-c", `test -e /fixed || { echo "no good: $(cat ` + "${1:-" + serversPath + `})"; exit 3; }`, "sh"}
	for index, test := range []struct {
		template group.Template
		reason   string
	}{
		{group.Template{Target: serversPath, Text: "{{ range 9999999999999 }}{{ end }}"}, "it was stopped after using 1 s of CPU time"},
		{group.Template{Target: serversPath, Text: `{{ $x := "x" }}{{ range 40 }}{{ $x = print $x $x }}{{ end }}`}, "32 MiB of memory"},
		{group.Template{Target: serversPath, Text: "bad", Check: failing, Reload: good.Reload}, "its check has failed: exit code 3: no good: bad"},
		{group.Template{Target: serversPath, Text: "new", Reload: failing}, "its reload has failed: exit code 3: no good: new"},
	} {
		lb.changeTemplates(fmt.Sprint(index), test.template)
		expect.Text(t, lb.succeed("templates"), test.reason)
		web.setTag("v", fmt.Sprint(index))
		lb.awaitText("/notes", fmt.Sprintf("reload web-1 %d;", index))
	}
	lb.write("/fixed", "", 0o644)
	lb.awaitText("/run/serf/templates.json", `"problems":[]`)
	expect.Equal(t, "the file", lb.read(serversPath), "new")
	lb.expectMode(serversPath, 0o640)
}

func TestTheStartWaitsForItsMembers(t *testing.T) {
	inSandbox(t)
	web := startWeb(t)
	web.setTag(group.ReadyTag, "false")
	lb := newBalancer(t, web, group.Template{Target: serversPath, Text: serversText})
	lb.write(serversPath, "of the image", 0o644)
	lb.start().awaitReadiness("its workload waits for the file /etc/lb/servers: it has 0 of the 1 members")
	// The image's file is none to start with, even after startTimeout.
	time.Sleep(3 * time.Second)
	web.setTag(group.ReadyTag, "true")
	lb.awaitText("/notes", "start web-1 -;")

	restart := func(want string) {
		t.Helper()
		lb.crash()
		expect.NoError(t, os.Remove(lb.root+"/notes"))
		lb.boot().awaitText("/notes", "\n")
		expect.Equal(t, "the first note", strings.SplitAfter(lb.read("/notes"), "\n")[0], want)
	}
	lb.crash()
	web.setTag("v", "2")
	restart("start web-1 2;\n")
	lb.crash()
	web.setTag(group.ReadyTag, "false")
	begun := time.Now()
	restart("start web-1 2;\n")
	if waited := time.Since(begun); waited < 2*time.Second {
		t.Errorf("it has started with the last file after %v", waited)
	}
}

func TestReloadsComeOnlyWhileTheWorkloadRuns(t *testing.T) {
	inSandbox(t)
	web := startWeb(t)
	lb := newBalancer(t, web, group.Template{Target: serversPath, Text: serversText, Reload: []string{"SIGHUP"}}).withPort()
	// Until then the signal would kill it.
	lb.withWorkload("until [ -e /go ]; do sleep 0.2; done; " + noteFile + idle).start().awaitFile("/run/serf/started")
	web.setTag("v", "1")
	lb.awaitLog("the workload was reloaded")
	lb.write("/go", "", 0o644)
	lb.awaitText("/notes", "reload web-1 1;")

	slowCheck := []string{"sh", "-c", "touch /checking; sleep 2"}
	lb.withTemplates("second", group.Template{Target: serversPath, Text: "new", Check: slowCheck, Reload: []string{"touch", "/reloaded"}}).deploy()
	lb.succeed("templates", "apply", "seed.json", "second")
	lb.awaitFile("/checking")
	lb.signal(syscall.SIGTERM)
	lb.expectExit(128 + int(syscall.SIGTERM))
	expect.Equal(t, "a reload in the stop", lb.has("/reloaded"), false)
}

func TestASignalThatAStartingProgramDropsIsRepeated(t *testing.T) {
	inSandbox(t)
	web := startWeb(t)
	lb := newBalancer(t, web, group.Template{Target: serversPath, Text: serversText, Reload: []string{"SIGHUP"}}).withPort()
	lb.settings.MinUptime = 0
	lb.withWorkload("trap 'touch /dropped' HUP; until [ -e /dropped ]; do sleep 0.2; done; " + noteFile + idle)
	lb.start().awaitFile("/run/serf/started")
	web.setTag("v", "1")
	lb.awaitText("/notes", "start")
	lb.listen(containerAddress)
	lb.awaitText("/notes", "reload web-1 1;")
}

func TestWithoutJoinFirstOnlyTheEarlierTemplateWaitsForTheJoin(t *testing.T) {
	inSandbox(t)
	web := startWeb(t)
	lb := newMember(t, "lb", web).withWorkload(noteFile + idle).start()
	lb.awaitJoin(web)
	template := group.Template{Target: serversPath, Text: `[{{ (members "web").Names | join "," }}]`, Reload: []string{"SIGHUP"}}
	lb.changeTemplates("first", template)
	lb.awaitText("/notes", "reload [web-1]")

	// A workload that its file keeps from starting never joins.
	lb.crash()
	template.Text = "fixed " + template.Text
	lb.withTemplates("second", template).deploy()
	lb.boot().awaitText("/notes", "start fixed []\nreload fixed [web-1]")

	// The earlier template of a failing one waits for the join, and then keeps the file up to date.
	lb.awaitText(lb.templateRecord(), "fixed")
	lb.crash()
	lb.remove("/notes")
	template.Text = "{{ index members 9 }}"
	lb.withTemplates("third", template).boot().awaitText("/notes", "start fixed [web-1]")
	web.setTag(group.ReadyTag, "false")
	lb.awaitText("/notes", "reload fixed []")
	expect.Text(t, lb.succeed("templates"), "index out of range")
}

func TestTheEarlierTemplateFollowsMembersThatWereSeenBeforeTheJoinEnded(t *testing.T) {
	inSandbox(t)
	web := startWeb(t)
	template := group.Template{Target: serversPath, Text: `[{{ range members "web" }}{{ .Tag "v" }}{{ end }}]`, Reload: []string{"SIGHUP"}}
	web.setTag("v", "1")
	lb := newMember(t, "lb", web).withWorkload(noteFile+idle).withTemplates("first", template).start()
	lb.awaitText("/notes", "reload [1]")
	lb.crash()
	web.setTag("v", "2")

	// Holds up the member's own join, while the other member finds it.
	silent, err := net.Listen("tcp", lb.host+":0")
	expect.NoError(t, err)
	defer silent.Close()
	lb.config["retry_join"] = []string{silent.Addr().String(), web.address()}
	template.Text = "{{ index members 9 }}"
	lb.withTemplates("second", template).start()
	await(t, "web-1 to find lb", func() bool {
		web.rpc().Join([]string{lb.address()}, false)
		return lb.statusOf(web.name) == "alive"
	})
	time.Sleep(2 * time.Second)
	silent.Close()
	lb.awaitText("/notes", "reload [2]")
}

func TestAfterARestartAnEmptyFileFollowsWhileANewTemplateFailsItsCheck(t *testing.T) {
	inSandbox(t)
	web := startWeb(t)
	check := []string{"sh", "-c", `! grep heavy "$0"`}
	template := group.Template{Target: serversPath, Text: `{{ range members "web" }}{{ with .Tag "v" }}{{ . }};{{ end }}{{ end }}`, Check: check, Reload: []string{"SIGHUP"}}
	lb := newBalancer(t, web, template).start()
	lb.awaitText("/notes", "start \n")
	template.Text += "# heavy"
	lb.changeTemplates("second", template)
	for _, value := range []string{"7", "9"} {
		lb.crash()
		lb.remove("/notes")
		lb.boot().awaitText("/notes", "start")
		web.setTag("v", value)
		lb.awaitText("/notes", "reload "+value+";\n")
		expect.Text(t, lb.succeed("templates"), "its check has failed")
	}
}

func TestASlowCheckDelaysNoOtherFile(t *testing.T) {
	inSandbox(t)
	web := startWeb(t)
	slowCheck := []string{"sh", "-c", `if grep -q slow "$0"; then touch /checking; sleep 60; fi`}
	lb := newBalancer(t, web, group.Template{Target: "/first", Text: serversText, Check: slowCheck}, group.Template{Target: serversPath, Text: serversText, Reload: []string{"SIGHUP"}})
	lb.start().awaitText("/notes", "start web-1 -;")
	web.setTag("v", "slow")
	lb.awaitFile("/checking")
	web.setTag("v", "next")
	lb.awaitText("/notes", "reload web-1 next;")
	expect.Equal(t, "the check has ended first", strings.Contains(lb.log(), "timed out"), false)
}

func TestTemplatesAreCheckedInTheImage(t *testing.T) {
	inSandbox(t)
	c := newContainer(t)
	c.write("/folder/file", "", 0o644)
	expect.NoError(t, os.Mkdir(c.root+"/locked", 0o555))
	template := func(target, text string, check ...string) object {
		return object{"target": target, "source": "./a.tmpl", "text": text, "check": check, "reload": []string{"SIGHUP"}}
	}
	result := c.run("check-templates", toJSON(object{"checksPrograms": true, "checksTargets": true, "templates": []object{
		template("/new/file", `{{ (index (members "web") 9).Name }}`, "false"),
		template("/a", "\n{{ range members }}{{ .Tag }}{{ end }}"),
		template("/a", serversText),
		template("/a", "", "missing"),
		template("/folder", ""),
		template("/locked/a.cfg", ""),
		template("/dev/null", ""),
	}}))
	expect.Equal(t, "the exit code", result.code, 1)
	expect.Equal(t, "the problems", result.stdout, `./a.tmpl: line 2:22: at <.Tag>: wrong number of args for Tag: want 1 got 0
./a.tmpl has atLeast, but without joinFirst the member sees no others before its workload starts; set joinFirst to true
/a needs the program missing, which the image does not have
/folder is a folder; add the file's name
/locked/a.cfg is in a folder that the user 7946 may not write; give that user the folder in the image, or choose another path, such as /var/lib/serf/a.cfg
/dev/null is a file that Docker manages; choose another path, such as /var/lib/serf/null
`)
}

func TestTheEndpointTagIsOnlyForTemplatesAndYieldsToOtherTags(t *testing.T) {
	inSandbox(t)
	web := newMember(t, "web", nil).withWorkload(idle).withPort().start()
	endpoint := fmt.Sprintf("%s:%d", web.host, web.settings.Port)
	// The role shows that the reload is over.
	expectAfterReload := func(hasTemplates bool, role string, want object) {
		t.Helper()
		config := object{}
		if hasTemplates {
			config["workloadPorts"] = object{"web": 80}
		}
		web.config["tags"], want["role"] = object{"role": role}, role
		web.withTemplatesConfig(config).deploy()
		web.signal(workloadReloadSignal)
		web.awaitTags(web, want)
	}
	web.awaitTags(web, object{"role": "test"})
	expectAfterReload(true, "a", object{group.EndpointTag: endpoint})
	expectAfterReload(true, strings.Repeat("x", 490), object{})
	expectAfterReload(true, "b", object{group.EndpointTag: endpoint})
	expectAfterReload(false, "c", object{})
	web.setTag(group.EndpointTag, endpoint)
	expectAfterReload(false, "d", object{group.EndpointTag: endpoint})
	web.setTag(group.EndpointTag, "/own")
	expectAfterReload(true, "e", object{group.EndpointTag: "/own"})
}
