package main

import (
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/expect"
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
			expect.Text(t, web.log(), "\nstopped cleanly\n")
			expect.Equal(t, "the shell has continued", web.has("/continued"), false)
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
	expect.Equal(t, "the workload has exited", strings.Contains(web.log(), "exited"), false)
}

// runSlowProgram is a workload in Go that asks for a reload long before it handles one.
func runSlowProgram() {
	syscall.Kill(1, syscall.SIGHUP)
	time.Sleep(2 * time.Second)
	reloads := make(chan os.Signal, 1)
	signal.Notify(reloads, syscall.SIGHUP)
	for range reloads {
		fmt.Println("reloaded")
		os.WriteFile("/reloaded", nil, 0o644)
	}
}

func TestAGoProgramSurvivesAnEarlySignalThatItNeedsToBecomeReady(t *testing.T) {
	inSandbox(t)
	web := newMember(t, "web", nil).withPort().joiningFirst(stageVariable + "=workload exec " + container.OwnPath)
	web.settings.CheckCommand, web.settings.MinUptime = []string{"test", "-e", "/reloaded"}, 0
	web.listen(containerAddress)
	web.start()
	await(t, "the signal's effect", func() bool { return strings.Contains(web.log(), "\nreloaded\n") || !web.isRunning() })
	expect.Text(t, web.log(), "\nreloaded\n")
	web.awaitReadiness("")
}

func TestRareSignalsAreForwardedToo(t *testing.T) {
	inSandbox(t)
	signals := []syscall.Signal{syscall.SIGALRM, syscall.SIGCONT, syscall.SIGPWR, syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGABRT, 35, 37, 64}
	script := ""
	for _, signal := range signals {
		script += fmt.Sprintf("trap 'echo got %d' %[1]d; ", signal)
	}
	web := newMember(t, "web", nil).withWorkload(script + "touch /running" + idle).start()
	web.awaitFile("/running")
	for _, signal := range signals {
		web.signal(signal)
		web.awaitLog(fmt.Sprintf("\ngot %d\n", signal))
	}
}
