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

// reloadConfig is SIGUSR2 with an answer.
func reloadConfig([]string) error {
	if err := os.Remove(reloadFile); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := syscall.Kill(1, syscall.SIGUSR2); err != nil {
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
	fault := ""
	if err == nil {
		log.Print("HAProxy has its new configuration")
	} else {
		fault = err.Error()
		log.Print(fault)
	}
	if err := writeWhole(reloadFile, fault); err != nil {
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
