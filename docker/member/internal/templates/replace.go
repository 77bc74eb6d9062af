package templates

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"serf-member/internal/disk"
	"serf-member/internal/proc"
)

// linkedFile returns the file that a symbolic link leads to, which need not exist. It returns the target itself if that leads
// to no regular file, or through a link of another user, with which a less privileged process could have any file overwritten.
func linkedFile(target string) string {
	const maxLinks = 40
	path := target
	for range maxLinks {
		info, err := os.Lstat(path)
		if err != nil || info.Mode().IsRegular() {
			return path
		}
		owner := int(info.Sys().(*syscall.Stat_t).Uid)
		next, err := os.Readlink(path)
		if err != nil || owner != 0 && owner != os.Geteuid() {
			break
		}
		if !filepath.IsAbs(next) {
			// Join would take ".." from the folder's name, which may be a link too.
			folder, _ := filepath.EvalSymlinks(filepath.Dir(path))
			next = filepath.Join(folder, next)
		}
		path = next
	}
	return target
}

func replace(target string, content []byte) error { return replaceChecked(target, content, nil, false) }

// replaceChecked moves new content into place once it has passed the check. The file keeps its mode and owner.
func replaceChecked(target string, content []byte, check []string, checksOnly bool) error {
	target = linkedFile(target)
	candidate, err := createBeside(target)
	if err != nil {
		return err
	}
	// It is gone after a success.
	defer os.Remove(candidate.Name())
	mode := os.FileMode(0o644)
	if info, err := os.Stat(target); err == nil {
		owner := info.Sys().(*syscall.Stat_t)
		// Only root can give a file away.
		candidate.Chown(int(owner.Uid), int(owner.Gid))
		mode = info.Mode().Perm()
	}
	_, err = candidate.Write(content)
	if err := errors.Join(err, candidate.Chmod(mode), candidate.Sync(), candidate.Close()); err != nil {
		return err
	}
	if len(check) > 0 {
		if err := proc.Run(append(slices.Clone(check), candidate.Name()), proc.CommandTimeout); err != nil {
			return fmt.Errorf("its check has failed: %w", err)
		}
	}
	if checksOnly {
		return nil
	}
	return os.Rename(candidate.Name(), target)
}

// createBeside follows no link, which a less privileged process of the workload may have put there.
func createBeside(target string) (*os.File, error) {
	if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
		return nil, err
	}
	path := disk.Sibling(target, "new")
	// The creation fails if this does.
	os.Remove(path)
	return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
}
