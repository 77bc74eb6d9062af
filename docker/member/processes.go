package main

import (
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

// A process is a child of this program.
type process struct {
	pid int
	// Closed when the process has exited.
	exited chan struct{}
	// As in a shell, 128 plus the number of a signal that ended the process.
	code int
}

// The first process of a container inherits all orphans and must collect them. Waiting for any child would take exit
// statuses away from exec.Cmd.Wait, so every child is started by startProcess and collected by reap.
var children = struct {
	sync.Mutex
	byID map[int]*process
}{byID: map[int]*process{}}

var startReaper = sync.OnceFunc(func() {
	exits := make(chan os.Signal, 1)
	signal.Notify(exits, syscall.SIGCHLD)
	go func() {
		for range exits {
			reap()
		}
	}()
})

// startProcess starts a command whose standard streams are files or nil.
func startProcess(command *exec.Cmd) (*process, error) {
	startReaper()
	children.Lock()
	defer children.Unlock()
	if err := command.Start(); err != nil {
		return nil, err
	}
	child := &process{pid: command.Process.Pid, exited: make(chan struct{})}
	children.byID[child.pid] = child
	command.Process.Release()
	return child, nil
}

func reap() {
	children.Lock()
	defer children.Unlock()
	for {
		var status syscall.WaitStatus
		pid, _ := syscall.Wait4(-1, &status, syscall.WNOHANG, nil)
		if pid <= 0 {
			return
		}
		child := children.byID[pid]
		if child == nil {
			continue
		}
		delete(children.byID, pid)
		child.code = status.ExitStatus()
		if status.Signaled() {
			child.code = 128 + int(status.Signal())
		}
		close(child.exited)
	}
}

// signal does nothing once the process has exited, since another process may have its ID.
func (p *process) signal(signal syscall.Signal) {
	children.Lock()
	defer children.Unlock()
	if !isClosed(p.exited) {
		syscall.Kill(p.pid, signal)
	}
}

// stop sends a signal, and returns the exit code once the process has exited.
func (p *process) stop(signal syscall.Signal) int {
	p.signal(signal)
	<-p.exited
	return p.code
}

func isClosed(channel <-chan struct{}) bool {
	select {
	case <-channel:
		return true
	default:
		return false
	}
}

func closesWithin(channel <-chan struct{}, timeout time.Duration) bool {
	select {
	case <-channel:
		return true
	case <-time.After(timeout):
		return isClosed(channel)
	}
}
