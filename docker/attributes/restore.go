package main

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"syscall"
)

// restore sets the attributes in attributesFile. It runs when all files exist, so that none inherits a default ACL.
func restore(result *report) error {
	file, err := os.Open(attributesFile)
	if err != nil {
		return err
	}
	defer file.Close()
	decoder := json.NewDecoder(file)
	for {
		var attribute record
		if err := decoder.Decode(&attribute); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		path, name := string(attribute.Path), string(attribute.Name)
		err := syscall.Setxattr(path, name, attribute.Value, 0)
		if err == nil {
			result.Copied.add(path)
			continue
		}
		result.Failed.add(path)
		if name == "system.posix_acl_access" && !errors.Is(err, fs.ErrNotExist) {
			if err := restrictToOwner(path); err != nil {
				return err
			}
		}
	}
}

// restrictToOwner keeps a file without its ACL from granting more than before: its group would get the ACL's mask, and
// users whom the ACL excludes would get what others get.
func restrictToOwner(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	return os.Chmod(path, info.Mode()&^0o077)
}
