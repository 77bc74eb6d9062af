package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// An instanceSet keeps the instances of the current worker up to date, through HAProxy's runtime API.
type instanceSet struct {
	*locator
	// As BACKEND/NAME. Includes the servers of earlier releases, until their last connection has ended.
	servers map[string]bool
}

// reset is for a new worker, which has exactly these instances.
func (s *instanceSet) reset(instances []instance) {
	s.servers = map[string]bool{}
	for _, inst := range instances {
		s.servers[inst.String()] = true
	}
}

// switchTo sends all new requests to the next instances without closing a connection. If HAProxy refuses to add one,
// nothing has changed for clients.
func (s *instanceSet) switchTo(next []instance) error {
	rows, err := serverRows()
	if err != nil {
		return err
	}
	for _, inst := range next {
		if rows[inst.String()] != nil {
			continue
		}
		add := addCommand(inst.String(), fmt.Sprintf("%s:%s", s.addressOf(inst), inst.Port), inst.Defaults+" "+inst.Options)
		if output, err := runBatch([]string{add}); output != "New server registered." {
			return errors.Join(fmt.Errorf("%s is not added: %s", inst, output), err)
		}
		s.servers[inst.String()] = true
	}
	return s.sync(next)
}

// sync sends the requests to exactly these instances, at their current addresses.
func (s *instanceSet) sync(instances []instance) error {
	if len(s.servers) == 0 {
		return nil
	}
	rows, err := serverRows()
	if err != nil {
		return err
	}
	var addressing, switching, cleaning []string
	counts := map[string]int{}
	for _, inst := range instances {
		counts[inst.Backend]++
	}
	for _, inst := range instances {
		row := rows[inst.String()]
		if address := s.addressOf(inst); row["srv_addr"] != address.String() {
			addressing = append(addressing, fmt.Sprintf("set server %s addr %s", inst, address))
		}
		switch {
		case isInMaintenance(row):
			switching = append(switching, "enable health "+inst.String(), fmt.Sprintf("set server %s state ready", inst))
		case row["srv_op_state"] == stopped && counts[inst.Backend] > 1:
			// Requests that wait for a hung instance are sent to another one.
			cleaning = append(cleaning, "shutdown sessions server "+inst.String())
		}
	}
	for name := range s.servers {
		isActive := slices.ContainsFunc(instances, func(inst instance) bool { return inst.String() == name })
		switch {
		case isActive:
		case rows[name] == nil:
			delete(s.servers, name)
		case !isInMaintenance(rows[name]):
			switching = append(switching, fmt.Sprintf("set server %s state maint", name))
		default:
			// HAProxy deletes no server that has connections, and closes the idle ones only as it enters maintenance.
			cleaning = append(cleaning, fmt.Sprintf("set server %s state drain", name),
				fmt.Sprintf("set server %s state maint", name), "del server "+name)
		}
	}
	if _, err := runBatch(addressing); err != nil {
		return err
	}
	// In one batch, so that all apps switch within milliseconds. The new instances come first: no backend is ever
	// empty.
	if output, err := runBatch(switching); err != nil || output != "" {
		return errors.Join(err, errors.New(output))
	}
	_, err = runBatch(cleaning)
	return err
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

// serverRows returns the rows of `show servers state` by BACKEND/NAME.
func serverRows() (map[string]map[string]string, error) {
	rows, err := current.table("show servers state", ' ')
	byName := map[string]map[string]string{}
	for _, row := range rows {
		byName[row["be_name"]+"/"+row["srv_name"]] = row
	}
	return byName, err
}

func isInMaintenance(row map[string]string) bool {
	return number(row["srv_admin_state"])&maintenanceFlags != 0
}
