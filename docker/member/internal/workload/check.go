package workload

// A workload's health checks mean the same as an app's; see docs/containers/health.md. The request is written by hand,
// because net/http's client would add megabytes to each member.

import (
	"cmp"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"syscall"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/proc"
)

const (
	requestTimeout = 5 * time.Second
	dialTimeout    = 2 * time.Second
	// Docker's default for a HEALTHCHECK.
	imageCheckTimeout = 30 * time.Second
)

// The value of checkCommand that asks for the image's HEALTHCHECK; see lib/settings/program/commands.ts.
var imageCheck = []string{"image"}

// RunChecks returns the first failure.
func (w *Workload) RunChecks() (failure Reason) {
	if w.Check != "" {
		failure = w.checkPath()
	} else if w.Port != 0 {
		failure = w.checkPort()
	}
	if failure.isNone() && len(w.CheckCommand) > 0 {
		failure = w.runCheckCommand()
	}
	return failure
}

// dialPort connects to the address at which other members reach the workload, which is not the loopback address.
func (s Settings) dialPort(dialer net.Dialer) (*net.TCPConn, Reason) {
	address, err := container.OwnAddress(func(address net.IP) bool { return !address.IsLoopback() })
	if err != nil {
		return nil, Because(PortClosed, "cannot be reached: %v", err)
	}
	dialer.Timeout = dialTimeout
	connection, err := dialer.Dial("tcp", net.JoinHostPort(address, strconv.Itoa(s.Port)))
	if err != nil {
		return nil, Because(PortClosed, "does not accept connections at %s:%d", address, s.Port)
	}
	return connection.(*net.TCPConn), Reason{}
}

// checkPort resets the connection instead of completing the handshake, so that the workload neither logs nor counts it;
// see checkPort in docker/proxy/instance.go.
func (s Settings) checkPort() Reason {
	connection, failure := s.dialPort(net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
		// A refusal only lets the workload see the connection.
		return raw.Control(func(socket uintptr) { syscall.SetsockoptInt(int(socket), syscall.IPPROTO_TCP, syscall.TCP_QUICKACK, 0) })
	}})
	if failure.isNone() {
		connection.SetLinger(0)
		connection.Close()
	}
	return failure
}

func (s Settings) checkPath() Reason {
	connection, failure := s.dialPort(net.Dialer{})
	if !failure.isNone() {
		return failure
	}
	defer connection.Close()
	connection.SetDeadline(time.Now().Add(requestTimeout))
	fmt.Fprintf(connection, "GET %s HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n", s.Check)
	var version string
	var status int
	response := io.LimitReader(connection, 64<<10)
	if _, err := fmt.Fscanf(response, "HTTP/%s %d", &version, &status); err != nil {
		return Because(CheckFailed, "gives no HTTP response within %.0f s at port %d%s", requestTimeout.Seconds(), s.Port, s.Check)
	}
	// Closing with unread data would reset the connection, which servers log as an error.
	connection.SetDeadline(time.Now().Add(200 * time.Millisecond))
	io.Copy(io.Discard, response)
	if status >= 400 {
		return Because(CheckFailed, "answers with status %d at port %d%s", status, s.Port, s.Check)
	}
	return Reason{}
}

func (w *Workload) runCheckCommand() Reason {
	name, command, timeout := "its checkCommand", w.CheckCommand, proc.CommandTimeout
	if slices.Equal(command, imageCheck) {
		name, command = "the HEALTHCHECK of its image", w.image.healthCommand()
		timeout = cmp.Or(w.image.Healthcheck.Timeout, imageCheckTimeout)
	}
	if len(command) == 0 {
		return Because(CheckFailed, "has `checkCommand: image`, but its image has no HEALTHCHECK; name a command instead")
	}
	if err := proc.Run(command, timeout); err != nil {
		return Because(CheckFailed, "fails %s (%v)", name, err)
	}
	return Reason{}
}

// healthCommand is empty for an image without a HEALTHCHECK.
func (p ImageProgram) healthCommand() []string {
	switch test := p.Healthcheck.Test; {
	case len(test) < 2:
		return nil
	case test[0] == "CMD":
		return test[1:]
	case len(p.Shell) > 0:
		return slices.Concat(p.Shell, test[1:])
	default:
		return slices.Concat([]string{container.ShellPath, "-c"}, test[1:])
	}
}
