package main

import (
	"testing"
	"time"

	"serf-member/internal/keyring"
)

func TestAMemberThatMissesTheEndOfItsStacksRotationDropsThePreviousKey(t *testing.T) {
	inSandbox(t)
	for _, m := range []*testMember{newMember(t, "plain", nil), newMember(t, "web", nil).withWorkload(idle).advertised()} {
		m.keys = []string{gossipKey, otherKey}
		m.start().awaitKeys(1, gossipKey, otherKey)
		m.write(keyring.DeclaredPath, toJSON([]string{otherKey}), 0o444)
		m.awaitKeys(1, otherKey)
	}
}

func TestAMemberThatRestartsDuringAnotherStacksRotationKeepsBothKeys(t *testing.T) {
	inSandbox(t)
	m := newMember(t, "joiner", nil).advertised().start()
	m.mustRequest("install-key", object{"Key": otherKey})
	m.awaitText("/var/lib/serf/rotated-keys", otherKey)
	m.crash()
	m.boot().awaitAgent()
	time.Sleep(3 * time.Second)
	m.awaitKeys(1, gossipKey, otherKey)
}
