package main

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
)

var masterSocket, workerSocket = runFolder + "/haproxy.sock", runFolder + "/worker.sock"

// HAProxy responds within milliseconds, unless the host is busy.
const socketTimeout = 2 * time.Second

// A worker is an HAProxy process, in the master's notation. After a reload, old workers run until their connections
// have closed.
type worker string

const (
	master  worker = "@master"
	current worker = "@1"
)

// run sends commands to the runtime API and returns their output.
func (w worker) run(commands ...string) (string, error) {
	return send(masterSocket, string(w)+" "+strings.Join(commands, "; "+string(w)+" "))
}

func send(socket, line string) (string, error) {
	connection, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: socket})
	if err != nil {
		return "", err
	}
	defer connection.Close()
	if err := connection.SetDeadline(time.Now().Add(socketTimeout)); err != nil {
		return "", err
	}
	if _, err := fmt.Fprintln(connection, line); err != nil {
		return "", err
	}
	// The master waits for more commands until the connection is half closed.
	if err := connection.CloseWrite(); err != nil {
		return "", err
	}
	output, err := io.ReadAll(connection)
	return strings.TrimSpace(string(output)), err
}

// expect is run, but any output other than the expected one is an error.
func (w worker) expect(expected string, commands ...string) error {
	output, err := w.run(commands...)
	if err == nil && output != expected {
		err = errors.New(output)
	}
	return err
}

// The defaults of a configured server. HAProxy 2.6 leaves them at zero for an added one, and so opens a connection for
// each request.
const poolOptions = "pool-max-conn -1 pool-purge-delay 5s"

// addCommand returns the command that creates a server in maintenance. The name is BACKEND/NAME.
func addCommand(name, address, options string) string {
	return fmt.Sprintf("add server %s %s %s %s", name, address, poolOptions, options)
}

// add creates a server that gets requests once its health check has passed. HAProxy treats a server that leaves
// maintenance as up until a check fails (srv_update_status in its server.c), and `init-state` requires 3.1. So the
// server leaves maintenance as drained, is marked down, and only then becomes ready.
func (w worker) add(target server, options string) error {
	add := addCommand(target.String(), target.Address.String(), options)
	return w.expect("New server registered.", append([]string{add}, admission(target)...)...)
}

// admit is add for an existing server in maintenance.
func (w worker) admit(target server) error {
	return w.expect("", admission(target)...)
}

func admission(target server) []string {
	return []string{
		fmt.Sprintf("set server %s state drain", target),
		fmt.Sprintf("enable health %s", target),
		fmt.Sprintf("set server %s health down", target),
		fmt.Sprintf("set server %s state ready", target),
	}
}

// resume ends a drain.
func (w worker) resume(target server) error {
	return w.expect("", fmt.Sprintf("set server %s state ready", target))
}

// retire stops new requests to a server, and deletes it once it has no connections. It returns false until then.
func (w worker) retire(target server) (isGone bool, err error) {
	output, err := w.run(fmt.Sprintf("set server %s state maint", target), fmt.Sprintf("del server %s", target))
	switch {
	case err != nil:
		return false, err
	case output == "Server deleted.":
		return true, nil
	case strings.Contains(output, "still has connections"):
		return false, nil
	default:
		return false, errors.New(output)
	}
}

// A serverState is a row of `show servers state`; see section 9.3 of HAProxy's management guide.
type serverState struct {
	server
	// The deployment's configuration lists the server. Only its backend is known here.
	isConfigured bool
	// The server's health check passes, or it has none.
	isUp bool
	// The server is being removed, or has not been admitted yet.
	isInMaintenance bool
	// The server gets no new requests.
	isDrained bool
}

const (
	stopped          = "0"
	maintenanceFlags = 0x01 | 0x02 | 0x04
	drainFlags       = 0x08 | 0x10
)

func (w worker) states() ([]serverState, error) {
	rows, err := w.table("show servers state", ' ')
	if err != nil {
		return nil, err
	}
	var states []serverState
	for _, row := range rows {
		target, isManaged := parseServer(row["be_name"] + "/" + row["srv_name"])
		if !isManaged {
			target = server{Backend: row["be_name"]}
		}
		admin, err := strconv.Atoi(row["srv_admin_state"])
		if err != nil {
			continue
		}
		states = append(states, serverState{
			server:          target,
			isConfigured:    !isManaged,
			isUp:            row["srv_op_state"] != stopped,
			isInMaintenance: admin&maintenanceFlags != 0,
			isDrained:       admin&drainFlags != 0,
		})
	}
	return states, nil
}

// isBusy reports whether the worker has a request in flight to an app. A worker that has exited is not busy.
func (w worker) isBusy() bool {
	rows, err := w.table("show stat", ',')
	return err == nil && slices.ContainsFunc(rows, func(row map[string]string) bool {
		return row["svname"] == "BACKEND" && row["scur"] != "0"
	})
}

// table runs a command and parses its output, whose column names are in a line that begins with "# ".
func (w worker) table(command string, separator rune) ([]map[string]string, error) {
	output, err := w.run(command)
	if err != nil {
		return nil, err
	}
	_, text, found := strings.Cut("\n"+output, "\n# ")
	if !found {
		return nil, fmt.Errorf("unexpected output of %q: %q", command, output)
	}
	reader := csv.NewReader(strings.NewReader(text))
	reader.Comma = separator
	reader.FieldsPerRecord = -1
	lines, err := reader.ReadAll()
	if err != nil {
		return nil, err
	}
	var rows []map[string]string
	for _, line := range lines[1:] {
		row := map[string]string{}
		for index, name := range lines[0] {
			if index < len(line) {
				row[name] = line[index]
			}
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// allWorkers returns the current worker, followed by the old ones that still have connections.
func allWorkers() ([]worker, error) {
	output, err := master.run("show proc")
	if err != nil {
		return nil, err
	}
	var workers []worker
	for line := range strings.Lines(output) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[1] == "worker" {
			workers = append(workers, worker("@!"+fields[0]))
		}
	}
	if len(workers) == 0 {
		return nil, fmt.Errorf("HAProxy has no worker: %s", output)
	}
	return workers, nil
}
