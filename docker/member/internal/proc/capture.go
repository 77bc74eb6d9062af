package proc

import (
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/logs"
	"serf-member/internal/wait"
)

// A Capture reads a pipe until all its writers have closed it, and keeps the end of what they wrote.
type Capture struct {
	reader, Writer *os.File
	// Closed when the reading has ended.
	Closed <-chan struct{}
	limit  int
	mutex  sync.Mutex
	kept   []byte
}

func NewCapture(limit int) (*Capture, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	c := &Capture{reader: reader, Writer: writer, limit: limit}
	c.Closed = wait.Start(func() { io.Copy(c, reader) })
	return c, nil
}

func (c *Capture) Write(more []byte) (int, error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.kept = append(c.kept, more...)
	c.kept = c.kept[max(0, len(c.kept)-c.limit):]
	return len(more), nil
}

func (c *Capture) Content() []byte {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.kept
}

// Detach ends the capture after the handler has exited. If a daemon of the handler still has the pipe, another process
// takes over reading it: a write to a pipe without a reader would kill the daemon.
func (c *Capture) Detach() {
	if wait.ClosesWithin(c.Closed, 300*time.Millisecond) {
		return
	}
	c.reader.SetReadDeadline(time.Now())
	<-c.Closed
	command := exec.Command(container.OwnPath, "relay")
	command.Stdin = c.reader
	command.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	_, err := Start(command)
	logs.ErrorOf(err, "the output of a handler's daemon cannot be read")
}

// The number of bytes of a program's output that are logged.
const MaxErrorSize = 1000

// LinesOf leaves out empty lines, and a first one that the capture may have cut.
func LinesOf(captured string) (lines []string) {
	for line := range strings.Lines(captured) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	if len(captured) == MaxErrorSize && len(lines) > 1 {
		lines[0] = "..."
	}
	return lines
}

// Relay copies the output of a daemon that a handler has started to the container's log; see Detach.
func Relay([]string) int {
	logs.CopyLines(os.Stdin, func(lines []byte) { logs.Writer().Write(lines) })
	return 0
}
