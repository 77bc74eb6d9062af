package main

import (
	"bufio"
	"encoding/binary"
	"io"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
)

// upstreams is the result of the command connections. It comes from the kernel, which also knows idle connections and
// those of old workers.
type upstreams struct {
	// How many connections are open or opening, by remote address.
	Peers        map[netip.Addr]int `json:"peers"`
	HasOldWorker bool               `json:"hasOldWorker"`
}

func readUpstreams() (upstreams, error) {
	// First, so that the list has every connection that an old worker has opened. Without a configuration there is no
	// HAProxy, and one that does not answer may have an old worker.
	workers, err := allWorkers()
	hasOldWorker := len(workers) > 1 || err != nil && isConfigured()
	peers, err := readPeers(established, opening)
	return upstreams{peers, hasOldWorker}, err
}

// The kernel's codes for ESTABLISHED and SYN_SENT. With a busy server, a client may have to retry after a second.
const established, opening = "01", "02"

// readPeers counts the connections in these states, by remote address.
func readPeers(states ...string) (map[netip.Addr]int, error) {
	table, err := os.Open("/proc/net/tcp")
	if err != nil {
		return nil, err
	}
	defer table.Close()
	return countPeers(table, states...)
}

// countPeers parses the format of https://docs.kernel.org/networking/proc_net_tcp.html
func countPeers(table io.Reader, states ...string) (map[netip.Addr]int, error) {
	peers := map[netip.Addr]int{}
	lines := bufio.NewScanner(table)
	for lines.Scan() {
		fields := strings.Fields(lines.Text())
		if len(fields) < 4 || !slices.Contains(states, fields[3]) {
			continue
		}
		host, _, _ := strings.Cut(fields[2], ":")
		if value, err := strconv.ParseUint(host, 16, 32); err == nil {
			peers[netip.AddrFrom4([4]byte(binary.NativeEndian.AppendUint32(nil, uint32(value))))]++
		}
	}
	return peers, lines.Err()
}
