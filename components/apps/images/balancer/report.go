package main

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// A report is the status of a server, as the commands print it.
type report struct {
	Backend string     `json:"backend"`
	Server  string     `json:"server"`
	Member  string     `json:"member"`
	Address netip.Addr `json:"address"`
	Port    uint16     `json:"port"`
	// up, down or drain. A draining server gets no new requests.
	Status string `json:"status"`
	// Why the last health check failed. Empty unless the server is down.
	Check    string `json:"check"`
	Sessions int    `json:"sessions"`
	// Requests per second.
	Rate int `json:"rate"`
}

const (
	up   = "up"
	down = "down"
)

// readReports returns the servers of the current worker, with the sessions of all workers.
func readReports() ([]report, error) {
	workers, err := allWorkers()
	if err != nil {
		return nil, err
	}
	reports := []report{}
	for index, worker := range workers {
		// Only the servers, of all proxies.
		rows, err := worker.table("show stat -1 4 -1", ',')
		if err != nil && index > 0 {
			continue // An old worker that has just exited.
		}
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			server, isManaged := reportOf(row)
			known := slices.IndexFunc(reports, func(other report) bool {
				return other.Backend == server.Backend && other.Server == server.Server
			})
			switch {
			case !isManaged:
			case known >= 0:
				reports[known].Sessions += server.Sessions
				reports[known].Rate += server.Rate
			case index == 0:
				reports = append(reports, server)
			}
		}
	}
	return reports, nil
}

// reportOf parses a row of `show stat`; see section 9.1 of HAProxy's management guide.
func reportOf(row map[string]string) (report, bool) {
	server, isManaged := parseServer(row["pxname"] + "/" + row["svname"])
	status := statusOf(row["status"])
	check := ""
	if status == down {
		check = reasonOf(row)
	}
	return report{
		Backend:  server.Backend,
		Server:   row["svname"],
		Member:   server.Member,
		Address:  server.Address.Addr(),
		Port:     server.Address.Port(),
		Status:   status,
		Check:    check,
		Sessions: number(row["scur"]) + number(row["qcur"]),
		Rate:     number(row["rate"]),
	}, isManaged
}

// statusOf omits the progress towards another state, as in "UP 1/3".
func statusOf(text string) string {
	word, _, _ := strings.Cut(strings.ToLower(text), " ")
	switch word {
	case "no": // "no check"
		return up
	case "maint": // It is removed when its last session has ended.
		return "drain"
	default:
		return word
	}
}

func reasonOf(row map[string]string) string {
	if row["check_status"] == "L7STS" {
		return strings.TrimSpace(fmt.Sprintf("answered %s %s", row["check_code"], row["last_chk"]))
	}
	if reason := row["last_chk"]; reason != "" {
		return row["check_desc"] + ": " + reason
	}
	return row["check_desc"]
}

func number(text string) int {
	value, _ := strconv.Atoi(text)
	return value
}
