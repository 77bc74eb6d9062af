package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	// PTRACE_SEIZE and PTRACE_INTERRUPT of ptrace(2).
	ptraceSeize, ptraceInterrupt = 0x4206, 0x4207
	// How long a process that `docker exec` starts can run before it is paused too.
	scanInterval = 10 * time.Millisecond
	// A thread that waits in vfork(2) for a paused child never stops, but cannot write either.
	stopTimeout = 5 * time.Second
	// The backup counts as lost after this long without a byte from it.
	maxSilence = time.Minute
)

// pause stops the threads of a container whose PID namespace it shares, and prints a line when all have stopped. It does
// that as a debugger would, so the kernel resumes them when this process ends, however it ends.
func pause(container string) error {
	// The tracer is a thread, not a process.
	runtime.LockOSThread()
	go func() {
		if !awaitEnd(os.Stdin, maxSilence) {
			os.Exit(1)
		}
		// This proves that the pause has lasted until now.
		fmt.Println("resumed")
		os.Exit(0)
	}()
	traced := map[int]bool{}
	deadline := time.Now().Add(stopTimeout)
	for {
		isStill, err := stopThreads(processesOf(container), traced)
		if err == nil && len(traced) == 0 {
			err = errors.New("no process of it was found")
		}
		if isLate := time.Now().After(deadline); isLate && err != nil {
			return err
		} else if isLate || isStill && err == nil {
			break
		}
		time.Sleep(scanInterval)
	}
	fmt.Println("paused")
	for {
		time.Sleep(scanInterval)
		// The backup notices if a new process has changed a file.
		_, _ = stopThreads(processesOf(container), traced)
	}
}

// awaitEnd reads heartbeats up to a newline or the end of the input. It returns false if they stop before that.
func awaitEnd(input io.Reader, patience time.Duration) bool {
	hasEnded := make(chan bool, 2)
	silence := time.AfterFunc(patience, func() { hasEnded <- false })
	defer silence.Stop()
	go func() {
		for buffer := make([]byte, 64); ; silence.Reset(patience) {
			if count, err := input.Read(buffer); err != nil || bytes.ContainsRune(buffer[:count], '\n') {
				hasEnded <- true
				return
			}
		}
	}()
	return <-hasEnded
}

// processesOf returns the folders in /proc of a container's processes.
func processesOf(container string) []string {
	processes, _ := filepath.Glob("/proc/[0-9]*")
	// The namespace may be shared with others. Docker cannot inspect a container while runc is starting a process in it.
	return slices.DeleteFunc(processes, func(process string) bool {
		return !strings.Contains(textOf(process+"/cgroup"), container) || strings.HasPrefix(textOf(process+"/comm"), "runc:[")
	})
}

// stopThreads interrupts the threads that are not traced yet, and reports whether all had stopped before.
func stopThreads(processes []string, traced map[int]bool) (isStill bool, failure error) {
	isStill = true
	for _, process := range processes {
		// A process that has exited meanwhile has none.
		threads, _ := os.ReadDir(process + "/task")
		for _, thread := range threads {
			id, state := describeThread(process, thread)
			switch {
			case state == "" || state == "Z" || state == "X":
				// Its parent learns of its end only after the tracer. Waiting for a thread that lives could swallow a signal.
				_, _ = syscall.Wait4(id, nil, syscall.WNOHANG|syscall.WALL, nil)
				delete(traced, id)
			case traced[id]:
				isStill = isStill && state == "t"
			default:
				isStill = false
				if err := interrupt(id); err != nil {
					failure = fmt.Errorf("ptrace of its thread %d: %w", id, err)
				} else {
					traced[id] = true
				}
			}
		}
	}
	return isStill, failure
}

// describeThread returns the ID and the state as in proc_pid_stat(5), which is empty if the thread is gone.
func describeThread(process string, thread fs.DirEntry) (id int, state string) {
	id, _ = strconv.Atoi(thread.Name())
	stat := textOf(filepath.Join(process, "task", thread.Name(), "stat"))
	state, _, _ = strings.Cut(strings.TrimSpace(stat[strings.LastIndex(stat, ")")+1:]), " ")
	return id, state
}

func interrupt(thread int) error {
	for _, request := range []uintptr{ptraceSeize, ptraceInterrupt} {
		if _, _, errno := syscall.Syscall6(syscall.SYS_PTRACE, request, uintptr(thread), 0, 0, 0, 0); errno != 0 {
			return errno
		}
	}
	return nil
}
