package main

// text/template cannot be interrupted, so each template is rendered by a process of its own. That also keeps its memory out
// of the container's first process.

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"
)

const (
	// CPU time, so that a busy host fails no template.
	maxRenderTime   = time.Second
	maxRenderMemory = 32 << 20
)

// renderWithLimits returns a result with an error if the template exceeds a limit.
func renderWithLimits(request renderRequest) (result renderResult) {
	input, toInput, inputErr := os.Pipe()
	fromOutput, output, outputErr := os.Pipe()
	defer fromOutput.Close()
	decoded := make(chan error, 1)
	go func() {
		json.NewEncoder(toInput).Encode(request)
		toInput.Close()
		decoded <- json.NewDecoder(fromOutput).Decode(&result)
	}()
	err := errors.Join(inputErr, outputErr)
	if err == nil {
		command := exec.Command(ownPath, "render")
		command.Stdin, command.Stdout = input, output
		err = runPrepared(command, commandTimeout)
	}
	input.Close()
	output.Close()
	if err := cmp.Or(err, <-decoded); err != nil {
		return renderResult{Error: "it cannot be rendered: " + err.Error()}
	}
	return result
}

// runRender is the other side of renderWithLimits.
func runRender([]string) int {
	// If the container runs out of memory first, the kernel is to kill this process and not the workload.
	os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0)
	var request renderRequest
	if err := json.NewDecoder(os.Stdin).Decode(&request); err != nil {
		return failure(err)
	}
	results := make(chan renderResult)
	go func() { results <- render(request) }()
	go func() { results <- renderResult{Error: "it was stopped after using " + awaitLimit()} }()
	if err := json.NewEncoder(os.Stdout).Encode(<-results); err != nil {
		return failure(err)
	}
	return 0
}

// awaitLimit returns the first limit that this process exceeds.
func awaitLimit() string {
	for {
		time.Sleep(5 * time.Millisecond)
		var usage syscall.Rusage
		var memory runtime.MemStats
		syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
		runtime.ReadMemStats(&memory)
		if time.Duration(usage.Utime.Nano()) > maxRenderTime {
			return fmt.Sprintf("%.0f s of CPU time", maxRenderTime.Seconds())
		}
		if memory.HeapInuse+memory.StackInuse > maxRenderMemory {
			return fmt.Sprintf("%d MiB of memory", maxRenderMemory>>20)
		}
	}
}
