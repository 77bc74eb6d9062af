package main

import (
	"testing"

	"serf-member/internal/expect"
)

func TestAWorkloadsLinesStayWholeUntilItsLastWords(t *testing.T) {
	inSandbox(t)
	const script = `printf 'out begins '; printf 'err begins ' >&2; touch /running
until [ -e /handled ]; do sleep 0.1; done; echo and ends; echo and ends >&2; sleep 777 & printf 'last words'; exit 3`
	web := newMember(t, "web", nil).withWorkload(script).withHandler("note", "user:note", 30, "#!/bin/sh\necho noted >&2")
	web.start().awaitFile("/running")
	web.sendEvent("note")
	web.awaitLog("handler note on user:note: noted\n")
	web.write("/handled", "", 0o644)
	web.expectExit(3)
	for _, line := range []string{"out begins and ends", "err begins and ends", "last words"} {
		expect.Text(t, web.log(), "\n"+line+"\n")
	}
}
