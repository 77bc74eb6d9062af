package main

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"
)

// How often a stopping HAProxy is checked for requests. The first check waits too, since requests may be about to
// arrive.
const stopPollInterval = 100 * time.Millisecond

// How long HAProxy may take to start a new worker.
const reloadTimeout = 10 * time.Second

// A server state file with only the format's version. HAProxy then treats servers as up until their checks fail.
const noState = "1\n"

// haproxy is HAProxy's master process. It runs the workers, and starts a new one on each reload.
type haproxy struct {
	process
	children *processes
	locator  *locator
}

func startHAProxy(children *processes, cfg config, servers []server, locator *locator) (*haproxy, error) {
	if err := writeFiles(cfg, servers, locator, noState); err != nil {
		return nil, err
	}
	if err := checkFiles(children); err != nil {
		return nil, err
	}
	started, err := runHAProxy(children, "-W", "-S", masterSocket, "-f", haproxyFile)
	return &haproxy{started, children, locator}, err
}

// reload starts a worker with the next configuration and the servers' current states. The old worker hands over the
// listening sockets, and exits when its last connection closes.
func (h *haproxy) reload(next config) error {
	state, err := current.run("show servers state")
	if err != nil {
		return err
	}
	states, err := current.states()
	if err != nil {
		return err
	}
	var servers []server
	for _, known := range states {
		if !known.isConfigured && !known.isInMaintenance {
			servers = append(servers, known.server)
		}
	}
	if err := writeFiles(next, servers, h.locator, withoutMaintenance(state)+"\n"); err != nil {
		return err
	}
	if err := checkFiles(h.children); err != nil {
		return err
	}
	workers, err := allWorkers()
	if err != nil {
		return err
	}
	h.signal(syscall.SIGUSR2)
	return awaitWorkerAfter(workers[0])
}

// withoutMaintenance removes the servers in maintenance from the text of `show servers state`. A switch that has failed
// leaves the new instances there, and the next worker has no others.
func withoutMaintenance(state string) string {
	const adminStateColumn = 6
	return strings.Join(slices.DeleteFunc(strings.Split(state, "\n"), func(line string) bool {
		fields := strings.Fields(line)
		return len(fields) > adminStateColumn && number(fields[adminStateColumn])&maintenanceFlags != 0
	}), "\n")
}

// awaitWorkerAfter waits until a worker other than the previous one accepts all new connections. At startup, previous
// is empty.
func awaitWorkerAfter(previous worker) error {
	for deadline := time.Now().Add(reloadTimeout); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		// The master does not respond while it starts.
		workers, err := allWorkers()
		if err != nil || workers[0] == previous {
			continue
		}
		if previous == "" {
			return nil
		}
		// Both accept connections until the new worker has told the previous one to stop, which may have exited since.
		if output, err := previous.run("show info"); err != nil || !strings.Contains(output, "Stopping: 0") {
			return nil
		}
	}
	return fmt.Errorf("no new worker within %s", reloadTimeout)
}

// stop closes the listening sockets, and waits up to the timeout for requests to finish. It does not wait for idle
// connections.
func (h *haproxy) stop(timeout time.Duration) {
	workers, err := allWorkers()
	h.signal(syscall.SIGUSR1)
	for deadline := time.Now().Add(timeout); time.Now().Before(deadline); {
		select {
		case <-h.exited:
			return
		case <-time.After(stopPollInterval):
		}
		if err == nil && !slices.ContainsFunc(workers, worker.isBusy) {
			break
		}
	}
	h.signal(syscall.SIGTERM)
}

var alerts = regexp.MustCompile(`(?m)^\[ALERT\] +\(\d+\) : (?:config : )?(.*)$`)

// checkFiles makes HAProxy validate its configuration.
func checkFiles(children *processes) error {
	stderr, err := os.CreateTemp(runFolder, "check")
	if err != nil {
		return err
	}
	defer os.Remove(stderr.Name())
	defer stderr.Close()
	command := exec.Command("haproxy", "-c", "-f", haproxyFile)
	command.Stderr = stderr
	check, err := children.start(command)
	if err != nil {
		return err
	}
	if <-check.exited == 0 {
		return nil
	}
	text, err := os.ReadFile(stderr.Name())
	if err != nil {
		return err
	}
	// The first alert is the cause. Later ones only say that there was an error.
	if alert := alerts.FindSubmatch(text); alert != nil {
		return errors.New(string(alert[1]))
	}
	return errors.New(strings.TrimSpace(string(text)))
}

func writeFiles(cfg config, servers []server, locator *locator, state string) error {
	text, err := cfg.render(servers, locator.addressOf)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(runFolder, 0o700); err != nil {
		return err
	}
	if cfg.Authority.Email != "" {
		if err := cfg.Authority.write(); err != nil {
			return err
		}
	}
	if err := os.WriteFile(stateFile, []byte(state), 0o600); err != nil {
		return err
	}
	return os.WriteFile(haproxyFile, []byte(text), 0o600)
}

// HAProxy logs about six lines for each server that this program adds, and some of them claim that it is down.
var routineMessages = regexp.MustCompile(
	`leaving forced|forced drain mode|changed from CLI|enters drain state|enters maintenance|for maintenance`)

// runHAProxy starts HAProxy and copies its output to the container's log, except for the routine messages.
func runHAProxy(children *processes, arguments ...string) (process, error) {
	messages, output, err := os.Pipe()
	if err != nil {
		return process{}, err
	}
	defer output.Close()
	command := exec.Command("haproxy", arguments...)
	command.Stdout, command.Stderr = output, output
	go func() {
		defer messages.Close()
		for lines := bufio.NewScanner(messages); lines.Scan(); {
			if !routineMessages.MatchString(lines.Text()) {
				fmt.Fprintln(os.Stderr, lines.Text())
			}
		}
	}()
	return children.start(command)
}
