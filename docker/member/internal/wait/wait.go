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

// Each runs the work for all items at once, and waits for it.
func Each[T any](items []T, work func(index int, item T)) {
	var group sync.WaitGroup
	for index, item := range items {
		group.Add(1)
		go func() {
			defer group.Done()
			work(index, item)
		}()
	}
	group.Wait()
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
