package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	// What the user's image would have run; written when Serf is added to the image.
	imageProgramPath = "/etc/serf/workload.json"
	// The container's variable with the workload's settings; see lib/cluster/containers/workload.ts.
	settingsVariable = "SERF_WORKLOAD"

	// A workload without a port has started when it has run this long.
	startTime = time.Second
)

// An imageProgram is a part of an image's configuration, with the field names of Docker's API.
type imageProgram struct {
	Entrypoint  []string
	Cmd         []string
	StopSignal  string
	Shell       []string
	Healthcheck struct {
		Test    []string
		Timeout time.Duration
	}
}

type workloadSettings struct {
	// Zero if the workload has no port.
	Port int
	// The files with the values of environment variables, by variable.
	SecretFiles map[string]string
	// Replaces the image's entry point and default arguments, unless it is empty.
	Entrypoint []string
	JoinFirst  bool
	// A path at Port, or empty.
	Check        string
	CheckCommand []string
	// In seconds.
	MinUptime, StopTimeout int
	After                  dependencies
}

// The values of the settings that a deployment may leave out.
var defaultSettings = workloadSettings{MinUptime: 5, StopTimeout: 10}

func readSettings() (workloadSettings, error) {
	settings := defaultSettings
	err := json.Unmarshal([]byte(os.Getenv(settingsVariable)), &settings)
	return settings, err
}

// A workload is the user's program, which runs beside the agent.
type workload struct {
	// Nil until it is started.
	*process
	image imageProgram
	workloadSettings
	// Closed when it is ready for the first time.
	wasReady chan struct{}
	// The signals that wait for it to handle them.
	keptSignals sync.Map
	// When a signal first found a process that handlesAll, by process ID.
	firstSeen sync.Map
}

func hasWorkload() bool { return os.Getenv(settingsVariable) != "" }

// loadWorkload also completes the environment of this process, which the workload and the handlers inherit.
func loadWorkload() (*workload, error) {
	settings, settingsErr := readSettings()
	content, imageErr := os.ReadFile(imageProgramPath)
	if err := errors.Join(settingsErr, imageErr); err != nil {
		return nil, err
	}
	loaded := &workload{workloadSettings: settings, wasReady: make(chan struct{})}
	if err := json.Unmarshal(content, &loaded.image); err != nil {
		return nil, err
	}
	for variable, file := range loaded.SecretFiles {
		value, err := os.ReadFile(file)
		if err == nil {
			err = os.Setenv(variable, string(value))
		}
		if err != nil {
			return nil, fmt.Errorf("secretEnvironment.%s: %w", variable, err)
		}
	}
	useToken()
	os.Setenv("SERF_RPC_ADDR", rpcAddress())
	if path := os.Getenv("PATH"); !slices.Contains(filepath.SplitList(path), linkFolder) {
		os.Setenv("PATH", path+":"+linkFolder)
	}
	return loaded, nil
}

// commandLine returns what Docker would run; see commandLine in lib/cluster/containers/userContainer.ts.
func (w *workload) commandLine(command []string) []string {
	entrypoint := w.Entrypoint
	if len(entrypoint) == 0 {
		entrypoint = w.image.Entrypoint
		if len(command) == 0 {
			command = w.image.Cmd
		}
	}
	// Docker takes ENTRYPOINT [""] for none.
	if slices.Equal(entrypoint, []string{""}) {
		return command
	}
	return slices.Concat(entrypoint, command)
}

func (w *workload) start(command []string, log *sharedLog) (err error) {
	arguments := w.commandLine(command)
	if len(arguments) == 0 {
		return errors.New("its image has neither ENTRYPOINT nor CMD; set command")
	}
	program := exec.Command(arguments[0], arguments[1:]...)
	program.Stdin, program.Stdout, program.Stderr = os.Stdin, log.workloadOut, log.workloadErr
	// A program that signals its whole process group must not reach the agent.
	program.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	skipProcessIDs()
	w.process, err = startProcess(program)
	return err
}

// startedPath returns a file that exists once the workload has started.
func startedPath() string { return filepath.Join(runFolder(), "started") }

func hasWorkloadStarted() bool {
	_, err := os.Stat(startedPath())
	return err == nil
}

// awaitStart returns when the workload has started, or false if it has exited before. With joinFirst that does not
// depend on the port, which the workload may open only after a handler has told it about its peers.
func (w *workload) awaitStart() bool {
	waitsForPort := w.Port != 0 && !w.JoinFirst
	if !waitsForPort && closesWithin(w.exited, startTime) {
		return false
	}
	for waitsForPort && w.checkPort() != nil {
		if closesWithin(w.exited, 200*time.Millisecond) {
			return false
		}
	}
	if err := os.WriteFile(startedPath(), nil, 0o644); err != nil {
		logf("ERR", "%v", err)
	}
	return true
}

// runWithEnvironment runs a command with the workload's environment, which `docker exec` alone does not give it.
func runWithEnvironment(arguments []string) int {
	if len(arguments) == 0 {
		return usage("exec COMMAND [ARGUMENT...]")
	}
	if hasWorkload() {
		if _, err := loadWorkload(); err != nil {
			return failure(err)
		}
	}
	path, err := exec.LookPath(arguments[0])
	if err == nil {
		err = syscall.Exec(path, arguments, os.Environ())
	}
	failure(err)
	return 127
}
