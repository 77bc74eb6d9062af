// Package workload runs the user's program, and checks whether it is ready.
package workload

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/exit"
	"serf-member/internal/group"
	"serf-member/internal/logs"
	"serf-member/internal/proc"
	"serf-member/internal/serfrpc"
	"serf-member/internal/wait"
)

const (
	// What the user's image would have run; written when Serf is added to the image.
	ImageProgramPath = "/etc/serf/workload.json"

	// A workload without a port has started when it has run this long.
	startTime = time.Second
)

// An ImageProgram is a part of an image's configuration, with the field names of Docker's API.
type ImageProgram struct {
	Entrypoint  []string
	Cmd         []string
	StopSignal  string
	Shell       []string
	Volumes     map[string]struct{}
	Healthcheck struct {
		Test    []string
		Timeout time.Duration
	}
}

type Settings struct {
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
	// Replaces StopTimeout if the image has a VOLUME that is not among the Scratch folders, unless it is zero.
	StopTimeoutWithData int
	Scratch             []string
	// Replaces the image's, unless it is empty.
	StopSignal string
	After      Dependencies
}

// The values of the settings that a deployment may leave out.
var DefaultSettings = Settings{MinUptime: 5, StopTimeout: 10}

func readSettings() (Settings, error) {
	settings := DefaultSettings
	err := json.Unmarshal([]byte(os.Getenv(container.SettingsVariable)), &settings)
	return settings, err
}

// A Workload is the user's program, which runs beside the agent.
type Workload struct {
	// Nil until it is started.
	*proc.Process
	image ImageProgram
	Settings
	// Closed when it is ready for the first time.
	WasReady chan struct{}
	// The tag follows the first. A deployment waits for both; see RestartUptime.
	sinceStart, sinceChange readiness
	// What it is not ready without, beside its checks.
	awaited     Reason
	checksMutex sync.Mutex
	// Get a value when the checks are to run at once, and when the tag is to be updated.
	checkRequests, tagRequests chan struct{}
	tagKeeper                  sync.Once
	// The signals that wait for it to handle them.
	keptSignals sync.Map
	// When a signal first found a process that HandlesAll, by process ID.
	firstSeen sync.Map
}

// Load also completes the environment of this process, which the workload and the handlers inherit.
func Load() (*Workload, error) {
	settings, err := readSettings()
	loaded := &Workload{Settings: settings, WasReady: make(chan struct{}), sinceStart: settings.newReadiness()}
	loaded.checkRequests, loaded.tagRequests = make(chan struct{}, 1), make(chan struct{}, 1)
	if err := errors.Join(err, disk.ReadJSON(ImageProgramPath, &loaded.image)); err != nil {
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
	if hostname, _ := os.Hostname(); os.Getenv("SERF_INDEX") == "" {
		os.Setenv("SERF_INDEX", strconv.Itoa(group.IndexOf(hostname)))
	}
	serfrpc.UseToken()
	os.Setenv("SERF_RPC_ADDR", container.RPCAddress())
	if path := os.Getenv("PATH"); !slices.Contains(filepath.SplitList(path), container.LinkFolder) {
		os.Setenv("PATH", path+":"+container.LinkFolder)
	}
	return loaded, nil
}

// commandLine returns what Docker would run; see commandLine in lib/cluster/containers/userContainer.ts.
func (w *Workload) commandLine(command []string) []string {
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

func (w *Workload) Start(command []string, log *logs.Shared) (err error) {
	arguments := w.commandLine(command)
	if len(arguments) == 0 {
		return errors.New("its image has neither ENTRYPOINT nor CMD; set command")
	}
	program := exec.Command(arguments[0], arguments[1:]...)
	program.Stdin, program.Stdout, program.Stderr = os.Stdin, log.WorkloadOut, log.WorkloadErr
	// A program that signals its whole process group must not reach the agent.
	program.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	proc.SkipIDs()
	w.Process, err = proc.Start(program)
	return err
}

// AwaitStart returns when the workload has started, or false if it has exited before. With joinFirst that does not
// depend on the port, which the workload may open only after a handler has told it about its peers.
func (w *Workload) AwaitStart() bool {
	waitsForPort := w.Port != 0 && !w.JoinFirst
	if !waitsForPort && wait.ClosesWithin(w.Exited, startTime) {
		return false
	}
	for waitsForPort && !w.checkPort().isNone() {
		if wait.ClosesWithin(w.Exited, 200*time.Millisecond) {
			return false
		}
	}
	logs.ErrorOf(os.WriteFile(container.StartedPath(), nil, 0o644), "the workload's start is not recorded")
	return true
}

// RunWithEnvironment runs a command with the workload's environment, which `docker exec` alone does not give it.
func RunWithEnvironment(arguments []string) int {
	if len(arguments) == 0 {
		return exit.Usage("exec COMMAND [ARGUMENT...]")
	}
	if container.HasWorkload() {
		if _, err := Load(); err != nil {
			return exit.Of(err)
		}
	}
	path, err := exec.LookPath(arguments[0])
	if err == nil && os.Getenv(leavingVariable) != "" {
		var code int
		if code, err = runLeaveCommand(path, arguments); err == nil {
			return code
		}
	} else if err == nil {
		err = syscall.Exec(path, arguments, os.Environ())
	}
	exit.Of(err)
	return exit.NotRun
}
