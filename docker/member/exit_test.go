package main

import (
	"testing"

	"serf-member/internal/expect"
)

func TestAnExitSaysWhatToChange(t *testing.T) {
	inSandbox(t)
	for script, test := range map[string]struct {
		code int
		log  string
	}{
		"setsid sleep 777 & sleep 0.2": {0, "running in the background. A workload must stay in the foreground"},
		"true":                         {0, "must keep running in the foreground"},
		"kill -HUP $$":                 {129, "a signal that it has no handler for. It was not ready yet"},
		"echo oom_kill 1 >/sys/fs/cgroup/memory.events; kill -9 $$": {137, "raise workload.limits.memory, which is 64 MiB"},
	} {
		t.Run(test.log, func(t *testing.T) {
			inSandbox(t)
			web := newMember(t, "web", nil).withWorkload(script)
			web.write("/sys/fs/cgroup/memory.max", "67108864\n", 0o644)
			web.deploy()
			web.boot().expectExit(test.code)
			expect.Text(t, web.log(), test.log)
		})
	}
}
