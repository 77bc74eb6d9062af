package main

// Keeps the files of the workload's templates in step with the agent's member list.
//
// It polls that list. Serf holds member events back for up to 3 s, and behind any slow handler, so no event could say in
// time that the list has changed.

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"
)

const (
	memberPollInterval = 500 * time.Millisecond
	minReloadInterval  = time.Second
)

// See TemplatesConfig in lib/serf/config.ts.
type templatesConfig struct {
	Files    []*fileTemplate
	Revision string
	// In seconds.
	StartTimeout int
}

type templates struct {
	agent *agent
	// Takes signals for the workload.
	signals chan<- os.Signal
	config  templatesConfig
	files   []*renderedFile
	// The live members, in the order in which templates get them.
	members []member
	// Whether the workload has its first files.
	mayStart          bool
	begun, reloadedAt time.Time
	report            templateReport
}

// startTemplates returns when the workload has its files, and keeps them up to date from then on.
func startTemplates(serfAgent *agent, signals chan<- os.Signal) error {
	t := &templates{agent: serfAgent, signals: signals, begun: time.Now()}
	if err := t.configure(); err != nil {
		return err
	}
	for t.update(); ; t.update() {
		index := slices.IndexFunc(t.files, t.holdsUpStart)
		if index < 0 {
			break
		}
		if problem := t.files[index].problem; problem != nil {
			recordReadiness(fmt.Sprintf("its workload waits for the file %s: %s", problem.Target, problem.Reason))
		}
		t.pause()
	}
	t.mayStart = true
	go func() {
		for {
			t.pause()
			t.update()
		}
	}()
	return nil
}

// pause lasts until the next poll. A member without templates does nothing until it gets some.
func (t *templates) pause() {
	var next <-chan time.Time
	if len(t.files) > 0 {
		next = time.After(memberPollInterval)
	}
	select {
	case <-next:
	case <-t.agent.reloaded:
		if err := t.configure(); err != nil {
			logf("ERR", "the templates were not reloaded: %v", err)
		}
	}
}

// configure leaves the files of removed templates as they are, since the workload may still read them.
func (t *templates) configure() error {
	config, err := readGroupConfig(t.agent.file)
	if err != nil {
		return err
	}
	previous := t.files
	t.config, t.files = config.Templates, nil
	for _, template := range t.config.Files {
		file := &renderedFile{}
		if index := slices.IndexFunc(previous, func(f *renderedFile) bool { return f.wanted.Target == template.Target }); index >= 0 {
			file = previous[index]
		}
		if !reflect.DeepEqual(file.wanted, template) {
			file.wanted, file.isOutdated, file.problem, file.pause = template, true, nil, 0
		}
		t.files = append(t.files, file)
	}
	return nil
}

func (t *templates) update() {
	// Before the list is read, which then has the members of the join.
	hasJoined := isClosed(t.agent.joined)
	err := t.readMembers()
	for _, file := range t.files {
		// Until the join the agent knows only itself, which is a poorer list than that of before the restart.
		if err == nil && (hasJoined || !file.isFromWanted()) {
			file.update(renderRequest{Members: t.members, Self: t.agent.argument("node")})
		}
	}
	t.reload()
	t.writeReport(err)
}

func (t *templates) readMembers() error {
	if len(t.files) == 0 {
		return nil
	}
	members, err := listMembers()
	if err != nil {
		return fmt.Errorf("the agent does not answer: %w", err)
	}
	members = slices.DeleteFunc(members, func(m member) bool { return m.Status != "alive" })
	if !slices.ContainsFunc(members, func(m member) bool { return m.Name == t.agent.argument("node") }) {
		return errors.New("the agent is leaving")
	}
	slices.SortFunc(members, func(a, b member) int { return compareNames(a.Name, b.Name) })
	if !reflect.DeepEqual(members, t.members) {
		t.members = members
		for _, file := range t.files {
			file.isOutdated = true
		}
	}
	return nil
}

// compareNames puts web-2 before web-10.
func compareNames(a, b string) int {
	const digits = "0123456789"
	common := 0
	for common < min(len(a), len(b)) && a[common] == b[common] {
		common++
	}
	common = len(strings.TrimRight(a[:common], digits))
	lengthOfNumber := func(name string) int { return len(name) - common - len(strings.TrimLeft(name[common:], digits)) }
	if lengthOfNumber(a) == 0 || lengthOfNumber(b) == 0 {
		return strings.Compare(a, b)
	}
	return cmp.Or(cmp.Compare(lengthOfNumber(a), lengthOfNumber(b)), strings.Compare(a, b))
}

// holdsUpStart lets the workload start with the file of an earlier run, as a running member would keep it. Missing members
// are waited for first.
func (t *templates) holdsUpStart(file *renderedFile) bool {
	if file.proven != nil {
		return false
	}
	_, wasRendered := file.earlierTemplate()
	isWaiting := file.problem != nil && file.problem.Kind == kindWaiting
	return !wasRendered || isWaiting && time.Since(t.begun) < time.Duration(t.config.StartTimeout)*time.Second
}

// reload runs each reload that is due once, also if several files have it.
func (t *templates) reload() {
	// A program that takes longer to start gets a signal once it has a handler for it; see forward.go.
	isDue := hasWorkloadStarted() && time.Since(t.reloadedAt) >= minReloadInterval
	results := map[string]error{}
	for _, file := range t.files {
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
			// The member may have begun to stop while a check ran. Its agent then leaves first.
			if !isDue || t.readMembers() != nil {
				continue
			}
			results[key] = t.runReload(reload)
			t.reloadedAt = time.Now()
		}
		if results[key] == nil {
			logf("INFO", "the workload was reloaded for %s", file.wanted.Target)
		}
		file.finishReload(results[key])
	}
}

func (t *templates) runReload(reload []string) (err error) {
	if isSignal(reload) {
		t.signals <- parseSignal(reload[0])
	} else {
		err = runCommand(reload, commandTimeout)
	}
	return err
}
