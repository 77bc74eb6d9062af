package main

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"syscall"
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
	path := (&agent{}).snapshotPath()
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

func TestParseShebang(t *testing.T) {
	for line, want := range map[string][]string{
		"#!/bin/bash":                      {"/bin/bash"},
		"#! /bin/sh -eu":                   {"/bin/sh"},
		"#!/usr/bin/env ruby":              {"/usr/bin/env", "ruby"},
		"#!/usr/bin/env -S A=1 python3 -u": {"/usr/bin/env", "python3"},
		"#!":                               {"/bin/sh"},
		"echo #!/bin/bash":                 {"/bin/sh"},
	} {
		if got := parseShebang(line); !slices.Equal(got, want) {
			t.Errorf("%q: got %v, want %v", line, got, want)
		}
	}
}

func TestParseSignal(t *testing.T) {
	for text, want := range map[string]syscall.Signal{
		"": syscall.SIGTERM, "SIGQUIT": syscall.SIGQUIT, "usr1": syscall.SIGUSR1, "28": syscall.SIGWINCH,
	} {
		if got := parseSignal(text); got != want {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	}
}

// Names come from anywhere in the cluster, and must not add lines or fields to the file.
func TestHostsHasOnlyHostNames(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	pieces, accepted := []string{"a", "B", "7", "-", ".", " ", "\t", "\n", "#", "_", "é", "localhost"}, 0
	for range 5000 {
		name := ""
		for range random.IntN(5) {
			name += pieces[random.IntN(len(pieces))]
		}
		text := hostsText("self", []member{{Name: name, Addr: "10.0.0.2:7946", Status: "alive"}})
		entry := strings.SplitN(text, "\n", 3)[2]
		if entry == "" {
			continue
		}
		accepted++
		if strings.ContainsAny(name, " \t\n#_é") || name == "localhost" || entry != "10.0.0.2\t"+name+"\n" {
			t.Fatalf("%q gives %q", name, entry)
		}
	}
	if accepted < 100 {
		t.Errorf("only %d names were accepted", accepted)
	}
}

func TestReplacedMembers(t *testing.T) {
	members := []member{
		{Name: "web.1.old", Status: "failed"}, {Name: "web.1.older", Status: "left"}, {Name: "web.1.new", Status: "alive"},
		{Name: "web.2.old", Status: "failed"}, {Name: "web.2.new", Status: "leaving"},
	}
	if got := replacedMembers(members); !slices.Equal(got, []string{"web.1.old", "web.1.older"}) {
		t.Errorf("got %v", got)
	}
}

func TestLastLines(t *testing.T) {
	long := strings.Repeat("x", maxErrorSize)
	for captured, want := range map[string]string{
		" \n": "",
		"Traceback:\r\n  File a\n\nKeyError: b\n": "Traceback: | File a | KeyError: b",
		long[4:] + "\nend":                        "... | end",
		long:                                      long,
	} {
		if got := lastLines(captured); got != want {
			t.Errorf("%q: got %q, want %q", captured, got, want)
		}
	}
}
