package templates

import (
	"slices"
	"strings"
	"syscall"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/logs"
	"serf-member/internal/proc"
	"serf-member/internal/wait"
)

const minReloadInterval = time.Second

// A program that reads its signals from a descriptor blocks them for good, and loses none.
const pollsUntilSignalCounts = int(time.Minute / memberPollInterval)

// A doubtfulSignal was sent when the workload was not listening for it. HAProxy, for one, drops a signal that comes while it
// starts or reloads, and would keep the previous file until the next change.
type doubtfulSignal struct {
	signal syscall.Signal
	polls  int
}

// A program that takes longer to start gets a signal once it has a handler for it; see workload/forward.go.
func mayReload(files []*renderedFile) bool {
	isRecent := func(file *renderedFile) bool { return time.Since(file.reloadedAt) < minReloadInterval }
	return container.HasWorkloadStarted() && !slices.ContainsFunc(files, isRecent)
}

// reload runs each reload that is due once, also if several files have it.
func (t *templates) reload(files []*renderedFile) {
	isDue := mayReload(files)
	results := map[string]error{}
	for _, file := range files {
		if file.unloaded == nil {
			continue
		}
		reload := file.unloaded.template.Reload
		if len(reload) == 0 || !t.mayStart {
			file.finishReload(nil)
			continue
		}
		key := strings.Join(reload, "\x00")
		if _, hasRun := results[key]; !hasRun {
			if !isDue || t.isStopping() {
				continue
			}
			if results[key] = nil; isSignal(reload) {
				t.sendSignal(file, proc.ParseSignal(reload[0]))
			} else {
				results[key] = proc.Run(reload, proc.CommandTimeout)
			}
			file.reloadedAt = time.Now()
		}
		if results[key] == nil {
			logs.Printf("INFO", "the workload was reloaded for %s", file.wanted.Target)
		}
		file.finishReload(results[key])
	}
}

// isStopping asks anew, since the member may have begun to stop while a check ran. Its agent then leaves first.
func (t *templates) isStopping() bool {
	_, err := t.liveMembers()
	return err != nil
}

func (t *templates) sendSignal(file *renderedFile, signal syscall.Signal) {
	if file.doubtful = nil; !t.program.ListensFor(signal) {
		file.doubtful = &doubtfulSignal{signal: signal}
	}
	t.signals <- signal
}

// repeatSignals sends each doubtfulSignal again as soon as the workload listens. A reload too many does no harm.
func (t *templates) repeatSignals(files []*renderedFile) {
	for _, file := range files {
		doubtful := file.doubtful
		if doubtful == nil || !wait.IsClosed(t.program.WasReady) || !mayReload(files) {
			continue
		}
		if t.program.ListensFor(doubtful.signal) && !t.isStopping() {
			t.sendSignal(file, doubtful.signal)
			file.reloadedAt = time.Now()
		} else if doubtful.polls++; doubtful.polls == pollsUntilSignalCounts {
			file.doubtful = nil
		}
	}
}

func isSignal(reload []string) bool { return len(reload) == 1 && strings.HasPrefix(reload[0], "SIG") }
