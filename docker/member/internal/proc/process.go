// Package proc starts, inspects, signals and collects the container's processes.
package proc

import (
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"

	"serf-member/internal/wait"
)

// A Process is a child of this program.
type Process struct {
	PID int
	// Closed when the process has exited.
	Exited chan struct{}
	// As in a shell, 128 plus the number of a signal that ended the process.
	Code int
}

// The first process of a container inherits all orphans and must collect them. Waiting for any child would take exit
// statuses away from exec.Cmd.Wait, so every child is started by Start and collected by reap.
var children = struct {
	sync.Mutex
	byID map[int]*Process
}{byID: map[int]*Process{}}

var startReaper = sync.OnceFunc(func() {
	exits := make(chan os.Signal, 1)
	signal.Notify(exits, syscall.SIGCHLD)
	go func() {
		for range exits {
			reap()
		}
	}()
})

// Start starts a command whose standard streams are files or nil.
func Start(command *exec.Cmd) (*Process, error) {
	startReaper()
	children.Lock()
	defer children.Unlock()
	if err := command.Start(); err != nil {
		return nil, err
	}
	child := &Process{PID: command.Process.Pid, Exited: make(chan struct{})}
	children.byID[child.PID] = child
	command.Process.Release()
	return child, nil
}

func reap() {
	children.Lock()
	defer children.Unlock()
	for {
		var status syscall.WaitStatus
		// It fails only if there is no child.
		pid, _ := syscall.Wait4(-1, &status, syscall.WNOHANG, nil)
		if pid <= 0 {
			return
		}
		child := children.byID[pid]
		if child == nil {
			continue
		}
		delete(children.byID, pid)
		child.Code = status.ExitStatus()
		if status.Signaled() {
			child.Code = 128 + int(status.Signal())
		}
		close(child.Exited)
	}
}

// Signal does nothing once the process has exited, since another process may have its ID.
func (p *Process) Signal(signal syscall.Signal) {
	children.Lock()
	defer children.Unlock()
	if !wait.IsClosed(p.Exited) {
		Send(p.PID, signal)
	}
}

// Wait returns the exit code.
func (p *Process) Wait() int {
	<-p.Exited
	return p.Code
}

// Stop sends a signal, and waits.
func (p *Process) Stop(signal syscall.Signal) int {
	p.Signal(signal)
	return p.Wait()
}

// EndGroup sends a signal to the group of a process that leads one, and kills what is left of it after the grace. If the
// process is still running, that includes its descendants in other groups. Otherwise those are daemons, and stay.
func (p *Process) EndGroup(signal syscall.Signal, grace time.Duration) {
	groups := []int{p.PID}
	if !wait.IsClosed(p.Exited) {
		// Before the signal, after which they would be orphans.
		groups = append(groups, ReadTree().otherGroupsBelow(p.PID)...)
	}
	send := func(signal syscall.Signal) {
		groups = slices.DeleteFunc(groups, func(group int) bool { return !Send(-group, signal) })
	}
	send(signal)
	for deadline := time.Now().Add(grace); len(groups) > 0 && time.Now().Before(deadline); send(0) {
		time.Sleep(20 * time.Millisecond)
	}
	send(syscall.SIGKILL)
}

// FindOrphan returns the name of a process that this one has inherited, or nothing.
func FindOrphan() string {
	children.Lock()
	defer children.Unlock()
	for _, process := range ReadTree() {
		if process.parent == os.Getpid() && children.byID[process.pid] == nil {
			return process.name
		}
	}
	return ""
}
