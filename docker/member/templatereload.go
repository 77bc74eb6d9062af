package main

import (
	"slices"
	"strings"
	"syscall"
	"time"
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

// A program that takes longer to start gets a signal once it has a handler for it; see forward.go.
func mayReload(files []*renderedFile) bool {
	isRecent := func(file *renderedFile) bool { return time.Since(file.reloadedAt) < minReloadInterval }
	return hasWorkloadStarted() && !slices.ContainsFunc(files, isRecent)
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
				t.sendSignal(file, parseSignal(reload[0]))
			} else {
				results[key] = runCommand(reload, commandTimeout)
			}
			file.reloadedAt = time.Now()
		}
		if results[key] == nil {
			logf("INFO", "the workload was reloaded for %s", file.wanted.Target)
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
	if file.doubtful = nil; !t.program.listensFor(signal) {
		file.doubtful = &doubtfulSignal{signal: signal}
	}
	t.signals <- signal
}

// repeatSignals sends each doubtfulSignal again as soon as the workload listens. A reload too many does no harm.
func (t *templates) repeatSignals(files []*renderedFile) {
	for _, file := range files {
		doubtful := file.doubtful
		if doubtful == nil || !isClosed(t.program.wasReady) || !mayReload(files) {
			continue
		}
		if t.program.listensFor(doubtful.signal) && !t.isStopping() {
			t.sendSignal(file, doubtful.signal)
			file.reloadedAt = time.Now()
		} else if doubtful.polls++; doubtful.polls == pollsUntilSignalCounts {
			file.doubtful = nil
		}
	}
}
