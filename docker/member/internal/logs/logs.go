// Package logs writes the container's log.
package logs

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"
	"unicode"

	"serf-member/internal/container"
	"serf-member/internal/wait"
)

const (
	// Precedes the agent's lines in a log that it shares with a workload.
	agentLogPrefix = "serf | "
	// How much of an unfinished line is kept back. Docker does the same.
	maxPieceSize = 16 << 10
	// How much of the other lines waits for the end of a workload's line.
	maxHeldSize = 256 << 10
)

// Writer returns where this program's own lines go: the standard error of the container's first process.
var Writer = sync.OnceValue(func() io.Writer {
	if os.Getpid() != 1 {
		for _, path := range []string{logPipePath(), "/proc/1/fd/2"} {
			if file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|syscall.O_NONBLOCK, 0); err == nil {
				return file
			}
		}
	}
	return os.Stderr
})

// logPipePath returns the named pipe through which other processes write to a Shared.
func logPipePath() string { return container.RunPath("log") }

// Printf writes a line in the format of Serf's own to the container's log. Names come from anywhere in the cluster, so
// control characters are replaced to keep them from forging lines.
func Printf(level, format string, values ...any) {
	text := strings.Map(func(character rune) rune {
		if unicode.IsControl(character) {
			return ' '
		}
		return character
	}, fmt.Sprintf(format, values...))
	fmt.Fprintf(Writer(), "    %s [%s] %s\n", time.Now().Format("2006/01/02 15:04:05"), level, text)
}

// WarnOf logs an error after which the member carries on, if there is one.
func WarnOf(err error, consequence string) {
	if err != nil {
		Printf("WARN", "%s: %v", consequence, err)
	}
}

// ErrorOf is WarnOf at the level of errors.
func ErrorOf(err error, consequence string) {
	if err != nil {
		Printf("ERR", "%s: %v", consequence, err)
	}
}

// A Shared is the log of a container with a workload. Only the first process writes to it, so that no other line
// lands inside one of the workload's. The others get pipes.
type Shared struct {
	WorkloadOut, WorkloadErr, Agent *os.File
	// Closed when all that was written to the respective pipe is in the log.
	workloadOutCopied, workloadErrCopied, agentCopied <-chan struct{}
	stdout, stderr                                    *logStream
}

// Share must precede every goroutine that logs.
func Share() (*Shared, error) {
	log := &Shared{stdout: &logStream{to: os.Stdout}, stderr: &logStream{to: os.Stderr}}
	var outErr, errErr, agentErr error
	log.WorkloadOut, log.workloadOutCopied, outErr = pipeTo(log.stdout.writeWorkload)
	log.WorkloadErr, log.workloadErrCopied, errErr = pipeTo(log.stderr.writeWorkload)
	log.Agent, log.agentCopied, agentErr = pipeTo(log.writeAgent)
	// Opening the pipe fails if one of these does, unless it exists already.
	os.MkdirAll(container.RunFolder(), 0o700)
	syscall.Mkfifo(logPipePath(), 0o600)
	// Also for writing, or else it would end with its first writer.
	others, othersErr := os.OpenFile(logPipePath(), os.O_RDWR, 0)
	if err := errors.Join(outErr, errErr, agentErr, othersErr); err != nil {
		return nil, err
	}
	go CopyLines(others, func(lines []byte) { log.stderr.Write(lines) })
	Writer = func() io.Writer { return log.stderr }
	// A workload that has changed its user opens these anew as /dev/stdout and /dev/stderr.
	return log, errors.Join(log.WorkloadOut.Chmod(0o666), log.WorkloadErr.Chmod(0o666))
}

