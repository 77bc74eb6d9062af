package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"
)

const (
	// What the user's image would have run; written when Serf is added to the image.
	imageProgramPath = "/etc/serf/workload.json"
	// The container's variable with the workload's settings; see lib/cluster/containers/workload.ts.
	settingsVariable = "SERF_WORKLOAD"

	// A workload without a port has started when it has run this long, and is ready after minUptime.
	startTime = time.Second
	minUptime = 5 * time.Second
	// How long a workload may take to exit after its stop signal, which is Docker's default.
	stopTimeout = 10 * time.Second
)

// An imageProgram is a part of an image's configuration, with the field names of Docker's API.
type imageProgram struct {
	Entrypoint []string
	Cmd        []string
	StopSignal string
}

type workloadSettings struct {
	// Zero if the workload has no port.
	Port int
	// The files with the values of environment variables, by variable.
	SecretFiles map[string]string
}

// A workload is the user's program, which runs beside the agent.
type workload struct {
	*process
	imageProgram
	workloadSettings
}

func hasWorkload() bool { return os.Getenv(settingsVariable) != "" }

// loadWorkload also completes the environment of this process, which the workload and the handlers inherit.
func loadWorkload() (*workload, error) {
	loaded := &workload{}
	content, err := os.ReadFile(imageProgramPath)
	if err == nil {
		err = errors.Join(
			json.Unmarshal(content, &loaded.imageProgram),
			json.Unmarshal([]byte(os.Getenv(settingsVariable)), &loaded.workloadSettings),
		)
	}
	if err != nil {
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

// start runs the image's entry point. As in Docker, a command replaces only the image's default arguments.
func (w *workload) start(command []string) (err error) {
	if len(command) == 0 {
		command = w.Cmd
	}
	arguments := command
	// Docker takes ENTRYPOINT [""] for none.
	if !slices.Equal(w.Entrypoint, []string{""}) {
		arguments = slices.Concat(w.Entrypoint, command)
	}
	if len(arguments) == 0 {
		return errors.New("its image has neither ENTRYPOINT nor CMD; set command")
	}
	program := exec.Command(arguments[0], arguments[1:]...)
	program.Stdin, program.Stdout, program.Stderr = os.Stdin, os.Stdout, os.Stderr
	// A program that signals its whole process group must not reach the agent.
	program.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	w.process, err = startProcess(program)
	return err
}

// startedPath returns a file that exists once the workload has started.
func startedPath() string { return filepath.Join(runFolder(), "started") }

func hasWorkloadStarted() bool {
	_, err := os.Stat(startedPath())
	return err == nil
}

// awaitStart returns when the workload has started, or false if it has exited before.
func (w *workload) awaitStart() bool {
	if w.Port == 0 && closesWithin(w.exited, startTime) {
		return false
	}
	for w.Port != 0 && w.checkPort() != nil {
		if closesWithin(w.exited, 200*time.Millisecond) {
			return false
		}
	}
	if err := os.WriteFile(startedPath(), nil, 0o644); err != nil {
		logf("ERR", "%v", err)
	}
	return true
}

// checkPort connects to the address at which other members reach the workload, which is not the loopback address.
func (s workloadSettings) checkPort() error {
	address, err := ownAddress(func(address net.IP) bool { return !address.IsLoopback() })
	if err != nil {
		return err
	}
	connection, err := net.DialTimeout("tcp", net.JoinHostPort(address, strconv.Itoa(s.Port)), 2*time.Second)
	if err != nil {
		return fmt.Errorf("its workload does not accept connections at %s:%d", address, s.Port)
	}
	return connection.Close()
}

// terminate sends the image's stop signal, kills a workload that does not exit in time, and returns the exit code.
func (w *workload) terminate() int {
	w.signal(parseSignal(w.StopSignal))
	closesWithin(w.exited, stopTimeout)
	return w.stop(syscall.SIGKILL)
}

// reportReadiness prints why the workload is not ready, or nothing if it is.
func reportReadiness([]string) int {
	var settings workloadSettings
	if err := json.Unmarshal([]byte(os.Getenv(settingsVariable)), &settings); err != nil {
		return failure(err)
	}
	started, err := os.Stat(startedPath())
	if settings.Port != 0 {
		if err := settings.checkPort(); err != nil {
			fmt.Println(err)
		}
	} else if err != nil || time.Since(started.ModTime()) < minUptime-startTime {
		fmt.Printf("its workload has not run for %.0f s yet\n", minUptime.Seconds())
	}
	return 0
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
