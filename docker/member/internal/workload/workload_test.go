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

func TestAnImagesVolumeCountsAsDataForTheStopTimeout(t *testing.T) {
	withVolume := ImageProgram{Volumes: map[string]struct{}{"/data/": {}}}
	for name, test := range map[string]struct {
		image    ImageProgram
		settings Settings
		want     int
	}{
		"no volume":        {ImageProgram{}, Settings{StopTimeout: 10, StopTimeoutWithData: 90}, 10},
		"a volume":         {withVolume, Settings{StopTimeout: 10, StopTimeoutWithData: 90}, 90},
		"a scratch folder": {withVolume, Settings{StopTimeout: 10, StopTimeoutWithData: 90, Scratch: []string{"/data"}}, 10},
		"the setting":      {withVolume, Settings{StopTimeout: 0}, 0},
	} {
		program := Workload{image: test.image, Settings: test.settings}
		expect.Equal(t, name, program.stopTimeout(), test.want)
	}
}
