package workload

// A workload's health checks mean the same as an app's; see docs/apps/startup.md. Each error is a whole reason for
// `ready`. The request is written by hand, because net/http would add megabytes to each member.

import (
	"cmp"
	"errors"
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

// The value of checkCommand that asks for the image's HEALTHCHECK; see lib/settings/commands.ts.
var imageCheck = []string{"image"}

// RunChecks returns the first failure.
func (w *Workload) RunChecks() (err error) {
	if w.Check != "" {
		err = w.checkPath()
	} else if w.Port != 0 {
		err = w.checkPort()
	}
	if err == nil && len(w.CheckCommand) > 0 {
		err = w.runCheckCommand()
	}
	return err
}

// dialPort connects to the address at which other members reach the workload, which is not the loopback address.
func (s Settings) dialPort(dialer net.Dialer) (*net.TCPConn, error) {
	address, err := container.OwnAddress(func(address net.IP) bool { return !address.IsLoopback() })
	if err != nil {
		return nil, fmt.Errorf("its workload cannot be reached: %w", err)
	}
	dialer.Timeout = dialTimeout
	connection, err := dialer.Dial("tcp", net.JoinHostPort(address, strconv.Itoa(s.Port)))
	if err != nil {
		return nil, fmt.Errorf("its workload does not accept connections at %s:%d", address, s.Port)
	}
	return connection.(*net.TCPConn), nil
}

// checkPort resets the connection instead of completing the handshake, so that the workload neither logs nor counts it;
// see checkPort in components/apps/images/proxy/instance.go.
func (s Settings) checkPort() error {
	connection, err := s.dialPort(net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(socket uintptr) { syscall.SetsockoptInt(int(socket), syscall.IPPROTO_TCP, syscall.TCP_QUICKACK, 0) })
	}})
	if err == nil {
		connection.SetLinger(0)
		connection.Close()
	}
	return err
}

func (s Settings) checkPath() error {
	connection, err := s.dialPort(net.Dialer{})
	if err != nil {
		return err
	}
	defer connection.Close()
	connection.SetDeadline(time.Now().Add(requestTimeout))
	fmt.Fprintf(connection, "GET %s HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n", s.Check)
	var version string
	var status int
	response := io.LimitReader(connection, 64<<10)
	if _, err := fmt.Fscanf(response, "HTTP/%s %d", &version, &status); err != nil {
		return fmt.Errorf("its workload gives no HTTP response within %.0f s at port %d%s", requestTimeout.Seconds(), s.Port, s.Check)
	}
	// Closing with unread data would reset the connection, which servers log as an error.
	connection.SetDeadline(time.Now().Add(200 * time.Millisecond))
	io.Copy(io.Discard, response)
	if status >= 400 {
		return fmt.Errorf("its workload answers with status %d at port %d%s", status, s.Port, s.Check)
	}
	return nil
}

func (w *Workload) runCheckCommand() error {
	name, command, timeout := "its checkCommand", w.CheckCommand, proc.CommandTimeout
	if slices.Equal(command, imageCheck) {
		name, command = "the HEALTHCHECK of its image", w.image.healthCommand()
		timeout = cmp.Or(w.image.Healthcheck.Timeout, imageCheckTimeout)
	}
	if len(command) == 0 {
		return errors.New("its workload has `checkCommand: image`, but its image has no HEALTHCHECK; name a command instead")
	}
	if err := proc.Run(command, timeout); err != nil {
		return fmt.Errorf("its workload fails %s (%w)", name, err)
	}
	return nil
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
