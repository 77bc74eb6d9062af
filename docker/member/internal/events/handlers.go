package events

import (
	"os"
	"sync"
	"syscall"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/logs"
)

// Serf does not tell which events wait for a handler. So each handler locks a file while it runs, and touches it afterwards.

const (
	// Serf holds coalesced events back for up to 3 s.
	SettleTime = 5 * time.Second
	// Longer than Serf takes between two handlers.
	handlerGap = time.Second
)

func handlersPath() string { return container.RunPath("handlers") }

// lockHandlers returns nil if it cannot.
func lockHandlers(how int) *os.File {
	file, _ := disk.Lock(handlersPath(), os.O_CREATE, how)
	return file
}

// BeginHandler is for the handlers of all types of events, which share one queue.
func BeginHandler() (end func()) {
	lock := lockHandlers(syscall.LOCK_SH)
	return func() {
		// The file is missing where no agent has started.
		logs.WarnOf(disk.UnlessMissing(os.Chtimes(handlersPath(), time.Time{}, time.Now())), "the end of a handler is not recorded")
		lock.Close()
	}
}

// TakeTurn keeps the handlers of declared events, which lock exclusively, apart from those that Serf runs.
func TakeTurn(how int) (end func() error) {
	file, _ := disk.Lock(container.RunPath("handler-turn"), os.O_CREATE, how)
	return file.Close
}

// EndHandlers waits for a running handler, and lets no other begin. The function keeps its result, and with it the lock.
var EndHandlers = sync.OnceValue(func() *os.File { return lockHandlers(syscall.LOCK_EX) })

func lockIdleHandlers() (lock *os.File, isBusy bool) {
	lock = lockHandlers(syscall.LOCK_EX | syscall.LOCK_NB)
	info, err := lock.Stat()
	return lock, err != nil || time.Since(info.ModTime()) < handlerGap
}

// AreHandlersBusy says whether the queue is moving. Handlers that wait for the workload's start have no timeout, and do not count.
func AreHandlersBusy() bool {
	lock, isBusy := lockIdleHandlers()
	lock.Close()
	return isBusy && (!container.HasWorkload() || container.HasWorkloadStarted())
}

// Settle records that all events before clock have been handled, so that a restart does not run them again. The caller passes
// the clock from SettleTime ago, since Serf may still hold later events back. While handlers are busy it records nothing, and
// returns false.
func Settle(clock int) bool {
	lock, isBusy := lockIdleHandlers()
	defer lock.Close()
	if isBusy {
		return false
	}
	updateEventRecord(func(record *eventRecord) { record.settle(clock) })
	return true
}
