package main

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// What users see of a server.
type report struct {
	Backend string     `json:"backend"`
	Server  string     `json:"server"`
	Member  string     `json:"member"`
	Address netip.Addr `json:"address"`
	Port    uint16     `json:"port"`
	// up, down or drain: gets no new requests.
	Status string `json:"status"`
	// Why it is down, by its last check; empty if it is not.
	Check    string `json:"check"`
	Sessions int    `json:"sessions"`
	// Requests a second.
	Rate int `json:"rate"`
}

const (
	up   = "up"
	down = "down"
)

// readReports returns the servers of the current worker, with the sessions of all workers.
func readReports() ([]report, error) {
	all, err := allWorkers()
	if err != nil {
		return nil, err
	}
	reports := []report{}
	for index, worker := range all {
		// Of all proxies, only the servers.
		rows, err := worker.table("show stat -1 4 -1", ',')
		if err != nil && index > 0 {
			continue // An old worker that has just ended.
		}
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			one, isOwn := reportOf(row)
			at := slices.IndexFunc(reports, func(other report) bool {
				return other.Backend == one.Backend && other.Server == one.Server
			})
			switch {
			case !isOwn:
			case at >= 0:
				reports[at].Sessions += one.Sessions
				reports[at].Rate += one.Rate
			case index == 0:
				reports = append(reports, one)
			}
		}
	}
	return reports, nil
}

// reportOf reads a line of `show stat`: section 9.1 of HAProxy's management guide.
func reportOf(row map[string]string) (report, bool) {
	one, isOwn := parseServer(row["pxname"] + "/" + row["svname"])
	status := statusOf(row["status"])
	check := ""
	if status == down {
		check = reasonOf(row)
	}
	return report{
		Backend:  one.Backend,
		Server:   row["svname"],
		Member:   one.Member,
		Address:  one.At.Addr(),
		Port:     one.At.Port(),
		Status:   status,
		Check:    check,
		Sessions: number(row["scur"]) + number(row["qcur"]),
		Rate:     number(row["rate"]),
	}, isOwn
}

// statusOf leaves out how far a server is from another state, as in "UP 1/3".
func statusOf(text string) string {
	word, _, _ := strings.Cut(strings.ToLower(text), " ")
	switch word {
	case "no": // "no check"
		return up
	case "maint": // Until its last session has ended, and it is removed.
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
