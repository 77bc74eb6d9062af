package logs

import (
	"bytes"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"serf-member/internal/expect"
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
		CopyLines(interruptedReader{strings.NewReader(written + "last words"), random, interrupt}, stream.writeWorkload)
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
	expect.Equal(t, "the held bytes", len(stream.held), maxHeldSize)
	stream.endLine()
	expect.Text(t, log.String()[maxHeldSize:], "16 bytes of this log were dropped")
	log.Reset()
	stream.Write([]byte("later\n"))
	expect.Equal(t, "the next line", log.String(), "later\n")
}
