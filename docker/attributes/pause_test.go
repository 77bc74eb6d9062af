package main

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"
)

// inputOf delivers each chunk in one read, with a delay before it, and then stays open.
func inputOf(t *testing.T, delay time.Duration, chunks ...string) io.Reader {
	reader, writer := io.Pipe()
	t.Cleanup(func() { writer.Close() })
	go func() {
		for _, chunk := range chunks {
			time.Sleep(delay)
			writer.Write([]byte(chunk))
		}
	}()
	return reader
}

func TestANewlineEndsThePauseWhereverItIsInARead(t *testing.T) {
	for _, chunk := range []string{"\n", ".\n", "\n.", "..\n..", strings.Repeat(".", 100) + "\n."} {
		if !awaitEnd(inputOf(t, 0, ".", chunk), 5*time.Second) {
			t.Errorf("%q has not ended the pause", chunk)
		}
	}
}

func TestAClosedInputEndsThePause(t *testing.T) {
	if !awaitEnd(strings.NewReader(".."), 5*time.Second) {
		t.Error("it counts as silence")
	}
}

func TestSilenceIsNoOrderlyEnd(t *testing.T) {
	if awaitEnd(inputOf(t, 0, "."), 50*time.Millisecond) {
		t.Error("the pause counts as having lasted")
	}
}

func TestHeartbeatsProlongThePause(t *testing.T) {
	chunks := strings.Split(strings.Repeat(".", 30)+"\n", "")
	if !awaitEnd(inputOf(t, 50*time.Millisecond, chunks...), time.Second) {
		t.Error("they count as silence")
	}
}

func await(t *testing.T, what string, isTrue func() bool) {
	for deadline := time.Now().Add(10 * time.Second); !isTrue(); time.Sleep(scanInterval) {
		if time.Now().After(deadline) {
			t.Errorf("%s has not happened", what)
			return
		}
	}
}

func TestAProcessStandsStillUntilItsTracerHasEnded(t *testing.T) {
	file := t.TempDir() + "/lines"
	writer := exec.Command("sh", "-c", `while :; do echo >> "$0"; done`, file)
	if err := writer.Start(); err != nil {
		t.Fatal(err)
	}
	defer writer.Wait()
	defer writer.Process.Kill()
	written := func() int { return len(textOf(file)) }
	await(t, "a write", func() bool { return written() > 0 })

	atPause := make(chan int)
	go func() {
		// The thread ends with this function.
		runtime.LockOSThread()
		traced := map[int]bool{}
		await(t, "the pause", func() bool {
			isStill, err := stopThreads([]string{fmt.Sprint("/proc/", writer.Process.Pid)}, traced)
			return isStill && err == nil
		})
		before := written()
		time.Sleep(200 * time.Millisecond)
		if written() != before {
			t.Error("it has written during the pause")
		}
		atPause <- before
	}()
	before := <-atPause
	await(t, "a write after the pause", func() bool { return written() > before })
}

func TestAThreadThatCannotBeTracedIsAnError(t *testing.T) {
	// No process may trace itself.
	isStill, err := stopThreads([]string{fmt.Sprint("/proc/", os.Getpid())}, map[int]bool{})
	if isStill || err == nil || !strings.Contains(err.Error(), "ptrace of its thread") {
		t.Errorf("got %v, %v", isStill, err)
	}
}

// Go never ends the main thread, so no test may get it.
func init() { runtime.LockOSThread() }
