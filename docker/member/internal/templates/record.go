package templates

// What a member knows about a template's file is among its own records, and not beside the file: programs such as Redis and
// PostgreSQL treat a folder with an unknown file differently. So a record may outlast its file, or the file its record.

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/logs"
)

type fileRecord struct {
	// The template from which the file was last rendered. A file without one is no good file to start with.
	Text *string
	// The checksum of the template's last output.
	Sum string
	// The container's stamp, and the file's modification time in seconds, when the record was written.
	Container, Modified int64
}

func checksum(content []byte) string { return fmt.Sprintf("%x", sha256.Sum256(content)) }

// recordPath has a hash, since a target may be longer than a file's name.
func recordPath(target, suffix string) string {
	return container.RecordPath(fmt.Sprintf("%.100s-%.12s.%s", filepath.Base(target), checksum([]byte(target)), suffix))
}

// readRecord returns the zero value unless there is a record of the file that is at the target now.
func readRecord(target string) fileRecord {
	var record fileRecord
	info, err := os.Stat(target)
	if err != nil || disk.ReadJSON(recordPath(target, "json"), &record) != nil {
		return fileRecord{}
	}
	isOfFile := record.Container == container.Stamp()
	if container.IsInVolume(target) {
		// A restored backup has an older file, and a new volume the image's.
		isOfFile = info.ModTime().Unix() >= record.Modified && !isFromImage(target, info)
	}
	if !isOfFile {
		return fileRecord{}
	}
	return record
}

func writeRecord(target string, record fileRecord) error {
	record.Container = container.Stamp()
	if info, err := os.Stat(target); err == nil {
		record.Modified = info.ModTime().Unix()
	}
	err := disk.WriteJSON(recordPath(target, "json"), record, 0o644)
	logs.WarnOf(err, "it is not recorded that "+target+" was written")
	return err
}

// hasState reports whether a template with `once` has to leave its file alone. A volume may come from a backup or from a
// destroyed stack, so a file there needs no record for that.
func hasState(target string) bool {
	if record := readRecord(target); record != (fileRecord{}) {
		return record.Text != nil
	}
	info, err := os.Stat(target)
	return err == nil && container.IsInVolume(target) && !isFromImage(target, info)
}

// adoptEarlierRecord replaces the files that earlier versions have left beside a target, also in their backups.
func adoptEarlierRecord(target string) {
	beside := func(suffix string) string { return disk.Sibling(linkedFile(target), suffix) }
	var record fileRecord
	record.Sum, _ = disk.ReadWord(beside("sum"))
	if content, err := os.ReadFile(beside("template")); err == nil {
		text := string(content)
		record.Text = &text
	}
	if record == (fileRecord{}) || writeRecord(target, record) == nil {
		logs.WarnOf(errors.Join(disk.Remove(beside("sum")), disk.Remove(beside("template"))), "a file of an earlier version stays")
	}
	if content, err := os.ReadFile(beside("overwritten")); err == nil && keepOverwritten(target, content) == nil {
		logs.WarnOf(os.Remove(beside("overwritten")), "a file of an earlier version stays")
	}
}

// keepOverwritten keeps a copy of what another program had written, which may include its secrets.
func keepOverwritten(target string, content []byte) error {
	return disk.ReplaceFile(recordPath(target, "overwritten"), content, 0o600)
}