func (l *Shared) writeAgent(lines []byte) {
	for line := range strings.Lines(string(lines)) {
		// An isolated agent complains of each message that another member sends it.
		isExpected := strings.Contains(line, "could decrypt the message") && !container.HasWorkloadStarted()
		// Every client of the RPC is the gate, and this program itself asks every few seconds.
		if !isExpected && !strings.Contains(line, "agent.ipc: Accepted client") {
			l.stdout.Write([]byte(agentLogPrefix + line))
		}
	}
}

// AwaitWorkload waits for the last words of a workload that has exited. A process that it has left may keep the pipes open.
func (l *Shared) AwaitWorkload(timeout time.Duration) {
	l.WorkloadOut.Close()
	l.WorkloadErr.Close()
	deadline := time.Now().Add(timeout)
	wait.ClosesWithin(l.workloadOutCopied, timeout)
	wait.ClosesWithin(l.workloadErrCopied, time.Until(deadline))
}

// Close ends all other processes, as the exit of this one would, and writes what is left in their pipes.
func (l *Shared) Close() {
	const timeout = 2 * time.Second
	l.AwaitWorkload(200 * time.Millisecond)
	if os.Getpid() == 1 {
		// If this fails, the waits below time out, and the exit ends them.
		syscall.Kill(-1, syscall.SIGKILL)
	}
	l.Agent.Close()
	l.AwaitWorkload(timeout)
	wait.ClosesWithin(l.agentCopied, timeout)
	l.stdout.endLine()
	l.stderr.endLine()
}

func pipeTo(write func([]byte)) (writer *os.File, copied <-chan struct{}, err error) {
	reader, writer, err := os.Pipe()
	return writer, wait.Start(func() { CopyLines(reader, write) }), err
}

// CopyLines passes on whole lines. Only a line of more than maxPieceSize comes in pieces, and the last may have no end.
func CopyLines(from io.Reader, write func([]byte)) {
	for buffer, kept := make([]byte, maxPieceSize), 0; ; {
		size, err := from.Read(buffer[kept:])
		kept += size
		end := bytes.LastIndexByte(buffer[:kept], '\n') + 1
		if err != nil || end == 0 && kept == len(buffer) {
			end = kept
		}
		if end > 0 {
			write(buffer[:end])
			kept = copy(buffer, buffer[end:kept])
		}
		if err != nil {
			return
		}
	}
}

// A logStream is the container's standard output or error.
type logStream struct {
	mutex sync.Mutex
	to    io.Writer
	// Whether only a part of the workload's line is written, and the other lines that wait for its end.
	isInLine bool
	held     []byte
	// The size of the lines for which there was no room to wait.
	dropped int
}

func (s *logStream) writeWorkload(piece []byte) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.to.Write(piece)
	if s.isInLine = piece[len(piece)-1] != '\n'; !s.isInLine {
		s.release()
	}
}

// Write takes lines that are not the workload's. It never waits for the workload, since that would block the agent.
func (s *logStream) Write(lines []byte) (int, error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if len(s.held)+len(lines) > maxHeldSize {
		s.dropped += len(lines)
	} else if s.held = append(s.held, lines...); !bytes.HasSuffix(lines, []byte("\n")) {
		s.held = append(s.held, '\n')
	}
	if !s.isInLine {
		s.release()
	}
	return len(lines), nil
}

// endLine is for a workload that has exited in the middle of a line.
func (s *logStream) endLine() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.isInLine {
		s.to.Write([]byte("\n"))
	}
	s.isInLine = false
	s.release()
}

func (s *logStream) release() {
	if s.dropped > 0 {
		s.held = fmt.Appendf(s.held, "%s%d bytes of this log were dropped, because the workload did not end its line\n", agentLogPrefix, s.dropped)
	}
	if len(s.held) > 0 {
		s.to.Write(s.held)
	}
	s.held, s.dropped = nil, 0
}

// CauseOf returns the end of an error, without the source port that differs in each attempt.
func CauseOf(err error) string {
	if err == nil {
		return ""
	}
	parts := strings.Split(err.Error(), ": ")
	return parts[len(parts)-1]
}
