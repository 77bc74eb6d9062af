package main

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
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

// run sends a command to the runtime API and returns its output.
func (w worker) run(command string) (string, error) {
	return send(masterSocket, string(w)+" "+command)
}

func send(socket, line string) (string, error) {
	connection, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: socket})
	if err != nil {
		return "", err
	}
	defer connection.Close()
	connection.SetDeadline(time.Now().Add(socketTimeout))
	_, err = fmt.Fprintln(connection, line)
	// The master waits for more commands until the connection is half closed.
	if err := cmp.Or(err, connection.CloseWrite()); err != nil {
		return "", err
	}
	output, err := io.ReadAll(connection)
	return strings.TrimSpace(string(output)), err
}

// runBatch sends commands to the current worker directly. The master would forward them one by one, which takes too
// long.
func runBatch(commands []string) (string, error) {
	var outputs string
	// A line has to fit into one of HAProxy's buffers.
	for chunk := range slices.Chunk(commands, 100) {
		output, err := send(workerSocket, strings.Join(chunk, "; "))
		if err != nil {
			return "", err
		}
		outputs += output
	}
	return outputs, nil
}

// The defaults of a configured server. HAProxy 2.6 leaves them at zero for an added one, and so opens a connection for
// each request.
const poolOptions = "pool-max-conn -1 pool-purge-delay 5s"

// add returns the command that creates the server, in maintenance and with its checks turned off.
func (s server) add(address netip.AddrPort, options string) string {
	return fmt.Sprintf("add server %s %s %s %s", s, address, poolOptions, options)
}

// set returns the command that changes the server.
func (s server) set(change string) string {
	return fmt.Sprintf("set server %s %s", s, change)
}

// admission returns the commands that end the server's maintenance. HAProxy then treats it as up until a check fails
// (srv_update_status in its server.c), and `init-state` requires 3.1. So a server that has not been checked leaves
// maintenance as drained, is marked down, and only then becomes ready.
func (s server) admission(app app, isChecked bool) []string {
	var commands []string
	if app.enables("check") {
		enable := "enable health " + s.String()
		if isChecked {
			commands = []string{enable}
		} else {
			commands = []string{s.set("state drain"), enable, s.set("health down")}
		}
	}
	commands = append(commands, s.set("state ready"))
	if app.enables("agent-check") {
		commands = append(commands, "enable agent "+s.String())
	}
	return commands
}

// A serverState is a row of `show servers state`; see section 9.3 of HAProxy's management guide.
type serverState struct {
	address netip.Addr
	// The server's health check passes, or it has none.
	isUp            bool
	isInMaintenance bool
	// The server gets no new requests.
	isDrained bool
}

func (s serverState) serves() bool {
	return s.isUp && !s.isInMaintenance && !s.isDrained
}

const (
	stopped          = "0"
	maintenanceFlags = 0x01 | 0x02 | 0x04
	drainFlags       = 0x08 | 0x10
)

// readStates returns all servers of the current worker.
func readStates() (map[server]serverState, error) {
	rows, err := current.table("show servers state", ' ')
	states := map[server]serverState{}
	for _, row := range rows {
		address, _ := netip.ParseAddr(row["srv_addr"])
		admin := number(row["srv_admin_state"])
		states[server{row["be_name"], row["srv_name"]}] = serverState{
			address:         address,
			isUp:            row["srv_op_state"] != stopped,
			isInMaintenance: admin&maintenanceFlags != 0,
			isDrained:       admin&drainFlags != 0,
		}
	}
	return states, err
}

// isBusy reports whether the worker has a request in flight to an app. A worker that has exited is not busy.
func (w worker) isBusy() bool {
	rows, err := w.table("show stat", ',')
	return err == nil && slices.ContainsFunc(rows, func(row row) bool {
		return row["svname"] == "BACKEND" && row["scur"] != "0"
	})
}

// A row has the values of a table's line, by column name.
type row map[string]string

// table runs a command and parses its output.
func (w worker) table(command string, separator rune) ([]row, error) {
	output, err := w.run(command)
	if err != nil {
		return nil, err
	}
	return parseTable(output, separator)
}

// parseTable expects the column names in a line that begins with "# ".
func parseTable(output string, separator rune) ([]row, error) {
	_, text, found := strings.Cut("\n"+output, "\n# ")
	if !found {
		return nil, fmt.Errorf("expected a table, but got %q", output)
	}
	reader := csv.NewReader(strings.NewReader(text))
	reader.Comma = separator
	reader.FieldsPerRecord = -1
	lines, err := reader.ReadAll()
	if err != nil {
		return nil, err
	}
	var rows []row
	for _, line := range lines[1:] {
		values := row{}
		for index := range min(len(lines[0]), len(line)) {
			values[lines[0][index]] = line[index]
		}
		rows = append(rows, values)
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
