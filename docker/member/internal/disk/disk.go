// Package disk reads and writes the files that several processes of a member share.
package disk

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// Sibling returns a hidden name beside a path, which patterns such as *.conf do not match.
func Sibling(path, suffix string) string {
	return filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+"."+suffix)
}

// Remove succeeds if the file does not exist.
func Remove(path string) error { return UnlessMissing(os.Remove(path)) }

// ReplaceFile writes a file so that its readers never see a part of it, not even after a power loss.
func ReplaceFile(path string, content []byte, mode os.FileMode) error {
	temporary := Sibling(path, strconv.Itoa(os.Getpid()))
	// It is gone after a success.
	defer os.Remove(temporary)
	// Follows no link, which another member may have put into a shared folder. The creation fails if this does.
	os.Remove(temporary)
	file, err := os.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	if err := os.Rename(temporary, path); err != nil {
		return err
	}
	// The new name is on the disk only with its folder. Some file systems cannot sync one, and the file is in place anyway.
	if folder, err := os.Open(filepath.Dir(path)); err == nil {
		folder.Sync()
		folder.Close()
	}
	return nil
}

func Exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// Lock opens a file or a folder, and locks it as in flock(2) until it is closed. Closing the nil of a failure does no harm.
func Lock(path string, flags, how int) (*os.File, error) {
	file, err := os.OpenFile(path, flags, 0o600)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(file.Fd()), how); err != nil {
		file.Close()
		return nil, &os.PathError{Op: "lock", Path: path, Err: err}
	}
	return file, nil
}

// UnlessMissing returns nil for the error that a file does not exist, and any other error as it is.
func UnlessMissing(err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}

// NumberIn returns the number after the prefix in the first line of a file that has the prefix, or else zero.
func NumberIn(path, prefix string) int64 {
	content, _ := os.ReadFile(path)
	for line := range strings.Lines(string(content)) {
		if rest, found := strings.CutPrefix(line, prefix); found {
			digits, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
			number, _ := strconv.ParseInt(digits, 10, 64)
			return number
		}
	}
	return 0
}

// ReadWord returns a file's content without the space around it.
func ReadWord(path string) (string, error) {
	content, err := os.ReadFile(path)
	return strings.TrimSpace(string(content)), err
}

func ReadJSON(path string, target any) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return json.Unmarshal(content, target)
}

// WriteJSON is ReplaceFile for a value.
func WriteJSON(path string, value any, mode os.FileMode) error {
	content, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return ReplaceFile(path, content, mode)
}
