package main

import (
	"bytes"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
)

// An interruptedReader returns random parts, and calls a function before each.
type interruptedReader struct {
	io.Reader
	random    *rand.Rand
	interrupt func()
}

func (r interruptedReader) Read(buffer []byte) (int, error) {
	r.interrupt()
	return r.Reader.Read(buffer[:1+r.random.IntN(len(buffer))])
}

func TestNoLineLandsInsideAWorkloads(t *testing.T) {
	random := rand.New(rand.NewPCG(11, 12))
	for range 100 {
		written := ""
		for range 10 {
			written += strings.Repeat("w", random.IntN(1<<random.IntN(17))) + "\n"
		}
		var log bytes.Buffer
		stream, others := &logStream{to: &log}, 0
		interrupt := func() { stream.Write([]byte("other\n")); others++ }
		copyLines(interruptedReader{strings.NewReader(written + "last words"), random, interrupt}, stream.writeWorkload)
		interrupt()
		stream.endLine()
		var own strings.Builder
		for line := range strings.Lines(log.String()) {
			if line == "other\n" {
				others--
			} else {
				own.WriteString(line)
			}
		}
		if own.String() != written+"last words\n" || others != 0 {
			t.Fatalf("the workload's lines have changed, or %d others are missing", others)
		}
	}
}

func TestAnEndlessLineTakesLimitedMemory(t *testing.T) {
	var log bytes.Buffer
	stream := &logStream{to: &log}
	stream.writeWorkload([]byte("endless"))
	for range maxHeldSize/8 + 2 {
		stream.Write([]byte("another\n"))
	}
	expectEqual(t, "the held bytes", len(stream.held), maxHeldSize)
	stream.endLine()
	expectText(t, log.String()[maxHeldSize:], "16 bytes of this log were dropped")
}

func TestAWorkloadsLinesStayWholeUntilItsLastWords(t *testing.T) {
	inSandbox(t)
	const script = `printf 'out begins '; printf 'err begins ' >&2; touch /running
until [ -e /handled ]; do sleep 0.1; done; echo and ends; echo and ends >&2; sleep 777 & printf 'last words'; exit 3`
	web := newMember(t, "web", nil).withWorkload(script).withHandler("note", "user:note", 30, "#!/bin/sh\necho noted >&2")
	web.start().awaitFile("/running")
	web.sendEvent("note")
	web.awaitLog("handler note on user:note: noted\n")
	web.write("/handled", "", 0o644)
	web.expectExit(3)
	for _, line := range []string{"out begins and ends", "err begins and ends", "last words"} {
		expectText(t, web.log(), "\n"+line+"\n")
	}
}
