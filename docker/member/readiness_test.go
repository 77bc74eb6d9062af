package main

import (
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"serf-member/internal/expect"
	"serf-member/internal/results"
	"serf-member/internal/workload"
)

func TestTheTagFollowsTheCheckAndNothingElse(t *testing.T) {
	inSandbox(t)
	seed := startSeed(t)
	web := newMember(t, "web", seed).withWorkload("until [ -e /meddle ]; do sleep 0.2; done; serf tags -delete ready -set own=1" + idle)
	web.settings.CheckCommand, web.settings.MinUptime = []string{"sh", "-c", "echo no quorum >&2; test -e /quorum"}, 1
	web.start().awaitReadiness("its workload fails its checkCommand (exit code 1: no quorum)")
	seed.awaitTags(web, object{"role": "test", "ready": "false"})
	web.write("/quorum", "", 0o644)
	web.awaitReadiness("")
	seed.awaitTags(web, object{"role": "test", "ready": "true"})

	web.write("/meddle", "", 0o644)
	seed.awaitTags(web, object{"role": "test", "ready": "true", "own": "1"})
	web.config["tags"] = object{"role": "web"}
	web.deploy()
	web.signal(workloadReloadSignal)
	seed.awaitTags(web, object{"role": "web", "ready": "true", "own": "1"})

	web.remove("/quorum")
	seed.awaitTags(web, object{"role": "web", "ready": "false", "own": "1"})
	web.awaitLog("the member is no longer ready: its workload fails its checkCommand")
}

func TestAPathIsCheckedAtTheMembersAddress(t *testing.T) {
	inSandbox(t)
	web := newMember(t, "web", nil).withPort()
	web.settings.Check = "/up"
	var response atomic.Value
	listener := web.listen(containerAddress)
	go func() {
		for connection, err := listener.Accept(); err == nil; connection, err = listener.Accept() {
			request := make([]byte, 1000)
			if size, _ := connection.Read(request); strings.HasPrefix(string(request[:size]), "GET /up HTTP/1.1\r\n") {
				io.WriteString(connection, response.Load().(string))
			}
			connection.Close()
		}
	}()
	program := workload.Workload{Settings: web.settings}
	for text, want := range map[string]string{
		"HTTP/1.1 200 OK\r\n\r\n": "{ }", "HTTP/1.0 399\r\n\r\n": "{ }",
		"HTTP/1.1 400 Bad\r\n\r\n": "status 400 at port", "-ERR\r\n": "no HTTP response", "": "no HTTP response",
	} {
		response.Store(text)
		expect.Text(t, fmt.Sprint(program.RunChecks()), want)
	}
	listener.Close()
	// A process that another test is starting holds the socket for a moment.
	await(t, "a closed port", func() bool {
		return strings.Contains(program.RunChecks().Text, "does not accept connections at "+containerAddress)
	})
}

func TestADeploymentHearsOfReadinessWithoutAProcess(t *testing.T) {
	inSandbox(t)
	web := newDeployed(t, nil, "deploy held").withWorkload("true" + idle).withPort()
	listener := web.listen(containerAddress)
	web.start().awaitReadiness("waits for the handlers")
	expect.Equal(t, "before its event", web.request(results.Check).IsReady, false)
	web.write("/go", "", 0o644)
	web.awaitReadiness("")
	expect.Equal(t, "after it", web.request(results.Check).IsReady, true)
	listener.Close()
	expect.Equal(t, "with a closed port", web.request(results.Check).IsReady, false)

	plain := newMember(t, "plain", nil).start()
	expect.Equal(t, "without a workload", plain.request(results.Check).IsReady, false)
}

func TestThePortAndTheCommandMustBothPass(t *testing.T) {
	inSandbox(t)
	web := newMember(t, "web", nil).withWorkload(idle).withPort()
	web.settings.CheckCommand, web.settings.MinUptime = []string{"test", "!", "-e", "/sick"}, 0
	web.start().awaitReadiness("does not accept connections")
	expect.Text(t, web.succeed("ready", "--json"), `{"kind":"portClosed","text":"its workload does not accept`)
	web.write("/sick", "", 0o644)
	web.listen(containerAddress)
	web.awaitReadiness("fails its checkCommand")
	expect.Text(t, web.succeed("ready", "--json"), `"kind":"checkFailed"`)
	web.remove("/sick")
	web.awaitReadiness("")
	expect.Equal(t, "the JSON of a ready workload", web.succeed("ready", "--json"), "")
}

func TestTheImagesCheckCountsOnRequestAndIsKilledIfItHangs(t *testing.T) {
	inSandbox(t)
	for name, test := range map[string]struct {
		checkCommand []string
		reason       string
	}{
		"default": {nil, ""},
		"image":   {[]string{"image"}, "its workload fails the HEALTHCHECK of its image (timed out after 1 s: waiting)"},
	} {
		t.Run(name, func(t *testing.T) {
			inSandbox(t)
			web := newMember(t, "web", nil).withWorkload(idle)
			web.program.Healthcheck.Test = []string{"CMD-SHELL", "touch /checked; [ -e /cured ] && exit; echo waiting; trap '' TERM; sleep 777 & wait"}
			web.program.Healthcheck.Timeout = time.Second
			web.settings.CheckCommand, web.settings.MinUptime = test.checkCommand, 0
			web.start().awaitText("/run/serf/readiness", test.reason)
			web.write("/cured", "", 0o644)
			web.awaitReadiness("")
			expect.Equal(t, "the check has run", web.has("/checked"), test.reason != "")
			expect.Equal(t, "a process of the check", web.findProcess("sleep 777"), 0)
		})
	}
}
