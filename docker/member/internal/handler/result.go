package handler

import (
	"io"
	"os"
	"strconv"
	"strings"

	"serf-member/internal/masking"
	"serf-member/internal/proc"
	"serf-member/internal/results"
)

// beginResult records that a handler runs for a user event or a query. It reads the payload, and so returns the handler's input.
func beginResult(handler string) (result results.Run, payload []byte, input *os.File, err error) {
	lamportTime, err := strconv.Atoi(os.Getenv("SERF_" + strings.ToUpper(os.Getenv("SERF_EVENT")) + "_LTIME"))
	if err != nil {
		return result, nil, os.Stdin, nil
	}
	payload, err = io.ReadAll(os.Stdin)
	if err != nil {
		return result, nil, nil, err
	}
	result = results.Run{
		Event: results.Digest([]byte(eventName())), Payload: results.Digest(payload), LamportTime: lamportTime,
		Handler: handler, State: "running",
	}
	result.Save()
	input, writer, err := os.Pipe()
	go func() {
		// The handler need not read its input.
		writer.Write(payload)
		writer.Close()
	}()
	return result, payload, input, err
}

// noteIfDeclared is for a run that has ended. Its event may have undone a declared one.
func noteIfDeclared(result results.Run, payload []byte) {
	name := os.Getenv("SERF_USER_EVENT")
	if results.IsDeclared(result.Handler, name) {
		result.NoteSent(name, masking.Mask(strings.TrimSuffix(string(payload), "\n"), masking.Secrets(), false))
	}
}

// How many lines of each stream are recorded and logged.
const maxLines = 20

func masked(stream *proc.Capture) string {
	content := stream.Content()
	if len(content) == 0 {
		return ""
	}
	return masking.Mask(string(content), masking.Secrets(), len(content) == maxOutputSize)
}

// lastLines returns the end of a stream, where a traceback has its cause.
func lastLines(stream *proc.Capture) []string {
	text := masking.WithoutColours(masked(stream))
	lines := proc.LinesOf(text[max(0, len(text)-proc.MaxErrorSize):])
	return lines[max(0, len(lines)-maxLines):]
}
