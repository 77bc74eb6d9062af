package main

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

// The program has fixed paths, so the test binary runs it in a user namespace, with this folder as its root.
const rootVariable = "SERF_TEST_ROOT"

func TestMain(m *testing.M) {
	root := os.Getenv(rootVariable)
	if root == "" {
		m.Run()
	} else if err := syscall.Chroot(root); err != nil {
		os.Exit(noNamespace)
	} else {
		main()
	}
}

const noNamespace = 77

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// rootWith returns a root folder whose volumes have these files.
func rootWith(t *testing.T, files ...string) string {
	root := t.TempDir()
	if errors.Is(syscall.Setxattr(root, "user.test", nil, 0), syscall.ENOTSUP) {
		t.Skip("the temporary folder has no extended attributes")
	}
	for _, file := range files {
		path := inVolumes(root, file)
		must(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, nil, 0o600), os.Chmod(path, 0o664)))
	}
	return root
}

func inVolumes(root, file string) string { return filepath.Join(root, volumesFolder, file) }

func runIn(t *testing.T, root string, args ...string) (result report) {
	t.Helper()
	self, _ := os.Executable()
	command := exec.Command(self, args...)
	command.Env = []string{rootVariable + "=" + root, "GORACE=atexit_sleep_ms=0"}
	command.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}
	output, err := command.CombinedOutput()
	if command.ProcessState == nil || command.ProcessState.ExitCode() == noNamespace {
		t.Skip("user namespaces are not available:", err)
	} else if err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	content, err := os.ReadFile(root + reportFile)
	must(t, errors.Join(err, json.Unmarshal(content, &result)))
	return result
}

func expectReport(t *testing.T, got, want report) {
	t.Helper()
	if want.Fingerprint = got.Fingerprint; got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func writeRecords(t *testing.T, root string, rest string, records ...record) {
	var content []byte
	for _, attribute := range records {
		line, _ := json.Marshal(attribute)
		content = append(append(content, line...), '\n')
	}
	must(t, os.WriteFile(root+attributesFile, append(content, rest...), 0o600))
}

func TestAttributesSurviveABackup(t *testing.T) {
	files := []string{"data/not UTF-8 \xff\n", "data/plain"}
	values := map[string]string{"user.binary": "\x00\xff\n", "user.empty": "", "user.text": "longer than the others"}
	source, target := rootWith(t, files...), rootWith(t, files...)
	for name, value := range values {
		must(t, syscall.Setxattr(inVolumes(source, files[0]), name, []byte(value), 0))
	}
	// What a link leads to may be outside the volume.
	must(t, os.Symlink(filepath.Base(files[0]), inVolumes(source, "data/link")))
	want := report{Copied: finding{Count: 1, First: "data/not UTF-8 \ufffd\n"}}
	expectReport(t, runIn(t, source, "save"), want)

	must(t, os.Rename(source+attributesFile, target+attributesFile))
	expectReport(t, runIn(t, target, "restore"), want)
	for name, value := range values {
		buffer := make([]byte, 100)
		size, err := syscall.Getxattr(inVolumes(target, files[0]), name, buffer)
		if must(t, err); string(buffer[:size]) != value {
			t.Errorf("%s is %q, want %q", name, buffer[:size], value)
		}
	}
}

func TestHolesAreReportedAndNoAttributesMakeNoFile(t *testing.T) {
	root := rootWith(t, "data/small", "data/sparse")
	must(t, errors.Join(os.Truncate(inVolumes(root, "data/small"), 4096), os.Truncate(inVolumes(root, "data/sparse"), 8<<20)))
	expectReport(t, runIn(t, root, "save"), report{Sparse: finding{Count: 1, First: "data/sparse"}, HoleBytes: 8 << 20})
	if _, err := os.Stat(root + attributesFile); err == nil {
		t.Error("there is a file of attributes")
	}
}

func TestAFileWhoseACLCannotBeRestoredIsOnlyItsOwners(t *testing.T) {
	root := rootWith(t, "data/private", "data/tagged")
	// The kernel refuses this ACL, since it has an entry for a user, but none for the owner.
	acl, _ := binary.Append(nil, binary.LittleEndian, []uint32{2, 2 | 6<<16, 1234})
	path := func(file string) []byte { return []byte(inVolumes("", file)) }
	writeRecords(t, root, "",
		record{path("data/private"), []byte("system.posix_acl_access"), acl},
		record{path("data/gone"), []byte("system.posix_acl_access"), nil},
		record{path("data/tagged"), []byte("user.tag"), []byte("a")},
	)
	expectReport(t, runIn(t, root, "restore"), report{
		Copied: finding{Count: 1, First: "data/tagged"}, Failed: finding{Count: 2, First: "data/private"},
	})
	for file, mode := range map[string]os.FileMode{"data/private": 0o600, "data/tagged": 0o664} {
		info, err := os.Stat(inVolumes(root, file))
		if must(t, err); info.Mode() != mode {
			t.Errorf("%s has the mode %v, want %v", file, info.Mode(), mode)
		}
	}
}

func TestAMissingOrCutFileOfAttributesIsAnError(t *testing.T) {
	root := rootWith(t, "data/plain")
	expectReport(t, runIn(t, root, "restore"), report{Error: "open " + attributesFile + ": no such file or directory"})
	writeRecords(t, root, `{"path":"`)
	expectReport(t, runIn(t, root, "restore"), report{Error: "unexpected EOF"})
}

func TestAFileCountsOnceForAllItsAttributes(t *testing.T) {
	var found finding
	for _, name := range []string{"a", "a", "b", "b", "b", "c"} {
		found.add(volumesFolder + "/" + name)
	}
	if found.Count != 3 || found.First != "a" {
		t.Errorf("got %+v", found)
	}
}
