// Package wait has helpers for goroutines, and for channels that are only ever closed.
package wait

import (
	"sync"
	"time"
)

func IsClosed(channel <-chan struct{}) bool {
	select {
	case <-channel:
		return true
	default:
		return false
	}
}

func ClosesWithin(channel <-chan struct{}, timeout time.Duration) bool {
	select {
	case <-channel:
		return true
	case <-time.After(timeout):
		return IsClosed(channel)
	}
}

// Go is WaitGroup.Go, which Go 1.24 lacks.
func Go(group *sync.WaitGroup, work func()) {
	group.Add(1)
	go func() {
		defer group.Done()
		work()
	}()
}
