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

// How long HAProxy goes on before it is first asked whether it still has requests: some may be about to arrive.
const stopPause = 100 * time.Millisecond

// How long HAProxy may take to start a new worker.
const reloadTime = 10 * time.Second

// A file of states that has only the version of its format: HAProxy takes servers for up until their checks fail.
const noState = "1\n"

// HAProxy's master process. It runs the workers, and starts a new one when it reloads.
type haproxy struct {
	process
	all     *processes
	locator *locator
}

func startHAProxy(all *processes, from config, servers []server, locator *locator) (*haproxy, error) {
	if err := writeFiles(from, servers, locator, noState); err != nil {
		return nil, err
	}
	if err := checkFiles(all); err != nil {
		return nil, err
	}
	started, err := runHAProxy(all, "-W", "-S", masterSocket, "-f", haproxyFile)
	return &haproxy{started, all, locator}, err
}

// reload replaces the worker by one with another configuration, and the servers in the state in which they are. The old
// one gives it the listening sockets, and ends with its last connection.
func (h *haproxy) reload(next config) error {
	state, err := current.ask("show servers state")
	if err != nil {
		return err
	}
	states, err := current.states()
	if err != nil {
		return err
	}
	var servers []server
	for _, one := range states {
		if !one.isConfigured && !one.isInMaintenance {
			servers = append(servers, one.server)
		}
	}
	if err := writeFiles(next, servers, h.locator, withoutMaintenance(state)+"\n"); err != nil {
		return err
	}
	if err := checkFiles(h.all); err != nil {
		return err
	}
	before, err := allWorkers()
	if err != nil {
		return err
	}
	h.signal(syscall.SIGUSR2)
	return awaitWorkerAfter(before[0])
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

// awaitWorkerAfter returns when another worker than the former one takes all new connections. At the start there was none.
func awaitWorkerAfter(former worker) error {
	for deadline := time.Now().Add(reloadTime); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		// While the master starts it does not answer.
		now, err := allWorkers()
		if err != nil || now[0] == former {
			continue
		}
		if former == "" {
			return nil
		}
		// Both take connections until the new one has told the former to stop. That one may have ended since.
		if said, err := former.ask("show info"); err != nil || !strings.Contains(said, "Stopping: 0") {
			return nil
		}
	}
	return fmt.Errorf("no new worker within %s", reloadTime)
}

// stop lets the requests end, and cuts them off after a time. From now on HAProxy takes no new connections, so it does not
// wait for clients that only keep theirs.
func (h *haproxy) stop(limit time.Duration) {
	workers, err := allWorkers()
	h.signal(syscall.SIGUSR1)
	for deadline := time.Now().Add(limit); time.Now().Before(deadline); {
		select {
		case <-h.ended:
			return
		case <-time.After(stopPause):
		}
		if err == nil && !slices.ContainsFunc(workers, worker.isBusy) {
			break
		}
	}
	h.signal(syscall.SIGTERM)
}

var alerts = regexp.MustCompile(`(?m)^\[ALERT\] +\(\d+\) : (?:config : )?(.*)$`)

// checkFiles lets HAProxy read its configuration, and returns what it says against it.
func checkFiles(all *processes) error {
	said, err := os.CreateTemp(runFolder, "check")
	if err != nil {
		return err
	}
	defer os.Remove(said.Name())
	defer said.Close()
	command := exec.Command("haproxy", "-c", "-f", haproxyFile)
	command.Stderr = said
	checking, err := all.start(command)
	if err != nil {
		return err
	}
	if <-checking.ended == 0 {
		return nil
	}
	text, err := os.ReadFile(said.Name())
	if err != nil {
		return err
	}
	// The first alert is the cause; others say that there was one.
	if alert := alerts.FindSubmatch(text); alert != nil {
		return errors.New(string(alert[1]))
	}
	return errors.New(strings.TrimSpace(string(text)))
}

func writeFiles(from config, servers []server, locator *locator, state string) error {
	text, err := from.render(servers, locator.addressOf)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(runFolder, 0o700); err != nil {
		return err
	}
	if from.Authority.Email != "" {
		if err := from.Authority.write(); err != nil {
			return err
		}
	}
	if err := os.WriteFile(stateFile, []byte(state), 0o600); err != nil {
		return err
	}
	return os.WriteFile(haproxyFile, []byte(text), 0o600)
}

// What HAProxy says when this program changes the state of a server: half a dozen lines for each new one, of which some
// say that it is down.
var ownDoing = regexp.MustCompile(
	`leaving forced|forced drain mode|changed from CLI|enters drain state|enters maintenance|for maintenance`)

// runHAProxy starts it with its messages in the container's log, except for those about what it was told.
func runHAProxy(all *processes, arguments ...string) (process, error) {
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
			if !ownDoing.MatchString(lines.Text()) {
				fmt.Fprintln(os.Stderr, lines.Text())
			}
		}
	}()
	return all.start(command)
}
