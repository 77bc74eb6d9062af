package main

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// How often a waiting command checks its condition.
const pollInterval = 100 * time.Millisecond

// handleWait runs the commands with which a deployment waits for the tasks of a Swarm service.
func handleWait(r request) ([]report, error) {
	deadline := time.Now().Add(time.Duration(r.Timeout * float64(time.Second)))
	switch r.Command {
	case "await":
		return awaitServers(r.Backend, r.Addresses, deadline)
	case "drain":
		return drainServers(r.Addresses, deadline)
	default:
		return nil, fmt.Errorf("unknown command %q", r.Command)
	}
}

// awaitServers waits until a backend's servers at the given addresses are up. On timeout, the error says why they are
// not.
func awaitServers(backend string, addresses []netip.Addr, deadline time.Time) ([]report, error) {
	for ; ; time.Sleep(pollInterval) {
		found, err := reportsAt(addresses)
		found = slices.DeleteFunc(found, func(server report) bool { return server.Backend != backend })
		missing := missingServers(backend, addresses, found)
		if err == nil && len(missing) == 0 {
			return found, nil
		}
		if time.Now().After(deadline) {
			return nil, errors.Join(append(missing, err)...)
		}
	}
}

// missingServers returns an error for each address that gets no requests. A new container can reuse the address of a
// dead one, whose server remains while its member is known, so one server that is up is enough.
func missingServers(backend string, addresses []netip.Addr, found []report) []error {
	var missing []error
	for _, address := range addresses {
		hasAddress := func(server report) bool { return server.Address == address }
		isUp := func(server report) bool { return hasAddress(server) && server.Status == up }
		index := slices.IndexFunc(found, hasAddress)
		switch {
		case index < 0:
			missing = append(missing, fmt.Errorf("%s has no server at %s", backend, address))
		case !slices.ContainsFunc(found, isUp):
			missing = append(missing, fmt.Errorf("%s of %s is %s: %s", address, backend, found[index].Status, found[index].Check))
		}
	}
	return missing
}

// drainServers stops new requests to the servers at the given addresses, and waits until they have no sessions. A
// timeout is not an error.
func drainServers(addresses []netip.Addr, deadline time.Time) ([]report, error) {
	// A server that was up until now may have received a request since its report.
	isBusy := func(server report) bool { return server.Sessions > 0 || server.Status == up }
	for ; ; time.Sleep(pollInterval) {
		found, err := reportsAt(addresses)
		if err == nil {
			err = drainAll(found)
		}
		if err != nil || !slices.ContainsFunc(found, isBusy) || time.Now().After(deadline) {
			return found, err
		}
	}
}

func drainAll(reports []report) error {
	workers, err := allWorkers()
	for _, worker := range workers {
		for _, found := range reports {
			if err == nil && found.Status == up {
				_, err = worker.run(found.server.set("state drain"))
			}
		}
	}
	return err
}

func reportsAt(addresses []netip.Addr) ([]report, error) {
	reports, err := readReports()
	return slices.DeleteFunc(reports, func(server report) bool { return !slices.Contains(addresses, server.Address) }), err
}
