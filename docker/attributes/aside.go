package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"syscall"
)

// During a restore in place, a volume's previous files wait in a folder of the same volume, where a rename reaches them.
// The folder's name says what the rest of the volume is, so putBack works wherever a run was killed.
type volume struct {
	root string
	// While this folder exists, the rest of the volume is previous files too.
	moving string
	// While this folder exists, it has all previous files, and the rest of the volume is from the backup.
	previous string
}

// onEachVolume returns an action whose argument is the ID of a restore. Its result survives a power loss.
func onEachVolume(change func(volume) error) func(*report) error {
	return func(*report) error {
		defer syscall.Sync()
		return onEachEntry(volumesFolder, "", func(root string) error {
			folder := filepath.Join(root, ".serf-restore-"+os.Args[2])
			return change(volume{root, folder + ".moving", folder + ".previous"})
		})
	}
}

func (v volume) setAside() error {
	if err := os.Mkdir(v.moving, 0o700); err != nil {
		return err
	}
	if err := errors.Join(copyMetadata(v.root, v.moving), moveEntries(v.root, v.moving)); err != nil {
		return err
	}
	if err := os.Rename(v.moving, v.previous); err != nil {
		return err
	}
	// Otherwise the restored files would inherit a default ACL.
	return replaceAttributes(v.root, nil)
}

func (v volume) putBack() error {
	_, err := os.Lstat(v.previous)
	if err == nil {
		if err := errors.Join(onEachEntry(v.root, v.previous, os.RemoveAll), copyMetadata(v.previous, v.root)); err != nil {
			return err
		}
		err = os.Rename(v.previous, v.moving)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if _, err := os.Lstat(v.moving); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return errors.Join(moveEntries(v.moving, v.root), os.Remove(v.moving))
}

func (v volume) discard() error { return removeAll(v.previous) }

// removeAll removes many files at once, since each removal may wait for the disk.
func removeAll(root string) error {
	files := make(chan string)
	var workers sync.WaitGroup
	for range 16 {
		workers.Go(func() {
			for file := range files {
				// os.RemoveAll reports what this leaves.
				_ = syscall.Unlink(file)
			}
		})
	}
	_ = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files <- path
		}
		return nil
	})
	close(files)
	workers.Wait()
	return os.RemoveAll(root)
}

func onEachEntry(folder, except string, change func(path string) error) error {
	entries, err := os.ReadDir(folder)
	for _, entry := range entries {
		if path := filepath.Join(folder, entry.Name()); err == nil && path != except {
			err = change(path)
		}
	}
	return err
}

func moveEntries(from, to string) error {
	return onEachEntry(from, to, func(path string) error {
		return os.Rename(path, filepath.Join(to, filepath.Base(path)))
	})
}

// copyMetadata gives a folder the owner, the mode and the attributes of another. A backup overwrites those of the root.
func copyMetadata(from, to string) error {
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t)
	attributes, _ := attributesOf(from, make([]byte, maxAttributeSize))
	return errors.Join(os.Chown(to, int(owner.Uid), int(owner.Gid)), replaceAttributes(to, attributes), os.Chmod(to, info.Mode()))
}

func replaceAttributes(path string, wanted []record) (err error) {
	present, _ := attributesOf(path, make([]byte, maxAttributeSize))
	for _, attribute := range present {
		err = errors.Join(err, syscall.Removexattr(path, string(attribute.Name)))
	}
	for _, attribute := range wanted {
		err = errors.Join(err, syscall.Setxattr(path, string(attribute.Name), attribute.Value, 0))
	}
	return err
}
