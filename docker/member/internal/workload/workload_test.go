package workload

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"serf-member/internal/expect"
)

func TestAProgramThatCatchesEverySignalGetsTimeToStart(t *testing.T) {
	for _, test := range []struct {
		age                  time.Duration
		isPortOpen, mayStart bool
	}{{4 * time.Second, true, true}, {6 * time.Second, true, false}, {29 * time.Second, false, true}, {31 * time.Second, false, false}} {
		expect.Equal(t, fmt.Sprint(test), mayBeStarting(test.age, func() bool { return test.isPortOpen }), test.mayStart)
	}
}

func TestAnEntrypointReplacesThatOfTheImageAndItsArguments(t *testing.T) {
	image := ImageProgram{Entrypoint: []string{"image"}, Cmd: []string{"default"}}
	for want, test := range map[string]struct{ entrypoint, command []string }{
		"own":         {[]string{"own"}, nil},
		"own command": {[]string{"own"}, []string{"command"}},
		"command":     {[]string{""}, []string{"command"}},
	} {
		program := Workload{image: image, Settings: Settings{Entrypoint: test.entrypoint}}
		expect.Equal(t, "the command line", strings.Join(program.commandLine(test.command), " "), want)
	}
}
