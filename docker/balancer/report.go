package main

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// The rows of `show stat` for servers, backends and frontends; see section 9.3 of HAProxy's management guide.
const showServers, showBackends, showFrontends = "show stat -1 4 -1", "show stat -1 2 -1", "show stat -1 1 -1"

// A status is the result of the command status.
type status struct {
	IsConfigured bool `json:"isConfigured"`
	IsReady      bool `json:"isReady"`
	// Why HAProxy does not answer. Empty if it does, or has no configuration.
	Failure string `json:"failure,omitempty"`
	// The rest is omitted if it is unknown.
	Servers      []report             `json:"servers,omitzero"`
	Backends     []traffic            `json:"backends,omitzero"`
	Connections  *connections         `json:"connections,omitempty"`
	Certificates *[]certificateReport `json:"certificates,omitempty"`
}

// connections are those of clients at the port that has the most.
type connections struct {
	Open int `json:"open"`
	Most int `json:"most"`
}

func (b *balancer) status() status {
	found := status{IsConfigured: isConfigured(), IsReady: isReady(), Certificates: b.certificates.Load()}
	if !found.IsConfigured {
		return found
	}
	if err := b.startFailure.Load(); err != nil {
		found.Failure = (*err).Error()
		return found
	}
	frontends, err := current.table(showFrontends, ',')
	if err == nil {
		found.Connections = busiest(frontends)
		found.Servers, err = readReports()
	}
	if err == nil {
		found.Backends, err = readTraffic()
	}
	if err != nil {
		found.Failure = "HAProxy does not answer: " + err.Error()
	}
	return found
}

func busiest(frontends []row) *connections {
	var found *connections
	for _, frontend := range frontends {
		if open := number(frontend["scur"]); found == nil || open > found.Open {
			found = &connections{open, number(frontend["slim"])}
		}
	}
	return found
}

// The traffic of a backend includes the requests that reached no server; see Traffic in lib/apps/balancer/control.ts.
type traffic struct {
	Backend  string `json:"backend"`
	Rate     int    `json:"rate"`
	Requests int    `json:"requests"`
	Failed   int    `json:"failed"`
}

func readTraffic() ([]traffic, error) {
	rows, err := current.table(showBackends, ',')
	var found []traffic
	for _, row := range rows {
		failed := number(row["hrsp_5xx"])
		if row["mode"] == "tcp" {
			failed = number(row["econ"]) + number(row["eresp"])
		}
		found = append(found, traffic{row["pxname"], number(row["rate"]), number(row["stot"]), failed})
	}
	return found, err
}

// A report is the status of a server; see BalancedServer in lib/apps/balancer/control.ts.
type report struct {
	server
	Member string `json:"member"`
	// Zero if the server has none.
	Address netip.Addr `json:"address"`
	Port    uint16     `json:"port"`
	// up, down or drain. A draining server gets no new requests.
	Status string `json:"status"`
	// Why the server is down. Empty otherwise.
	Check    string `json:"check"`
	Sessions int    `json:"sessions"`
	Rate     int    `json:"rate"`
	Requests int    `json:"requests"`
	Failed   int    `json:"failed"`
}

const (
	up       = "up"
	down     = "down"
	draining = "drain"
)

// readReports returns the servers of the current worker, with the sessions of all workers.
func readReports() ([]report, error) {
	workers, err := allWorkers()
	if err != nil {
		return nil, err
	}
	reports := []report{}
	for index, worker := range workers {
		rows, err := worker.table(showServers, ',')
		// An old worker may have just exited.
		if err != nil && index == 0 {
			return nil, err
		}
		for _, row := range rows {
			found := reportOf(row)
			if index == 0 {
				reports = append(reports, found)
			} else if known := slices.IndexFunc(reports, func(other report) bool { return other.server == found.server }); known >= 0 {
				reports[known].Sessions += found.Sessions
				reports[known].Rate += found.Rate
			}
		}
	}
	return reports, nil
}

// reportOf parses a row of `show stat`; see section 9.1 of HAProxy's management guide.
func reportOf(row row) report {
	named := server{row["pxname"], row["svname"]}
	address, _ := netip.ParseAddrPort(row["addr"])
	found := report{
		server:   named,
		Member:   named.member(),
		Address:  address.Addr(),
		Port:     address.Port(),
		Status:   statusOf(row["status"]),
		Sessions: number(row["scur"]) + number(row["qcur"]),
		Rate:     number(row["rate"]),
		Requests: number(row["stot"]),
		Failed:   number(row["hrsp_5xx"]) + number(row["eresp"]),
	}
	if found.Address == noAddress {
		found.Address = netip.Addr{}
	}
	if found.Status != up && found.Status != draining {
		found.Check = reasonOf(row, address.Addr())
	}
	return found
}

// The status of a server whose name HAProxy resolves itself, while the DNS does not know that name.
const unresolvedStatus = "MAINT (resolution)"

const downByAgent = "DOWN (agent)"

// statusOf omits the progress towards another state, as in "UP 1/3".
func statusOf(text string) string {
	switch word, _, _ := strings.Cut(strings.ToLower(text), " "); {
	case text == "no check":
		return up
	case text == unresolvedStatus:
		return down
	case word == "maint": // It is removed when its last session has ended.
		return draining
	default:
		return word
	}
}

func reasonOf(row row, address netip.Addr) string {
	switch {
	case address == noAddress || row["status"] == unresolvedStatus:
		return "its container does not run"
	case row["status"] == downByAgent && strings.Contains(row["last_agt"], failsHealthCommand):
		return failsHealthCommand
	case row["status"] == downByAgent:
		return "its agent-check reports it down"
	// A check that is running has "* " before the previous result.
	case strings.HasSuffix(row["check_status"], "L7STS"):
		return strings.TrimSpace(fmt.Sprintf("answered %s %s", row["check_code"], row["last_chk"]))
	case row["last_chk"] != "":
		return row["check_desc"] + ": " + row["last_chk"]
	default:
		return row["check_desc"]
	}
}

func number(text string) int {
	value, _ := strconv.Atoi(text)
	return value
}
