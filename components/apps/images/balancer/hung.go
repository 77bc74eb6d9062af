package main

import (
	"fmt"
	"slices"
	"strings"
)

// releaseHung ends the requests that wait for servers which have stopped to answer. HAProxy then sends them to other
// servers, if they may be repeated; otherwise they would wait for as long as an answer may take. A server that refuses
// connections is left alone: its process has ended or is ending, and may still be sending its last answers.
func releaseHung(states []serverState) error {
	isAnyDown := slices.ContainsFunc(states, func(one serverState) bool { return !one.isUp && !one.isInMaintenance })
	if !isAnyDown {
		return nil
	}
	rows, err := current.table("show stat -1 4 -1", ',')
	if err != nil {
		return err
	}
	for _, row := range rows {
		one, isOwn := reportOf(row)
		if !isOwn || one.Status != down || !isTimeout(row["check_status"]) || number(row["scur"]) == 0 {
			continue
		}
		if err := current.order("", fmt.Sprintf("shutdown sessions server %s/%s", one.Backend, one.Server)); err != nil {
			return err
		}
	}
	return nil
}

// isTimeout reads the result of a check, for example L7TOUT.
func isTimeout(status string) bool {
	return strings.HasSuffix(strings.TrimPrefix(status, "* "), "TOUT")
}
