package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"syscall"
	"time"
)

// PID 1 writes the error message of a reload or a switch to this file. The file is empty on success.
var resultFile = runFolder + "/reload"

// signalled returns a command that signals PID 1 and waits for the result.
func signalled(signal syscall.Signal) func([]string) error {
	return func([]string) error { return request(signal) }
}

func request(signal syscall.Signal) error {
	if err := os.Remove(resultFile); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := syscall.Kill(1, signal); err != nil {
		return err
	}
	for deadline := time.Now().Add(2 * reloadTimeout); time.Now().Before(deadline); time.Sleep(pollInterval) {
		failure, err := os.ReadFile(resultFile)
		switch {
		case errors.Is(err, os.ErrNotExist):
		case err != nil:
			return err
		case len(failure) > 0:
			return errors.New(string(failure))
		default:
			return nil
		}
	}
	return fmt.Errorf("no result within %s", 2*reloadTimeout)
}

// reportReload logs a reload's result, and passes it to the waiting command.
func reportReload(err error) {
	writeResult(err, "HAProxy has its new configuration")
}

// reportSwitch is reportReload for a switch of instances.
func reportSwitch(err error) {
	if err != nil {
		err = fmt.Errorf("HAProxy has to reload: %w", err)
	}
	writeResult(err, "HAProxy has its new instances")
}

func writeResult(err error, success string) {
	failure := ""
	if err == nil {
		log.Print(success)
	} else {
		failure = err.Error()
		log.Print(failure)
	}
	if err := writeAtomically(resultFile, failure); err != nil {
		log.Print(err)
	}
}

// writeAtomically replaces a file, so that readers never see partial content.
func writeAtomically(path, content string) error {
	if err := os.WriteFile(path+".new", []byte(content), 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}
