package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"
)

// The commands for `docker exec`. All but `reload` and `switch` print the affected servers as JSON.
var commands = map[string]func([]string) error{
	"servers": printed(listServers),
	"await":   printed(awaitServers),
	"drain":   printed(drainServers),
	"reload":  signalled(syscall.SIGUSR2),
	"switch":  signalled(syscall.SIGHUP),
}

func printed(command func([]string) ([]report, error)) func([]string) error {
	return func(arguments []string) error {
		reports, err := command(arguments)
		if reports != nil {
			err = errors.Join(err, printReports(reports))
		}
		return err
	}
}

// How often a waiting command checks its condition.
const pollInterval = 100 * time.Millisecond

func listServers([]string) ([]report, error) {
	return readReports()
}

// awaitServers waits until a backend's servers at the given addresses are up. On timeout, the error says why they are
// not.
func awaitServers(arguments []string) ([]report, error) {
	timeout, operands, err := parseArguments("await", time.Minute, arguments)
	if err != nil {
		return nil, err
	}
	if len(operands) < 2 {
		return nil, fmt.Errorf("await needs a backend and at least one address\n\n%s", usage)
	}
	backend := operands[0]
	addresses, err := parseAddresses(operands[1:])
	if err != nil {
		return nil, err
	}
	for deadline := time.Now().Add(timeout); ; time.Sleep(pollInterval) {
		reports, err := readReports()
		found := reportsOf(reports, func(server report) bool { return server.Backend == backend }, addresses)
		missing := missingServers(backend, addresses, found)
		if err == nil && len(missing) == 0 {
			return found, nil
		}
		if time.Now().After(deadline) {
			return found, errors.Join(append(missing, err)...)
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
// timeout is not an error, but the busy servers are printed.
func drainServers(arguments []string) ([]report, error) {
	timeout, operands, err := parseArguments("drain", 30*time.Second, arguments)
	if err != nil {
		return nil, err
	}
	addresses, err := parseAddresses(operands)
	if err != nil {
		return nil, err
	}
	for deadline := time.Now().Add(timeout); ; time.Sleep(pollInterval) {
		reports, err := readReports()
		if err != nil {
			return nil, err
		}
		found := reportsOf(reports, func(report) bool { return true }, addresses)
		if err := drainAll(found); err != nil {
			return nil, err
		}
		// A server that was up until now may have received a request since its report.
		busy := reportsOf(found, func(server report) bool { return server.Sessions > 0 || server.Status == up }, addresses)
		if len(busy) == 0 || time.Now().After(deadline) {
			for _, server := range busy {
				fmt.Fprintf(os.Stderr, "%s of %s still has %d sessions after %s\n", server.Address, server.Backend, server.Sessions, timeout)
			}
			return found, nil
		}
	}
}

func drainAll(reports []report) error {
	workers, err := allWorkers()
	if err != nil {
		return err
	}
	for _, worker := range workers {
		for _, server := range reports {
			if server.Status == up {
				if _, err := worker.run(fmt.Sprintf("set server %s/%s state drain", server.Backend, server.Server)); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func parseArguments(command string, defaultTimeout time.Duration, arguments []string) (time.Duration, []string, error) {
	flags := flag.NewFlagSet(command, flag.ContinueOnError)
	flags.Usage = func() { fmt.Fprintln(os.Stderr, usage) }
	timeout := flags.Duration("timeout", defaultTimeout, "")
	err := flags.Parse(arguments)
	return *timeout, flags.Args(), err
}

func parseAddresses(values []string) ([]netip.Addr, error) {
	var addresses []netip.Addr
	for _, value := range values {
		address, err := netip.ParseAddr(value)
		if err != nil {
			return nil, fmt.Errorf("%q is not an IP address", value)
		}
		addresses = append(addresses, address)
	}
	return addresses, nil
}

func reportsOf(reports []report, matches func(report) bool, addresses []netip.Addr) []report {
	found := []report{}
	for _, server := range reports {
		if matches(server) && slices.Contains(addresses, server.Address) {
			found = append(found, server)
		}
	}
	return found
}

func printReports(reports []report) error {
	encoded, err := json.Marshal(reports)
	if err == nil {
		_, err = fmt.Println(strings.TrimSpace(string(encoded)))
	}
	return err
}
