package main

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/expect"
	"serf-member/internal/group"
)

func (c *testContainer) expectOnlyFile(path string) {
	c.t.Helper()
	entries, err := os.ReadDir(c.root + filepath.Dir(path))
	expect.NoError(c.t, err)
	if len(entries) != 1 || entries[0].Name() != filepath.Base(path) {
		c.t.Errorf("the folder of %s has %v", path, entries)
	}
}

// templateRecord returns the path of the record of a member's only template.
func (m *testMember) templateRecord() string {
	records, _ := filepath.Glob(m.root + m.recordPath("*.json"))
	return records[0][len(m.root):]
}

// writeOld writes a file as an image or a backup has it.
func (c *testContainer) writeOld(path, content string, age time.Duration) {
	c.write(path, content, 0o644)
	expect.NoError(c.t, os.Chtimes(c.root+path, time.Time{}, time.Unix(1e9, 0).Add(-age)))
}

// withDefaultFile returns a member that is not started yet, whose image has a file at the template's target.
func withDefaultFile(t *testing.T, isOnce, isInVolume bool) *testMember {
	template := group.Template{Target: serversPath, Text: "rendered", Once: isOnce}
	m := newMember(t, "db", nil).withWorkload(noteFile+idle).withTemplates("first", template)
	if isInVolume {
		m.env = append(m.env, volumeVariable+"="+filepath.Dir(serversPath))
	}
	m.writeOld(serversPath, "default", 0)
	m.deploy()
	return m
}

// expectStartWith starts a new container with the member's volumes, and ends it.
func (m *testMember) expectStartWith(content string) {
	m.t.Helper()
	m.write("/.dockerenv", "", 0o644)
	m.write("/notes", "", 0o644)
	m.boot().awaitText("/notes", "\n")
	m.crash()
	expect.Equal(m.t, "the first note", m.read("/notes"), "start "+content+"\n")
	m.expectOnlyFile(serversPath)
}

func TestARecordCountsOnlyForTheFileThatItIsOf(t *testing.T) {
	inSandbox(t)
	edit := func(m *testMember) { m.write(serversPath, "state", 0o644) }
	restore := func(m *testMember) { m.writeOld(serversPath, "state", time.Hour) }
	reset := func(m *testMember) { m.writeOld(serversPath, "default", 0) }
	destroy := func(m *testMember) { edit(m); m.remove(m.templateRecord()) }
	for name, test := range map[string]struct {
		isOnce, isInVolume bool
		change             func(*testMember)
		want               string
	}{
		"an edit in a volume":     {false, true, edit, "state"},
		"a backup":                {false, true, restore, "rendered"},
		"once, an edit":           {true, true, edit, "state"},
		"once, a backup":          {true, true, restore, "state"},
		"once, a destroyed stack": {true, true, destroy, "state"},
		"once, a new volume":      {true, true, reset, "rendered"},
		"once, a newer image":     {true, false, edit, "rendered"},
	} {
		t.Run(name, func(t *testing.T) {
			inSandbox(t)
			m := withDefaultFile(t, test.isOnce, test.isInVolume)
			m.expectStartWith("rendered")
			test.change(m)
			m.expectStartWith(test.want)
		})
	}
}

func TestTheRecordsThatAnEarlierVersionHasLeftBesideAFileAreTakenOver(t *testing.T) {
	inSandbox(t)
	m := withDefaultFile(t, false, true)
	m.write(serversPath, "state", 0o644)
	// The checksum of "rendered".
	const sum = "69d0044d65bc72753132efe821effd54c8072b5f75703772caa15a13d400dc5a"
	for suffix, content := range map[string]string{"template": "rendered", "sum": sum, "overwritten": "older state"} {
		m.write(disk.Sibling(serversPath, suffix), content, 0o644)
	}
	m.expectStartWith("state")
	m.expectStartWith("state")
	copies, _ := filepath.Glob(m.root + m.recordPath("*.overwritten"))
	expect.Equal(t, "the copies", len(copies), 1)
}

func TestAnyUserMayWriteTheWorkloadsFoldersButNotTheMembersRecords(t *testing.T) {
	inSandbox(t)
	const data = container.WorkloadFolder + "/db"
	m := newMember(t, "db", nil).withWorkload(idle)
	m.env = []string{"SERF_DATA=" + data}
	// As an earlier version has left them.
	m.write(data+"/known", "", 0o644)
	m.write(data+"/note", "the workload's", 0o644)
	m.start().awaitFile(container.StartedPath())
	m.expectOnlyFile(data + "/note")
	expect.Equal(t, "the record is moved", m.has(m.recordPath("known")), true)
	for folder, mode := range map[string]os.FileMode{data: 0o777, container.SharedFolder: 0o777, container.WorkloadFolder: 0o775} {
		m.expectMode(folder, mode)
	}

	m.crash()
	m.write(data+"/snapshot", "the workload's", 0o644)
	m.boot().awaitAgent()
	expect.Equal(t, "a file with a record's name", m.read(data+"/snapshot"), "the workload's")
}
