package main

import (
	"os"
	"slices"
	"testing"
	"time"
)

func TestRotatedKeysLastUntilOthersAreDeclared(t *testing.T) {
	t.Setenv("SERF_DATA", t.TempDir())
	t.Setenv("SERF_RUN", t.TempDir())
	declared := []string{"old"}
	previous := declared
	for _, keys := range [][]string{{"old", "new"}, {"new", "old"}, {"new"}} {
		writeKeys(keys)
		previous = saveRotatedKeys(previous, declared)
		if got := rotatedKeysOr(declared); !slices.Equal(got, keys) {
			t.Errorf("a restart gets %v, want %v", got, keys)
		}
	}
	if got := rotatedKeysOr([]string{"newest"}); !slices.Equal(got, []string{"newest"}) {
		t.Errorf("a restart gets %v instead of the declared key", got)
	}
	if _, err := os.Stat(rotatedKeysPath()); err == nil {
		t.Error("the saved keys were not removed")
	}
}

// A deployment declares a key before Serf installs it. A member that restarts in between must start with that key.
func TestKeysThatLagBehindTheDeclaredOnesAreNotSaved(t *testing.T) {
	t.Setenv("SERF_DATA", t.TempDir())
	t.Setenv("SERF_RUN", t.TempDir())
	writeKeys([]string{"old"})
	declared := []string{"old", "new"}
	saveRotatedKeys([]string{"old"}, declared)
	if got := rotatedKeysOr(declared); !slices.Equal(got, declared) {
		t.Errorf("a restart gets %v, want %v", got, declared)
	}
}

func TestAMemberThatMissesTheEndOfItsStacksRotationDropsThePreviousKey(t *testing.T) {
	inSandbox(t)
	for _, m := range []*testMember{newMember(t, "plain", nil), newMember(t, "web", nil).withWorkload(idle).advertised()} {
		m.keys = []string{gossipKey, otherKey}
		m.start().awaitKeys(1, gossipKey, otherKey)
		m.write(declaredKeyringPath, toJSON([]string{otherKey}), 0o444)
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
