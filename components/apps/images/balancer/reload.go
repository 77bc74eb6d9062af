package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"syscall"
	"time"
)

// Where the container's first process says how a reload went. It is empty if nothing was wrong.
var reloadFile = runFolder + "/reload"

// signalled returns a command that signals the container's first process, and waits for its answer.
func signalled(signal syscall.Signal) func([]string) error {
	return func([]string) error { return request(signal) }
}

func request(signal syscall.Signal) error {
	if err := os.Remove(reloadFile); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := syscall.Kill(1, signal); err != nil {
		return err
	}
	for deadline := time.Now().Add(2 * reloadTime); time.Now().Before(deadline); time.Sleep(lookPause) {
		fault, err := os.ReadFile(reloadFile)
		switch {
		case errors.Is(err, os.ErrNotExist):
		case err != nil:
			return err
		case len(fault) > 0:
			return errors.New(string(fault))
		default:
			return nil
		}
	}
	return fmt.Errorf("no answer within %s", 2*reloadTime)
}

// tellReload logs how a reload went, and answers the command.
func tellReload(err error) {
	answer(err, "HAProxy has its new configuration")
}

// tellSwitch is tellReload for a switch of instances.
func tellSwitch(err error) {
	if err != nil {
		err = fmt.Errorf("HAProxy has to reload: %w", err)
	}
	answer(err, "HAProxy has its new instances")
}

func answer(err error, success string) {
	failure := ""
	if err == nil {
		log.Print(success)
	} else {
		failure = err.Error()
		log.Print(failure)
	}
	if err := writeWhole(reloadFile, failure); err != nil {
		log.Print(err)
	}
}

// writeWhole replaces a file, so that nobody ever finds a half of it.
func writeWhole(path, content string) error {
	if err := os.WriteFile(path+".new", []byte(content), 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}
