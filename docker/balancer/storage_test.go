package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

const lockName = "issue_cert_shop.example"

func lockWithin(t *testing.T, shared *sharedStorage, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	return shared.Lock(ctx, lockName)
}

func TestLockHasOneHolder(t *testing.T) {
	folder := t.TempDir()
	first, second := newSharedStorage(folder), newSharedStorage(folder)
	if err := lockWithin(t, first, time.Second); err != nil {
		t.Fatal(err)
	}
	for _, waiter := range []*sharedStorage{first, second} {
		if err := lockWithin(t, waiter, 50*time.Millisecond); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("locking a held lock returns %v", err)
		}
	}
	time.AfterFunc(50*time.Millisecond, func() { _ = first.Unlock(t.Context(), lockName) })
	if err := lockWithin(t, second, 10*time.Second); err != nil {
		t.Error(err)
	}
}

func TestLockOfAKilledBalancerIsFree(t *testing.T) {
	if folder := os.Getenv("LOCK_AND_DIE"); folder != "" {
		if err := lockWithin(t, newSharedStorage(folder), time.Second); err != nil {
			t.Fatal(err)
		}
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	}
	survivor := newSharedStorage(t.TempDir())
	if err := errors.Join(lockWithin(t, survivor, time.Second), survivor.Unlock(t.Context(), lockName)); err != nil {
		t.Fatal(err)
	}
	other := exec.Command(os.Args[0], "-test.run="+t.Name())
	other.Env = append(os.Environ(), "LOCK_AND_DIE="+survivor.Path)
	if output, err := other.CombinedOutput(); err == nil || err.Error() != "signal: killed" {
		t.Fatalf("%v: %s", err, output)
	}
	// Longer than CertMagic's own lock takes to expire.
	if err := lockWithin(t, survivor, 20*time.Second); err != nil {
		t.Error(err)
	}
}
