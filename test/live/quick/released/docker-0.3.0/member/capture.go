package main

import (
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"
)

// A capture reads a pipe until all its writers have closed it, and keeps the end of what they wrote.
type capture struct {
	reader, writer *os.File
	// Closed when the reading has ended.
	closed chan struct{}
	mutex  sync.Mutex
	kept   []byte
}

func newCapture(limit int) (*capture, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	c := &capture{reader: reader, writer: writer, closed: make(chan struct{})}
	go func() {
		defer close(c.closed)
		for buffer := make([]byte, 32<<10); ; {
			count, err := reader.Read(buffer)
			c.mutex.Lock()
			c.kept = append(c.kept, buffer[:count]...)
			c.kept = c.kept[max(0, len(c.kept)-limit):]
			c.mutex.Unlock()
			if err != nil {
				return
			}
		}
	}()
	return c, nil
}

func (c *capture) content() []byte {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.kept
}

// detach ends the capture after the handler has exited. If a daemon of the handler still has the pipe, another process
// takes over reading it: a write to a pipe without a reader would kill the daemon.
func (c *capture) detach() {
	if closesWithin(c.closed, 300*time.Millisecond) {
		return
	}
	c.reader.SetReadDeadline(time.Now())
	<-c.closed
	command := exec.Command(ownPath, "relay")
	command.Stdin = c.reader
	command.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if _, err := startProcess(command); err != nil {
		logf("ERR", "the output of a handler's daemon cannot be read: %v", err)
	}
}
