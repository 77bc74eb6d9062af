package handler

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"serf-member/internal/disk"
	"serf-member/internal/expect"
	"serf-member/internal/serfrpc"
)

func TestRepairScript(t *testing.T) {
	var cases []struct{ Script, Repaired string }
	expect.NoError(t, disk.ReadJSON("../../../../test/support/scriptCases.json", &cases))
	expect.Equal(t, "there are cases", len(cases) > 0, true)
	path := filepath.Join(t.TempDir(), "script")
	for _, c := range cases {
		expect.NoError(t, os.WriteFile(path, []byte(c.Script), 0o700))
		expect.NoError(t, RepairScript(path, 0o700))
		content, _ := os.ReadFile(path)
		expect.Equal(t, c.Script, string(content), c.Repaired)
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

// Names come from anywhere in the cluster, and must not add lines or fields to the file.
func TestHostsHasOnlyHostNames(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	pieces, accepted := []string{"a", "B", "7", "-", ".", " ", "\t", "\n", "#", "_", "é", "localhost"}, 0
	for range 5000 {
		name := ""
		for range random.IntN(5) {
			name += pieces[random.IntN(len(pieces))]
		}
		text := hostsText("self", []serfrpc.Member{{Name: name, Addr: "10.0.0.2:7946", Status: "alive"}})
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
	members := []serfrpc.Member{
		{Name: "web.1.old", Status: "failed"}, {Name: "web.1.older", Status: "left"}, {Name: "web.1.new", Status: "alive"},
		{Name: "web.2.old", Status: "failed"}, {Name: "web.2.new", Status: "leaving"},
	}
	if got := replacedMembers(members); !slices.Equal(got, []string{"web.1.old", "web.1.older"}) {
		t.Errorf("got %v", got)
	}
}
