package main

import (
	"fmt"
	"slices"
	"strings"
)

// releaseHung aborts the requests that wait for hung servers. HAProxy then sends those that are safe to retry to other
// servers. Otherwise they would wait until the response timeout. A server that refuses connections is left alone: its
// process is exiting, and may still be sending its last responses.
func releaseHung(states []serverState) error {
	isAnyDown := slices.ContainsFunc(states, func(state serverState) bool { return !state.isUp && !state.isInMaintenance })
	if !isAnyDown {
		return nil
	}
	rows, err := current.table("show stat -1 4 -1", ',')
	if err != nil {
		return err
	}
	for _, row := range rows {
		server, isManaged := reportOf(row)
		if !isManaged || server.Status != down || !isTimeout(row["check_status"]) || number(row["scur"]) == 0 {
			continue
		}
		if err := current.expect("", fmt.Sprintf("shutdown sessions server %s/%s", server.Backend, server.Server)); err != nil {
			return err
		}
	}
	return nil
}

// isTimeout reports whether a health check status, such as L7TOUT, is a timeout.
func isTimeout(status string) bool {
	return strings.HasSuffix(strings.TrimPrefix(status, "* "), "TOUT")
}
