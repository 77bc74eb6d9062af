package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// listing describes the files of all volumes, with their modes and attributes.
func listing(t *testing.T, root string) (lines []string) {
	must(t, filepath.Walk(inVolumes(root, ""), func(path string, info fs.FileInfo, err error) error {
		attributes, _ := attributesOf(path, make([]byte, maxAttributeSize))
		line := fmt.Sprint(strings.TrimPrefix(path, root), " ", info.Mode())
		for _, attribute := range attributes {
			line += fmt.Sprintf(" %s=%s", attribute.Name, attribute.Value)
		}
		lines = append(lines, line)
		return err
	}))
	return lines
}

func expectListing(t *testing.T, root string, want []string) {
	t.Helper()
	if got := listing(t, root); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func change(t *testing.T, root, action string) {
	t.Helper()
	expectReport(t, runIn(t, root, action, "7"), report{})
}

func previousData(t *testing.T) string {
	root := rootWith(t, "data/.hidden", "data/base/rows", "data/wal", "logs/today")
	data := inVolumes(root, "data")
	must(t, errors.Join(os.Chmod(data, 0o750|fs.ModeSetgid), syscall.Setxattr(data, "user.old", []byte("1"), 0)))
	return root
}

// unpack does what a backup does to the volume.
func unpack(t *testing.T, root string) {
	data := inVolumes(root, "data")
	must(t, errors.Join(
		os.WriteFile(data+"/wal", nil, 0o600), os.Mkdir(data+"/base", 0o700), os.Chmod(data, 0o700),
		syscall.Setxattr(data, "user.new", []byte("2"), 0),
	))
}

func TestPuttingBackUndoesARestoreAndCanBeRepeated(t *testing.T) {
	root := previousData(t)
	before := listing(t, root)
	change(t, root, "set-aside")
	unpack(t, root)
	for range 2 {
		change(t, root, "put-back")
		expectListing(t, root, before)
	}
}

func TestAMoveThatWasKilledHalfwayIsUndone(t *testing.T) {
	root := previousData(t)
	before := listing(t, root)
	moving := inVolumes(root, "data/.serf-restore-7.moving")
	must(t, errors.Join(os.Mkdir(moving, 0o700), os.Rename(inVolumes(root, "data/base"), moving+"/base")))
	change(t, root, "put-back")
	expectListing(t, root, before)
}

func TestDiscardingLeavesOnlyTheBackup(t *testing.T) {
	root, fresh := previousData(t), rootWith(t)
	must(t, errors.Join(os.MkdirAll(inVolumes(fresh, "data"), 0o755), os.Mkdir(inVolumes(fresh, "logs"), 0o755)))
	unpack(t, fresh)
	change(t, root, "set-aside")
	unpack(t, root)
	// The folder got this from the volume's previous mode.
	must(t, os.Chmod(inVolumes(root, "data/base"), 0o700))
	change(t, root, "discard")
	expectListing(t, root, listing(t, fresh))
}

func TestTheFolderOfAnotherRestoreIsOrdinaryData(t *testing.T) {
	root := rootWith(t, "data/rows", "data/.serf-restore-6.previous/older")
	before := listing(t, root)
	for _, action := range []string{"put-back", "discard", "set-aside", "put-back"} {
		change(t, root, action)
	}
	expectListing(t, root, before)
}
