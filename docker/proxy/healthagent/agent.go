package main

import (
	"io"
	"net"
	"os"
	"os/exec"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"
)

var (
	// Where the agent answers, in the protocol of HAProxy's agent-check. lib/apps/healthAgent.ts has the same port.
	answers = &net.TCPAddr{Port: 29746}
	// An abstract socket, which only the processes of this container reach.
	results = &net.UnixAddr{Net: "unixgram", Name: "@health-agent"}
)

// report ignores errors. They must not change the result that Docker gets.
func report(hasPassed bool, retries int) {
	if !hasPassed {
		startAgent(retries)
	}
	if agent, err := net.DialUnix(results.Net, nil, results); err == nil {
		defer agent.Close()
		_ = agent.SetDeadline(time.Now().Add(time.Second))
		_, _ = io.WriteString(agent, strconv.FormatBool(hasPassed))
	}
}

// startAgent does nothing if the sockets are taken, as by a running agent. It binds them itself, so that a result can be
// sent at once.
func startAgent(retries int) {
	receiver, err := net.ListenUnixgram(results.Net, results)
	if err != nil {
		return
	}
	defer receiver.Close()
	listener, err := net.ListenTCP("tcp4", answers)
	if err != nil {
		return
	}
	defer listener.Close()
	receiverFile, _ := receiver.File()
	listenerFile, _ := listener.File()
	agent := exec.Cmd{
		Path:        "/proc/self/exe",
		Args:        []string{"health-agent", strconv.Itoa(retries)},
		Env:         []string{"GOMAXPROCS=1"},
		ExtraFiles:  []*os.File{receiverFile, listenerFile},
		SysProcAttr: &syscall.SysProcAttr{Setsid: true},
	}
	_ = agent.Start()
}

// serve runs until the container stops, since the app adopts this process and may never reap it.
func serve(retries int) {
	receiver, receiverErr := net.FileConn(os.NewFile(3, "results"))
	listener, listenerErr := net.FileListener(os.NewFile(4, "answers"))
	if receiverErr == nil && listenerErr == nil {
		follow(receiver, listener, retries)
	}
}

// follow counts failures in a row, as Docker does. Each read has one result.
func follow(receiver io.Reader, listener net.Listener, retries int) {
	var failures atomic.Int64
	go answer(listener, func() bool { return failures.Load() < int64(retries) })
	for result := make([]byte, len("false")); ; {
		length, err := receiver.Read(result)
		if err != nil {
			return
		}
		if string(result[:length]) == "true" {
			failures.Store(0)
		} else {
			failures.Add(1)
		}
	}
}

func answer(listener net.Listener, isHealthy func() bool) {
	for {
		client, err := listener.Accept()
		if err != nil {
			time.Sleep(time.Second)
			continue
		}
		verdict := "down #it fails its health command\n"
		if isHealthy() {
			verdict = "up\n"
		}
		_, _ = io.WriteString(client, verdict)
		client.Close()
	}
}
