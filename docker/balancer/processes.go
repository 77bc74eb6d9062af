package main

import (
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"syscall"
)

// processes tracks this program's child processes. As PID 1, it also has to reap orphans, such as event handlers, which
// would otherwise stay as zombies.
type processes struct {
	mutex sync.Mutex
	own   map[int]chan<- int
}

// A process is a child process. Its channel receives the exit code.
type process struct {
	pid    int
	exited <-chan int
}

func watchProcesses() *processes {
	children := &processes{own: map[int]chan<- int{}}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGCHLD)
	go func() {
		for range signals {
			children.reap()
		}
	}()
	return children
}

func (p *processes) start(command *exec.Cmd) (process, error) {
	// The lock keeps reap from seeing the exit before the process is registered.
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if err := command.Start(); err != nil {
		return process{}, err
	}
	exited := make(chan int, 1)
	p.own[command.Process.Pid] = exited
	return process{command.Process.Pid, exited}, nil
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
		if exited, isChild := p.own[pid]; isChild {
			delete(p.own, pid)
			exited <- exitCode(status)
		}
	}
}

// exitCode follows the shell's convention for signals.
func exitCode(status syscall.WaitStatus) int {
	if status.Signaled() {
		return 128 + int(status.Signal())
	}
	return status.ExitStatus()
}

func (p process) signal(signal syscall.Signal) {
	// Kill fails if the process has exited, which its channel reports.
	_ = syscall.Kill(p.pid, signal)
}
