package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

const (
	// Linux limits both the list of a file's attributes and each value to this size; see xattr(7).
	maxAttributeSize = 64 << 10
	// Holes that are smaller than this in total are not worth a message.
	minHoleBytes = 1 << 20
	// SEEK_HOLE of lseek(2).
	seekHole = 4
)

// save writes attributesFile if any file has attributes. The file exists only when it is complete.
func save(result *report) error {
	const partial = "/attributes.partial"
	file, err := os.Create(partial)
	if err != nil {
		return err
	}
	output := bufio.NewWriter(file)
	encoder := json.NewEncoder(output)
	buffer := make([]byte, maxAttributeSize)
	err = filepath.WalkDir(volumesFolder, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			result.Failed.add(path)
			return nil
		}
		info, err := entry.Info()
		if err != nil {
			result.Failed.add(path)
			return nil
		}
		result.Fingerprint = crc32.Update(result.Fingerprint, crc32.IEEETable, fmt.Append(nil, info.Sys().(*syscall.Stat_t).Ctim))
		// Links have neither ACLs nor user attributes, and Docker leaves sockets out.
		if entry.Type()&(fs.ModeSymlink|fs.ModeSocket) != 0 {
			return nil
		}
		if holes := holeBytes(path, info); holes > 0 {
			result.Sparse.add(path)
			result.HoleBytes += holes
		}
		records, isComplete := attributesOf(path, buffer)
		if !isComplete {
			result.Failed.add(path)
		}
		for _, attribute := range records {
			result.Copied.add(path)
			if err := encoder.Encode(attribute); err != nil {
				return err
			}
		}
		return nil
	})
	if err := errors.Join(err, output.Flush(), file.Close()); err != nil || result.Copied.Count == 0 {
		return err
	}
	return os.Rename(partial, attributesFile)
}

func attributesOf(path string, buffer []byte) (records []record, isComplete bool) {
	size, err := syscall.Listxattr(path, buffer)
	if err != nil {
		return nil, errors.Is(err, syscall.ENOTSUP)
	}
	isComplete = true
	for name := range strings.SplitSeq(string(buffer[:size]), "\x00") {
		switch {
		// Docker archives capabilities itself, and the host assigns SELinux labels.
		case name == "" || name == "security.capability" || name == "security.selinux":
		case strings.HasPrefix(name, "user.") || strings.HasPrefix(name, "system.posix_acl_"):
			if size, err := syscall.Getxattr(path, name, buffer); err == nil {
				records = append(records, record{[]byte(path), []byte(name), append([]byte{}, buffer[:size]...)})
			} else {
				isComplete = false
			}
		default:
			isComplete = false
		}
	}
	return records, isComplete
}

func holeBytes(path string, info fs.FileInfo) int64 {
	if !info.Mode().IsRegular() {
		return 0
	}
	missing := info.Size() - info.Sys().(*syscall.Stat_t).Blocks*512
	if missing < minHoleBytes {
		return 0
	}
	// On a file system that compresses, a file without holes has few blocks too.
	file, err := os.Open(path)
	if err != nil {
		return 0
	}
	defer file.Close()
	if hole, err := file.Seek(0, seekHole); err != nil || hole >= info.Size() {
		return 0
	}
	return missing
}
