// Saves and restores what Docker's archives leave out of a volume: ACLs and other extended attributes.
//
// It runs in the container through which a backup is copied, with the argument save or restore. A restore in place
// has more actions; see aside.go. The paths and the report are shared with lib/cluster/data/backup. The action pause
// runs beside a container that writes to the volumes.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
)

const (
	volumesFolder  = "/backup/volumes"
	attributesFile = "/backup/attributes.json"
	reportFile     = "/report.json"
)

// A record is a line of attributesFile. Paths and names are bytes, since they need not be UTF-8.
type record struct {
	Path  []byte `json:"path"`
	Name  []byte `json:"name"`
	Value []byte `json:"value"`
}

// A finding counts the files that have something in common, and names the first.
type finding struct {
	Count int    `json:"count"`
	First string `json:"first"`
	last  string
}

// add counts a file once, even if it is added for several attributes in a row.
func (f *finding) add(path string) {
	if path == f.last {
		return
	}
	if f.Count == 0 {
		f.First = strings.TrimPrefix(path, volumesFolder+"/")
	}
	f.Count++
	f.last = path
}

type report struct {
	Error string `json:"error,omitempty"`
	// The files whose attributes were saved or restored, and those for which that was not possible.
	Copied finding `json:"copied"`
	Failed finding `json:"failed"`
	// The files with holes, and the size of the holes in bytes.
	Sparse    finding `json:"sparse"`
	HoleBytes int64   `json:"holeBytes"`
	// Differs between two runs of save if a file has changed between them.
	Fingerprint uint32 `json:"fingerprint"`
	// The container's user namespace, in the format of user_namespaces(7).
	UIDMap string `json:"uidMap"`
	GIDMap string `json:"gidMap"`
}

func main() {
	if os.Args[1] == "pause" {
		fmt.Println(pause(os.Args[2]))
		os.Exit(1)
	}
	result := report{UIDMap: textOf("/proc/self/uid_map"), GIDMap: textOf("/proc/self/gid_map")}
	action := map[string]func(*report) error{
		"save":      save,
		"restore":   restore,
		"set-aside": onEachVolume(volume.setAside),
		"sync":      onEachVolume(func(volume) error { return nil }),
		"put-back":  onEachVolume(volume.putBack),
		"discard":   onEachVolume(volume.discard),
	}[os.Args[1]]
	if err := action(&result); err != nil {
		result.Error = err.Error()
	}
	content, _ := json.Marshal(result)
	if err := os.WriteFile(reportFile, content, 0o600); err != nil {
		panic(err)
	}
}

// textOf is empty for a missing file: a kernel without user namespaces has no maps.
func textOf(file string) string {
	content, _ := os.ReadFile(file)
	return string(content)
}
