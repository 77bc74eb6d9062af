package main

import (
	"bufio"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"serf-member/internal/proc"
	"serf-member/internal/wait"
)

// How often a stopping HAProxy is checked for requests. The first check waits too, since requests may be about to
// arrive.
const stopPollInterval = 100 * time.Millisecond

// How long HAProxy may take to start a new worker.
const reloadTimeout = 10 * time.Second

// How long connections that were accepted before a reload have for their first request.
const holdBackTime = 100 * time.Millisecond

// A server state file with only the format's version. HAProxy then treats servers as up until their checks fail.
const noState = "1\n"

// HAProxy reads these two when it starts and when it reloads.
var haproxyFile, stateFile = runFolder + "/haproxy.cfg", runFolder + "/haproxy.state"

// haproxy is HAProxy's master process. It runs the workers, and starts a new one on each reload.
type haproxy struct{ *proc.Process }

func startHAProxy(cfg config, servers map[server]target) (*haproxy, error) {
	if err := writeFiles(cfg, servers, noState); err != nil {
		return nil, err
	}
	messages, output, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer output.Close()
	go logUnlessRoutine(messages)
	command := exec.Command("haproxy", "-W", "-S", masterSocket, "-f", haproxyFile)
	command.Stdout, command.Stderr = output, output
	started, err := proc.Start(command)
	return &haproxy{started}, err
}

// prepareReload writes the files for the next worker, with the servers' current states.
func prepareReload(next config, servers map[server]target) error {
	state, err := current.run("show servers state")
	if err != nil {
		return err
	}
	return writeFiles(next, servers, withoutMaintenance(state)+"\n")
}

// reload starts a new worker. The old one hands over the listening sockets, and exits when its last connection closes.
//
// The old worker also closes all idle connections, including one that was just opened and whose first request is in
// flight, so new connections are briefly held back. Clients reopen keep-alive connections themselves.
func (h *haproxy) reload() error {
	workers, err := allWorkers()
	if err != nil {
		return err
	}
	previous := workers[0]
	frontends, err := previous.table(showFrontends, ',')
	if err != nil {
		return err
	}
	limitConnections(previous, frontends, func(row) string { return "1" })
	time.Sleep(holdBackTime)
	h.Signal(syscall.SIGUSR2)
	if err = awaitWorkerAfter(previous); err != nil {
		limitConnections(previous, frontends, func(frontend row) string { return frontend["slim"] })
	}
	return err
}

// limitConnections sets maxconn of the HTTP frontends. A failure is no reason to give up a reload.
func limitConnections(w worker, frontends []row, limit func(row) string) {
	for _, frontend := range frontends {
		if frontend["mode"] != "http" {
			continue
		}
		if _, err := w.run(fmt.Sprintf("set maxconn frontend %s %s", frontend["pxname"], limit(frontend))); err != nil {
			log.Print(err)
		}
	}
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
	h.Signal(syscall.SIGUSR1)
	for deadline := time.Now().Add(timeout); time.Now().Before(deadline); {
		if wait.ClosesWithin(h.Exited, stopPollInterval) || err == nil && !slices.ContainsFunc(workers, worker.isBusy) {
			break
		}
	}
	h.Signal(syscall.SIGTERM)
}

// writeFiles fails if HAProxy refuses the files.
func writeFiles(cfg config, servers map[server]target, state string) error {
	text, err := cfg.render(servers)
	if err != nil {
		return err
	}
	if cfg.Authority.Email != "" {
		if err := cfg.Authority.write(); err != nil {
			return err
		}
	}
	if err := errors.Join(os.WriteFile(stateFile, []byte(state), 0o600), os.WriteFile(haproxyFile, []byte(text), 0o600)); err != nil {
		return err
	}
	found, err := validate(text)
	if err == nil && found != nil {
		err = errors.New(found.Cause)
	}
	return err
}

// HAProxy logs about six lines for each server that this program adds, and some of them claim that it is down.
var routineMessages = regexp.MustCompile(
	`leaving forced|forced drain mode|changed from CLI|enters drain state|enters maintenance|for maintenance`)

func logUnlessRoutine(messages *os.File) {
	defer messages.Close()
	for lines := bufio.NewScanner(messages); lines.Scan(); {
		if !routineMessages.MatchString(lines.Text()) {
			fmt.Fprintln(os.Stderr, lines.Text())
		}
	}
}
