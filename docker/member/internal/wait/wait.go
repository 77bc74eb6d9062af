// Package wait has helpers for goroutines, and for channels that carry no data.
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

// Start runs the work in a goroutine, and returns a channel that is closed afterwards.
func Start(work func()) <-chan struct{} {
	done := make(chan struct{})
	go func() {
		work()
		close(done)
	}()
	return done
}

// Notify never blocks: one pending value is enough.
func Notify(changed chan<- struct{}) {
	select {
	case changed <- struct{}{}:
	default:
	}
}
