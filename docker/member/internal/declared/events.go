package declared

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/group"
	"serf-member/internal/logs"
	"serf-member/internal/proc"
	"serf-member/internal/results"
	"serf-member/internal/serfrpc"
)

// The events of one name count together, so that the last of them stays the last.
type eventList []group.Event

func (l eventList) named(name string) eventList {
	return slices.DeleteFunc(append(eventList{}, l...), func(event group.Event) bool { return event.Name != name })
}

func (l eventList) firstName() string {
	if len(l) == 0 {
		return ""
	}
	return l[0].Name
}

// missing returns the wanted events of the names that this list lacks, or has with other payloads, handlers or scripts.
func (l eventList) missing(wanted eventList) eventList {
	return slices.DeleteFunc(slices.Clone(wanted), func(event group.Event) bool {
		return reflect.DeepEqual(l.named(event.Name), wanted.named(event.Name))
	})
}

// within leaves out the events that are no longer declared.
func (l eventList) within(declared eventList) eventList {
	return slices.DeleteFunc(slices.Clone(l), func(event group.Event) bool { return len(declared.named(event.Name)) == 0 })
}

// without leaves out the events with the names of the others.
func (l eventList) without(others eventList) eventList {
	return slices.DeleteFunc(slices.Clone(l), func(event group.Event) bool { return len(others.named(event.Name)) > 0 })
}

// last returns an empty event if none has the name.
func (l eventList) last(name string) (last group.Event) {
	for _, event := range l.named(name) {
		last = event
	}
	return last
}

// hasScriptsOf says whether handlerFolder is the same for these events as for their declared namesakes.
func (l eventList) hasScriptsOf(declared eventList) bool {
	return !slices.ContainsFunc(l.within(declared), func(event group.Event) bool {
		return event.Scripts != declared.last(event.Name).Scripts
	})
}

// undone returns the events of the names for which a handler has since been sent another payload.
func (l eventList) undone() eventList {
	return slices.DeleteFunc(slices.Clone(l), func(event group.Event) bool {
		_, isUndone := results.SentInstead(l.last(event.Name))
		return !isUndone
	})
}

// payloads returns, by name, the beginning of the last payload that the handlers have had.
func (l eventList) payloads() map[string]string {
	byName := map[string]string{}
	for _, event := range l {
		byName[event.Name] = results.Beginning(event.Payload)
		if sent, isUndone := results.SentInstead(event); isUndone {
			byName[event.Name] = sent
		}
	}
	return byName
}

func (l eventList) digested() eventList { return results.Digested(l) }

// matches takes a list with digests.
func (l eventList) matches(wanted eventList) bool {
	return len(l) == len(wanted) && len(l.digested().missing(wanted)) == 0
}

// A restart keeps the member's events, because a rollout may have stopped before it. A new container gets the declared ones.
type keptEvents struct {
	Container int64
	Events    eventList
}

const keptName = ".kept-events"

func keptPath() string { return container.RecordPath(keptName) }

func keep(events eventList) {
	logs.WarnOf(disk.WriteJSON(keptPath(), keptEvents{container.Stamp(), events}, 0o644), "a restart will run the declared events")
}

func keptOr(declared eventList) eventList {
	var kept keptEvents
	if disk.ReadJSON(keptPath(), &kept) != nil || kept.Container == 0 || kept.Container != container.Stamp() {
		return declared
	}
	return kept.Events.within(declared)
}

// HasTaskSucceeded is for the health check of a Swarm task, whose data folder is its own.
func HasTaskSucceeded() bool {
	return disk.Exists(filepath.Join(container.TaskFolder, "data", keptName))
}

// The wrapper enforces the handler's own timeout, but may first wait for a handler that Serf runs.
const wrapperTimeout = 15 * time.Minute

// runHandlers gives them what Serf would; see invokeEventScript in its cmd/serf/command/agent/invoke.go.
func runHandlers(event group.Event, editionFolder string) error {
	stats, err := serfrpc.Local().Stats()
	if err != nil {
		return fmt.Errorf("handlers cannot run, since the agent does not answer: %w", err)
	}
	variables := append(os.Environ(), "SERF_EVENT=user", "SERF_USER_EVENT="+event.Name, fmt.Sprint("SERF_USER_LTIME=", stats.EventClock),
		"SERF_SELF_NAME="+stats.Name, "SERF_SELF_ROLE="+stats.Tags[group.RoleTag])
	for key, value := range stats.Tags {
		variables = append(variables, "SERF_TAG_"+regexp.MustCompile(`[^A-Z0-9_]`).ReplaceAllString(strings.ToUpper(key), "_")+"="+value)
	}
	for _, name := range slices.Sorted(maps.Keys(event.Handlers)) {
		command := exec.Command(container.OwnPath, "handle-declared", name, strconv.Itoa(event.Handlers[name]), editionFolder)
		command.Env = variables
		if err := runWithPayload(command, event.Payload); err != nil {
			return fmt.Errorf("handler %s has failed: %w", name, err)
		}
	}
	return nil
}

func runWithPayload(command *exec.Cmd, payload string) error {
	input, writer, err := os.Pipe()
	if err != nil {
		return err
	}
	defer input.Close()
	if payload != "" && !strings.HasSuffix(payload, "\n") {
		payload += "\n"
	}
	go func() {
		// The handler need not read its input.
		writer.WriteString(payload)
		writer.Close()
	}()
	command.Stdin = input
	return proc.RunPrepared(command, wrapperTimeout)
}
