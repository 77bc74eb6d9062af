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

// HAProxy answers within milliseconds; a busy host may take longer.
const answerTime = 2 * time.Second

// A worker of HAProxy, as its master names it. After a reload the old ones live on until their connections have ended.
type worker string

const (
	master  worker = "@master"
	current worker = "@1"
)

// ask sends commands and returns what HAProxy says to them.
func (w worker) ask(commands ...string) (string, error) {
	return send(masterSocket, string(w)+" "+strings.Join(commands, "; "+string(w)+" "))
}

func send(socket, line string) (string, error) {
	connection, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: socket})
	if err != nil {
		return "", err
	}
	defer connection.Close()
	if err := connection.SetDeadline(time.Now().Add(answerTime)); err != nil {
		return "", err
	}
	if _, err := fmt.Fprintln(connection, line); err != nil {
		return "", err
	}
	// The master waits for further commands until it knows that there are none.
	if err := connection.CloseWrite(); err != nil {
		return "", err
	}
	said, err := io.ReadAll(connection)
	return strings.TrimSpace(string(said)), err
}

// order is ask for commands of which a certain answer is expected: any other one is an error.
func (w worker) order(expected string, commands ...string) error {
	said, err := w.ask(commands...)
	if err == nil && said != expected {
		err = errors.New(said)
	}
	return err
}

// add creates a server that gets requests as soon as its check has passed. When a server leaves maintenance HAProxy takes
// it for up until a check fails (srv_update_status in its server.c), and only from 3.1 on this can be set, by
// `init-state`. So it leaves it in the state `drain`, and becomes ready when it is down.
func (w worker) add(one server, options string) error {
	return w.order("New server registered.",
		append([]string{fmt.Sprintf("add server %s %s %s", one, one.At, options)}, admission(one)...)...)
}

// admit is add for a server that exists, and is in maintenance.
func (w worker) admit(one server) error {
	return w.order("", admission(one)...)
}

func admission(one server) []string {
	return []string{
		fmt.Sprintf("set server %s state drain", one),
		fmt.Sprintf("enable health %s", one),
		fmt.Sprintf("set server %s health down", one),
		fmt.Sprintf("set server %s state ready", one),
	}
}

// resume ends a drain.
func (w worker) resume(one server) error {
	return w.order("", fmt.Sprintf("set server %s state ready", one))
}

// retire ends new requests to a server, and removes it once it has no connections. It returns false until then.
func (w worker) retire(one server) (isGone bool, err error) {
	said, err := w.ask(fmt.Sprintf("set server %s state maint", one), fmt.Sprintf("del server %s", one))
	switch {
	case err != nil:
		return false, err
	case said == "Server deleted.":
		return true, nil
	case strings.Contains(said, "still has connections"):
		return false, nil
	default:
		return false, errors.New(said)
	}
}

// The state of a server, by `show servers state`: sections 9.3 and "srv_admin_state" in HAProxy's management guide.
type serverState struct {
	server
	// It stands in the configuration of the deployment, and so is no concern of this program. Of the server only the backend is
	// known.
	isConfigured bool
	// Its check passes, or it has none.
	isUp bool
	// It is being removed, or has not been admitted yet.
	isInMaintenance bool
	// It gets no new requests.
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
		one, isOwn := parseServer(row["be_name"] + "/" + row["srv_name"])
		if !isOwn {
			one = server{Backend: row["be_name"]}
		}
		admin, err := strconv.Atoi(row["srv_admin_state"])
		if err != nil {
			continue
		}
		states = append(states, serverState{
			server:          one,
			isConfigured:    !isOwn,
			isUp:            row["srv_op_state"] != stopped,
			isInMaintenance: admin&maintenanceFlags != 0,
			isDrained:       admin&drainFlags != 0,
		})
	}
	return states, nil
}

// isBusy returns whether a request is at an app. A worker that has ended does not answer.
func (w worker) isBusy() bool {
	rows, err := w.table("show stat", ',')
	return err == nil && slices.ContainsFunc(rows, func(row map[string]string) bool {
		return row["svname"] == "BACKEND" && row["scur"] != "0"
	})
}

// table asks for a list whose columns are named by a line that begins with "# ".
func (w worker) table(command string, separator rune) ([]map[string]string, error) {
	said, err := w.ask(command)
	if err != nil {
		return nil, err
	}
	_, text, found := strings.Cut("\n"+said, "\n# ")
	if !found {
		return nil, fmt.Errorf("HAProxy answers %q to %q", said, command)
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

// allWorkers returns the current worker, and then those from before a reload that still have connections.
func allWorkers() ([]worker, error) {
	said, err := master.ask("show proc")
	if err != nil {
		return nil, err
	}
	var all []worker
	for line := range strings.Lines(said) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[1] == "worker" {
			all = append(all, worker("@!"+fields[0]))
		}
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("HAProxy has no worker: %s", said)
	}
	return all, nil
}
