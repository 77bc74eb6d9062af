package main

import (
	"strconv"
	"strings"
	"testing"

	"serf-member/internal/expect"
)

func TestTheIDsOfTheLastRunAreNotOurs(t *testing.T) {
	inSandbox(t)
	// As PostgreSQL and rsyslogd do. kill also finds threads.
	const script = `for old in $(cat /pids); do [ $old != $$ ] && kill -0 $old 2>/dev/null && echo "stale $old"; done
sleep 777 & echo $$ $! >/pids; touch /running`
	web := newMember(t, "web", nil).withWorkload(script + idle)
	web.settings.CheckCommand = []string{"sleep", "5"}
	web.deploy()
	const blockSize = 250
	var last []string
	for run := range 4 {
		// Only the main process's ID is safe in a new container.
		if run == 3 {
			web.remove(web.recordPath("first-pid"))
			web.write("/pids", last[0], 0o644)
		}
		web.boot().awaitFile("/running")
		web.crash()
		web.remove("/running")
		last = strings.Fields(web.read("/pids"))
		id, _ := strconv.Atoi(last[0])
		expect.Equal(t, "the block of its ID", id/blockSize, []int{1, 2, 1, 1}[run])
	}
	expect.Equal(t, "an old ID was in use", strings.Contains(web.log(), "stale"), false)
}
