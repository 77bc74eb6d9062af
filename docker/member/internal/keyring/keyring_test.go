package keyring

import (
	"os"
	"slices"
	"testing"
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
	if _, err := os.Stat(RotatedPath()); err == nil {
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

func TestKeysThatCouldNotBeSavedAreSavedLater(t *testing.T) {
	data := t.TempDir() + "/data"
	t.Setenv("SERF_DATA", data)
	t.Setenv("SERF_RUN", t.TempDir())
	declared, rotated := []string{"old"}, []string{"new"}
	writeKeys(rotated)
	previous := saveRotatedKeys(declared, declared)
	os.Mkdir(data, 0o700)
	saveRotatedKeys(previous, declared)
	if got := rotatedKeysOr(declared); !slices.Equal(got, rotated) {
		t.Errorf("a restart gets %v, want %v", got, rotated)
	}
}

func TestSavedKeysThatCannotBeReadAreKept(t *testing.T) {
	t.Setenv("SERF_DATA", t.TempDir())
	// Not even root can read a folder as a file.
	os.Mkdir(RotatedPath(), 0o700)
	rotatedKeysOr([]string{"old"})
	if _, err := os.Stat(RotatedPath()); err != nil {
		t.Error(err)
	}
}
