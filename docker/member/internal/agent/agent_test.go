package agent

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
)

func TestMergeTags(t *testing.T) {
	current := map[string]string{"role": "changed", "zone": "a", "version": "1", "taken": "own"}
	before := map[string]string{"role": "web", "zone": "a"}
	declared := map[string]string{"role": "web", "taken": "declared"}
	want := map[string]string{"role": "web", "version": "1", "taken": "declared"}
	if got := mergeTags(current, before, declared); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// Wherever a snapshot is cut off, the complete lines before the cut decide.
func TestSnapshotCutAnywhere(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	content, alive, clock := "", map[string]string{}, int64(0)
	for step := range 300 {
		want := snapshot{length: len(content), clock: clock, known: slices.Sorted(maps.Values(alive))}
		name, line := fmt.Sprintf("a member: %d", random.IntN(5)), ""
		switch random.IntN(4) {
		case 0:
			alive[name] = fmt.Sprintf("10.0.0.%d:7946", step)
			line = "alive: " + name + " " + alive[name]
		case 1:
			delete(alive, name)
			line = "not-alive: " + name
		case 2:
			clock = random.Int64()
			line = fmt.Sprint("clock: ", clock)
		default:
			line = fmt.Sprint("event-clock: ", step)
		}
		got := parseSnapshot([]byte(content + line[:random.IntN(len(line)+1)]))
		if got.length != want.length || got.clock != want.clock || !slices.Equal(got.known, want.known) {
			t.Fatalf("step %d: got %v, want %v", step, got, want)
		}
		content += line + "\n"
	}
}

func TestKnownMembersAreWithheldAcrossFailedStarts(t *testing.T) {
	t.Setenv("SERF_DATA", t.TempDir())
	path := (&Agent{}).snapshotPath()
	os.WriteFile(path, []byte("alive: a 10.0.0.2:7946\nevent-clock: 7\nalive: b 10.0.0.3:7946\nnot-al"), 0o644)
	for range 2 {
		if known := prepareSnapshot(path, false); !slices.Equal(known, []string{"10.0.0.2:7946", "10.0.0.3:7946"}) {
			t.Errorf("got the members %v", known)
		}
		content, _ := os.ReadFile(path)
		if parsed := parseSnapshot(content); len(parsed.known) > 0 || parsed.clock < 1e12 {
			t.Errorf("Serf would get %q", content)
		}
		if !strings.Contains(string(content), "event-clock: 7\n") {
			t.Errorf("old events would be delivered again: %q", content)
		}
	}
}

func TestAFailedReadIsRepeated(t *testing.T) {
	errs := []error{os.ErrPermission, nil}
	got := untilRead(func(file string) (string, error) {
		err := errs[0]
		errs = errs[1:]
		return fmt.Sprint(file, " ", err), err
	}, "file")
	if got != "file <nil>" {
		t.Errorf("got %q", got)
	}
}
