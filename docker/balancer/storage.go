package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/caddyserver/certmagic"

	"serf-member/internal/disk"
	"serf-member/internal/wait"
)

const lockRetryInterval = 500 * time.Millisecond

// sharedStorage is CertMagic's file storage, with locks that the kernel releases when a balancer dies.
//
// CertMagic's own lock expires when nobody refreshes its file. But a balancer that has handed a lock to the other one keeps
// refreshing it. If the new holder is then killed, the lock never expires, and the certificate is never ordered again.
type sharedStorage struct {
	*certmagic.FileStorage
	// The open lock files, by lock name.
	held sync.Map
}

func newSharedStorage(folder string) *sharedStorage {
	return &sharedStorage{FileStorage: &certmagic.FileStorage{Path: folder}}
}

func (s *sharedStorage) Lock(ctx context.Context, name string) error {
	for {
		if isLocked, err := s.TryLock(ctx, name); isLocked || err != nil {
			return err
		}
		if wait.ClosesWithin(ctx.Done(), lockRetryInterval) {
			return ctx.Err()
		}
	}
}

func (s *sharedStorage) TryLock(_ context.Context, name string) (bool, error) {
	// Not *.lock, which CertMagic's own FileStorage deletes as stale.
	path := filepath.Join(s.Path, "locks", certmagic.StorageKeys.Safe(name)+".flock")
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return false, err
	}
	file, err := disk.Lock(path, os.O_RDWR|os.O_CREATE, syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	s.held.Store(name, file)
	return true, nil
}

// Unlock keeps the file: after a deletion, two processes could each lock a different file with the same name.
func (s *sharedStorage) Unlock(_ context.Context, name string) error {
	file, isHeld := s.held.LoadAndDelete(name)
	if !isHeld {
		return errors.New("the lock " + name + " is not held")
	}
	return file.(*os.File).Close()
}
