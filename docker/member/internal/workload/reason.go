package workload

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/exit"
	"serf-member/internal/logs"
)

// A Reason says why a workload is not ready; see NotReady in lib/cluster/containers/readiness.ts. The zero value means that it is.
type Reason struct {
	Kind Kind `json:"kind"`
	// For people. It may have the output of the user's programs, unless the kind is starting or portClosed.
	Text string `json:"text"`
}

type Kind string

const (
	Starting    Kind = "starting"
	Waiting     Kind = "waiting"
	PortClosed  Kind = "portClosed"
	CheckFailed Kind = "checkFailed"
	EventFailed Kind = "eventFailed"
	Exited      Kind = "exited"
)

// Because takes the rest of a sentence about the workload.
func Because(kind Kind, format string, values ...any) Reason {
	return Reason{kind, "its workload " + fmt.Sprintf(format, values...)}
}

func (r Reason) isNone() bool { return r.Kind == "" }

// readinessPath returns a file that lasts for one run of the container.
func readinessPath() string { return container.RunPath("readiness") }

// RecordReadiness sets what `ready` prints.
func RecordReadiness(reason Reason) {
	logs.ErrorOf(disk.WriteJSON(readinessPath(), reason, 0o644), "the workload's readiness is not recorded")
}

func recordedReadiness() (reason Reason) {
	if disk.ReadJSON(readinessPath(), &reason) != nil {
		return Because(Starting, "has not started yet")
	}
	return reason
}

func (s Settings) whyNotReady() Reason {
	reason := recordedReadiness()
	if reason.isNone() && s.Port != 0 && !s.HasReadyTag() {
		return s.checkPort()
	}
	return reason
}

// IsReady reports whether ReportReadiness would print nothing.
func (s Settings) IsReady() bool { return s.whyNotReady().isNone() }

// ReportReadiness prints why the workload is not ready, with --json as a Reason. It prints nothing if it is ready.
func ReportReadiness(arguments []string) int {
	settings, err := readSettings()
	if err != nil {
		return exit.Of(err)
	}
	switch reason := settings.whyNotReady(); {
	case reason.isNone():
	case slices.Contains(arguments, "--json"):
		json.NewEncoder(os.Stdout).Encode(reason)
	default:
		fmt.Println(reason.Text)
	}
	return 0
}
