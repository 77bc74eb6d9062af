package templates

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

	"serf-member/internal/container"
	"serf-member/internal/exit"
	"serf-member/internal/proc"
	"serf-member/internal/render"
)

const (
	// CPU time, so that a busy host fails no template.
	maxRenderTime   = time.Second
	maxRenderMemory = 32 << 20
)

// renderWithLimits returns a result with an error if the template exceeds a limit.
func renderWithLimits(request render.Request) (result render.Result) {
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
		command := exec.Command(container.OwnPath, "render")
		command.Stdin, command.Stdout = input, output
		err = proc.RunPrepared(command, proc.CommandTimeout)
	}
	input.Close()
	output.Close()
	if err := cmp.Or(err, <-decoded); err != nil {
		return render.Result{Error: "it cannot be rendered: " + err.Error()}
	}
	return result
}

// RunRender is the other side of renderWithLimits.
func RunRender([]string) int {
	// If the container runs out of memory first, the kernel is to kill this process and not the workload. A refusal leaves the limits below.
	os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0)
	var request render.Request
	if err := json.NewDecoder(os.Stdin).Decode(&request); err != nil {
		return exit.Of(err)
	}
	results := make(chan render.Result)
	go func() { results <- render.Execute(request) }()
	go func() { results <- render.Result{Error: "it was stopped after using " + awaitLimit()} }()
	return exit.Of(json.NewEncoder(os.Stdout).Encode(<-results))
}

// awaitLimit returns the first limit that this process exceeds.
func awaitLimit() string {
	for {
		time.Sleep(5 * time.Millisecond)
		var usage syscall.Rusage
		var memory runtime.MemStats
		// It fails only for invalid arguments.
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
