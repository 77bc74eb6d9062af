// Package container has what the image and the deployment fix for a member: its paths, addresses, variables and signals.
package container

import (
	"cmp"
	"errors"
	"net"
	"os"
	"path/filepath"
)

const (
	OwnPath       = "/usr/local/libexec/serf-member"
	SerfPath      = "/usr/local/libexec/serf"
	ConfigFolder  = "/etc/serf/config"
	HandlerFolder = "/etc/serf/handlers"
	// The volume with the data folders of all members. Beside a workload it is a folder of the container.
	SharedFolder = "/var/lib/serf"
	// Beside a workload, the volume with this member's records and data folder alone.
	WorkloadFolder = "/var/cache/serf"
	TokenPath      = ConfigFolder + "/rpc-token"
	ShellPath      = "/bin/sh"
	// The only writable folder of a Swarm task. Swarm mounts it with its mode only where the image has no folder.
	TaskFolder = "/serf"
	// The user ID and group ID that own the agent's files.
	AgentID = 7946
	// Of the folders that are for a workload. An entrypoint that drops root, as with gosu, also drops the agent's group.
	// Without the sticky bit, so that the program can replace a file that root has written.
	OpenFolderMode = 0o777
)

// The folder of the links through which this program is run.
const LinkFolder = "/usr/local/bin"

// DataFolder returns the folder for the files of the member's handlers and workload. It outlives the container.
func DataFolder() string { return cmp.Or(os.Getenv("SERF_DATA"), SharedFolder) }

func DataPath(name string) string { return filepath.Join(DataFolder(), name) }

// RecordPath returns one of the member's own files that outlive the container, such as its snapshot. Every user of a
// workload may write the data folder, and must not be able to forge these.
func RecordPath(name string) string {
	if HasWorkload() {
		return filepath.Join(WorkloadFolder, name)
	}
	return DataPath(name)
}

// RunFolder returns the folder for the files that last as long as the agent runs.
func RunFolder() string { return cmp.Or(os.Getenv("SERF_RUN"), "/run/serf") }

func RunPath(name string) string { return filepath.Join(RunFolder(), name) }

func RPCAddress() string { return cmp.Or(os.Getenv("SERF_RPC_ADDR"), "127.0.0.1:7373") }

// OwnAddress returns the container's first IPv4 address that is wanted.
func OwnAddress(isWanted func(net.IP) bool) (string, error) {
	addresses, err := net.InterfaceAddrs()
	if err != nil {
		return "", err
	}
	for _, address := range addresses {
		if network, ok := address.(*net.IPNet); ok && network.IP.To4() != nil && isWanted(network.IP) {
			return network.IP.String(), nil
		}
	}
	return "", errors.New("no interface has an address")
}
