package main

import (
	"strings"
	"syscall"
	"testing"
)

// A program that takes its time to stop.
const server = `trap 'echo reloaded' HUP; trap 'sleep 0.5; echo stopped cleanly; exit' TERM; touch /running` + idle

func TestSignalsReachTheProgramBehindAShell(t *testing.T) {
	inSandbox(t)
	for name, script := range map[string]string{
		"a list": "/server; touch /continued", "a pipe": "/server | cat", "a loop": "while :; do sh -c '/server; :'; done",
	} {
		t.Run(name, func(t *testing.T) {
			inSandbox(t)
			// Without a start there is no time for draining.
			web := newMember(t, "web", nil).withWorkload(script).withPort()
			web.write("/server", "#!/bin/sh\n"+server, 0o755)
			web.start().awaitFile("/running")
			web.signal(syscall.SIGHUP)
			web.awaitLog("\nreloaded\n")
			web.signal(syscall.SIGTERM)
			web.expectExit(143)
			expectText(t, web.log(), "\nstopped cleanly\n")
			expectEqual(t, "the shell has continued", web.has("/continued"), false)
		})
	}
}

func TestASignalWaitsForAStartingWorkloadToHandleIt(t *testing.T) {
	inSandbox(t)
	web := newMember(t, "web", nil).withPort().joiningFirst("until [ -e /signalled ]; do sleep 0.1; done; sleep 1; " + server)
	web.withHandler("reload", "member-join", 30, "#!/bin/sh\nkill -HUP 1; sleep 0.1; kill -HUP 1; touch /signalled")
	web.start().awaitLog("\nreloaded\n")
}

func TestAShellSurvivesASignalThatNothingHandles(t *testing.T) {
	inSandbox(t)
	web := newMember(t, "web", nil).withWorkload("sleep 777; :")
	web.settings.MinUptime = 0
	web.start().awaitReadiness("")
	web.signal(syscall.SIGHUP)
	web.awaitLog("no process of the workload handles the signal 1 (hangup)")
	expectEqual(t, "the workload has exited", strings.Contains(web.log(), "exited"), false)
}
