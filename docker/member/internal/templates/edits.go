package templates

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/group"
	"serf-member/internal/logs"
	"serf-member/internal/wait"
)

// A running workload takes edited templates only when a deployment applies them, which it does member by member.

func socketPath() string { return container.RunPath("templates.sock") }

// keptPath returns a file with the templates that a restart is to keep, while the rollout has not applied an edit here.
func keptPath() string { return container.RecordPath("kept-templates") }

type keptTemplates struct {
	Container int64
	Config    group.Templates
}

// readKept finds none in a new container, which starts with the declared ones.
func readKept() (config group.Templates, hasKept bool) {
	var kept keptTemplates
	if disk.ReadJSON(keptPath(), &kept) != nil || kept.Container != container.Stamp() {
		return config, false
	}
	return kept.Config, true
}

type applyResult struct {
	Revision string `json:"revision"`
	IsNew    bool   `json:"isNew"`
}

// apply makes the container's first process take the declared templates, and prints an applyResult. It takes the name of the
// group's configuration, beside which an interrupted deployment may have left templates of another revision.
func apply(file, revision string) error {
	written, err := group.ReadTemplates(file)
	if err != nil {
		return err
	}
	if written.Revision != revision {
		return json.NewEncoder(os.Stdout).Encode(applyResult{})
	}
	if err := disk.Remove(keptPath()); err != nil {
		return err
	}
	connection, err := net.Dial("unix", socketPath())
	// It has not read any yet.
	if errors.Is(err, fs.ErrNotExist) {
		return json.NewEncoder(os.Stdout).Encode(applyResult{})
	}
	if err != nil {
		return err
	}
	result, err := io.ReadAll(connection)
	os.Stdout.Write(result)
	return err
}

// listen returns the connections of apply.
func listen() (<-chan net.Conn, error) {
	// Listening fails if this does.
	os.Remove(socketPath())
	listener, err := net.Listen("unix", socketPath())
	if err != nil {
		return nil, err
	}
	requests := make(chan net.Conn)
	go func() {
		for {
			if connection, err := listener.Accept(); err == nil {
				requests <- connection
			} else {
				time.Sleep(memberPollInterval)
			}
		}
	}()
	return requests, nil
}

// reconfigure takes a connection of apply, or nil.
func (t *templates) reconfigure(request net.Conn) {
	previous := t.config.Revision
	logs.ErrorOf(t.configure(request == nil && t.mayStart), "the templates were not reloaded")
	if request != nil {
		json.NewEncoder(request).Encode(applyResult{t.config.Revision, t.config.Revision != previous})
		request.Close()
	}
}

// readConfig returns the declared configuration, with the member's present templates if it holds edits back.
func (t *templates) readConfig(holdsEditsBack bool) (group.Templates, error) {
	config, err := group.ReadTemplates(t.agent.File)
	if err != nil {
		return config, err
	}
	logs.WarnOf(disk.Remove(keptPath()), "the previous templates may return after a restart")
	if holdsEditsBack && len(config.Files) > 0 && config.Revision != t.config.Revision {
		config.Files, config.Revision = t.config.Files, t.config.Revision
		// A workload that cannot start with these gets the declared ones at its next attempt.
		if wait.IsClosed(t.program.WasReady) {
			logs.WarnOf(disk.WriteJSON(keptPath(), keptTemplates{container.Stamp(), config}, 0o600), "a restart will apply the edited templates")
		}
	}
	return config, nil
}
