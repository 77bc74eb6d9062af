package main

import (
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"syscall"
)

// The processes that this program has started. As the first process of its container it also has to wait for those that
// others have left behind, such as event handlers, or they would stay as zombies.
type processes struct {
	mutex sync.Mutex
	own   map[int]chan<- int
}

// A process with its exit code, once it has ended.
type process struct {
	pid   int
	ended <-chan int
}

func watchProcesses() *processes {
	all := &processes{own: map[int]chan<- int{}}
	children := make(chan os.Signal, 1)
	signal.Notify(children, syscall.SIGCHLD)
	go func() {
		for range children {
			all.reap()
		}
	}()
	return all
}

func (p *processes) start(command *exec.Cmd) (process, error) {
	// Until the process is in the list, its end must not be seen.
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if err := command.Start(); err != nil {
		return process{}, err
	}
	ended := make(chan int, 1)
	p.own[command.Process.Pid] = ended
	return process{command.Process.Pid, ended}, nil
}

func (p *processes) reap() {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	for {
		var status syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &status, syscall.WNOHANG, nil)
		if err == syscall.EINTR {
			continue
		}
		if err != nil || pid <= 0 {
			return
		}
		if ended, isOwn := p.own[pid]; isOwn {
			delete(p.own, pid)
			ended <- exitCode(status)
		}
	}
}

// exitCode is that of a shell.
func exitCode(status syscall.WaitStatus) int {
	if status.Signaled() {
		return 128 + int(status.Signal())
	}
	return status.ExitStatus()
}

func (p process) signal(signal syscall.Signal) {
	// It fails if the process has ended, which its channel says.
	_ = syscall.Kill(p.pid, signal)
}
