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

// The commands for `docker exec`. They print the servers that they are about, as JSON; `reload` and `switch` print nothing.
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

// How often a command looks whether what it waits for has happened.
const lookPause = 100 * time.Millisecond

func listServers([]string) ([]report, error) {
	return readReports()
}

// awaitServers returns when the servers of a backend at the addresses are up. If they are not in time, it says why.
func awaitServers(arguments []string) ([]report, error) {
	limit, names, err := parseArguments("await", time.Minute, arguments)
	if err != nil {
		return nil, err
	}
	if len(names) < 2 {
		return nil, fmt.Errorf("a backend and at least one address are missing\n\n%s", usage)
	}
	backend := names[0]
	addresses, err := parseAddresses(names[1:])
	if err != nil {
		return nil, err
	}
	for deadline := time.Now().Add(limit); ; time.Sleep(lookPause) {
		reports, err := readReports()
		found := reportsOf(reports, func(one report) bool { return one.Backend == backend }, addresses)
		missing := missingServers(backend, addresses, found)
		if err == nil && len(missing) == 0 {
			return found, nil
		}
		if time.Now().After(deadline) {
			return found, errors.Join(append(missing, err)...)
		}
	}
}

// missingServers says of each address why it does not get requests. A new container can have the address of one that has
// died, whose server is there as long as its member is known; it is enough that one of the two is up.
func missingServers(backend string, addresses []netip.Addr, found []report) []error {
	var missing []error
	for _, address := range addresses {
		isThere := func(one report) bool { return one.Address == address }
		isUp := func(one report) bool { return isThere(one) && one.Status == up }
		at := slices.IndexFunc(found, isThere)
		switch {
		case at < 0:
			missing = append(missing, fmt.Errorf("%s has no server at %s", backend, address))
		case !slices.ContainsFunc(found, isUp):
			missing = append(missing, fmt.Errorf("%s of %s is %s: %s", address, backend, found[at].Status, found[at].Check))
		}
	}
	return missing
}

// drainServers ends new requests to the servers at the addresses, and returns when they have no sessions left. At the
// deadline it returns as well, and says which still have some.
func drainServers(arguments []string) ([]report, error) {
	limit, names, err := parseArguments("drain", 30*time.Second, arguments)
	if err != nil {
		return nil, err
	}
	addresses, err := parseAddresses(names)
	if err != nil {
		return nil, err
	}
	for deadline := time.Now().Add(limit); ; time.Sleep(lookPause) {
		reports, err := readReports()
		if err != nil {
			return nil, err
		}
		found := reportsOf(reports, func(report) bool { return true }, addresses)
		if err := drainAll(found); err != nil {
			return nil, err
		}
		// One that was up until now may have got a request since it was looked at.
		busy := reportsOf(found, func(one report) bool { return one.Sessions > 0 || one.Status == up }, addresses)
		if len(busy) == 0 || time.Now().After(deadline) {
			for _, one := range busy {
				fmt.Fprintf(os.Stderr, "%s of %s still has %d sessions after %s\n", one.Address, one.Backend, one.Sessions, limit)
			}
			return found, nil
		}
	}
}

func drainAll(reports []report) error {
	all, err := allWorkers()
	if err != nil {
		return err
	}
	for _, worker := range all {
		for _, one := range reports {
			if one.Status == up {
				if _, err := worker.ask(fmt.Sprintf("set server %s/%s state drain", one.Backend, one.Server)); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func parseArguments(command string, timeout time.Duration, arguments []string) (time.Duration, []string, error) {
	flags := flag.NewFlagSet(command, flag.ContinueOnError)
	flags.Usage = func() { fmt.Fprintln(os.Stderr, usage) }
	limit := flags.Duration("timeout", timeout, "")
	err := flags.Parse(arguments)
	return *limit, flags.Args(), err
}

func parseAddresses(texts []string) ([]netip.Addr, error) {
	var addresses []netip.Addr
	for _, text := range texts {
		address, err := netip.ParseAddr(text)
		if err != nil {
			return nil, fmt.Errorf("%q is not an IP address", text)
		}
		addresses = append(addresses, address)
	}
	return addresses, nil
}

func reportsOf(reports []report, fits func(report) bool, addresses []netip.Addr) []report {
	found := []report{}
	for _, one := range reports {
		if fits(one) && slices.Contains(addresses, one.Address) {
			found = append(found, one)
		}
	}
	return found
}

func printReports(reports []report) error {
	text, err := json.Marshal(reports)
	if err == nil {
		_, err = fmt.Println(strings.TrimSpace(string(text)))
	}
	return err
}
