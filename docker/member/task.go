package main

import (
	"fmt"
	"net"
	"os"
	"strings"

	"serf-member/internal/container"
	"serf-member/internal/exit"
)

// runTask is runAgent for a task of a Swarm service.
//
// SERF_TASK has what only Swarm knows: the task's name, its slot, the name of its node, and its ID. It is one variable
// because Swarm gets several in random order, so that each update would restart all tasks.
//
// The member has the name of the task's container, which is new for each task. The other members would refuse the name of
// a task that was lost with its node until they forget that task.
func runTask(arguments []string) int {
	task := strings.Fields(os.Getenv("SERF_TASK"))
	if len(arguments) < 3 || len(task) != 4 {
		return exit.Usage("SERF_TASK='NAME SLOT NODE ID' task GROUP SUBNET CPUS [ARGUMENT...]")
	}
	name, slot, node, id := task[0], task[1], task[2], task[3]
	group, cpus := arguments[0], arguments[2]
	_, subnet, err := net.ParseCIDR(arguments[1])
	if err != nil {
		return exit.Of(err)
	}
	// A task has one more interface, whose addresses repeat on each node.
	address, err := container.OwnAddress(subnet.Contains)
	if err != nil {
		return exit.Of(fmt.Errorf("%w in %s", err, subnet))
	}
	os.Setenv("GOMAXPROCS", cpus)
	os.Setenv("SERF_RUN", container.TaskFolder)
	os.Setenv("SERF_DATA", container.TaskFolder+"/data")
	os.Setenv("TMPDIR", container.TaskFolder)
	identity := []string{
		group + ".json", "-config-file=" + container.ConfigFolder + "/rpc.json", "-node=" + name, "-bind=" + address + ":7946",
		"-tag", "host=" + node, "-tag", "task=" + id,
	}
	// The hosts' agents have no slot: they run once on each node.
	if group != "host" {
		identity = append(identity, "-tag", "slot="+slot)
	}
	return runAgent(append(identity, arguments[3:]...))
}
