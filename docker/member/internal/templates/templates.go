// Package templates writes the files of a workload's templates, and reloads the workload.
package templates

// Keeps the files of the workload's templates in step with the agent's member list.
//
// It polls that list. Serf holds member events back for up to 3 s, and behind any slow handler, so no event could say in
// time that the list has changed.

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"serf-member/internal/agent"
	"serf-member/internal/group"
	"serf-member/internal/render"
	"serf-member/internal/results"
	"serf-member/internal/serfrpc"
	"serf-member/internal/wait"
	"serf-member/internal/workload"
)

const memberPollInterval = 500 * time.Millisecond

type templates struct {
	agent   *agent.Agent
	program *workload.Workload
	// Takes signals for the workload.
	signals chan<- os.Signal
	config  group.Templates
	files   []*renderedFile
	// Whether the workload has its first files.
	mayStart    bool
	begun       time.Time
	report      templateReport
	reportMutex sync.Mutex
}

// Start returns when the workload has its files, and keeps them up to date from then on.
func Start(serfAgent *agent.Agent, program *workload.Workload, signals chan<- os.Signal) error {
	t := &templates{agent: serfAgent, program: program, signals: signals, begun: time.Now()}
	requests, err := listen()
	if err != nil {
		return err
	}
	var hasKept bool
	t.config, hasKept = readKept()
	if err := t.configure(hasKept); err != nil {
		return err
	}
	go t.keepFailuresTag()
	for len(t.files) > 0 {
		t.update(t.files)
		index := slices.IndexFunc(t.files, t.holdsUpStart)
		if index < 0 {
			break
		}
		if problem := t.files[index].problem; problem != nil {
			workload.RecordReadiness(workload.Because(workload.Waiting, "waits for the file %s: %s", problem.Target, problem.Reason))
		}
		select {
		case <-time.After(memberPollInterval):
		case <-t.agent.Reloaded:
			t.reconfigure(nil)
		case request := <-requests:
			t.reconfigure(request)
		}
	}
	t.mayStart = true
	go t.follow(requests)
	return nil
}

// follow gives each of the batches a goroutine, so that a slow command delays no other batch. A member without templates
// does nothing until it gets some.
func (t *templates) follow(requests <-chan net.Conn) {
	for firstReady := t.program.WasReady; ; {
		stop := make(chan struct{})
		keepUpdated := func(_ int, files []*renderedFile) {
			for t.update(files); !wait.ClosesWithin(stop, memberPollInterval); {
				t.update(files)
			}
		}
		stopped := wait.Start(func() { wait.Each(t.batches(), keepUpdated) })
		var request net.Conn
		for isDue := false; !isDue; {
			select {
			case request = <-requests:
				isDue = true
			case <-t.agent.Reloaded:
				isDue = true
			case <-firstReady:
				firstReady = nil
				// Keeps the templates for another restart.
				t.readConfig(true)
			}
		}
		close(stop)
		<-stopped
		t.reconfigure(request)
	}
}

// batches keeps the files with the same reload together, so that the workload reads them from one list of members.
func (t *templates) batches() (batches [][]*renderedFile) {
	for _, file := range t.files {
		reload := file.wanted.Reload
		index := slices.IndexFunc(batches, func(batch []*renderedFile) bool { return slices.Equal(batch[0].wanted.Reload, reload) })
		if index < 0 || len(reload) == 0 {
			index, batches = len(batches), append(batches, nil)
		}
		batches[index] = append(batches[index], file)
	}
	return batches
}

// configure leaves the files of removed templates as they are, since the workload may still read them.
func (t *templates) configure(holdsEditsBack bool) error {
	config, err := t.readConfig(holdsEditsBack)
	if err != nil {
		return err
	}
	previous := t.files
	t.config, t.files = config, nil
	t.agent.Loaded.Update(func(loaded *results.Loaded) { loaded.Templates = &config.Revision })
	for _, template := range t.config.Files {
		file := &renderedFile{}
		if index := slices.IndexFunc(previous, func(f *renderedFile) bool { return f.wanted.Target == template.Target }); index >= 0 {
			file = previous[index]
		}
		if !reflect.DeepEqual(file.wanted, template) {
			file.want(template)
			file.isEdited = t.mayStart
		}
		t.files = append(t.files, file)
	}
	t.writeReport(nil, nil)
	return nil
}

func (t *templates) update(files []*renderedFile) {
	// Before the list is read, which then has the members of the join.
	hasJoined := wait.IsClosed(t.agent.Joined)
	members, err := t.liveMembers()
	pending := slices.DeleteFunc(slices.Clone(files), (*renderedFile).isInEffect)
	if err == nil {
		hostname, _ := os.Hostname()
		request := render.Request{Members: members, Self: t.agent.Name(), Hostname: hostname, Count: group.Count(), Ports: t.config.WorkloadPorts}
		request.Network = t.agent.Network()
		for _, file := range files {
			file.update(request, hasJoined)
		}
	}
	t.reload(files)
	t.repeatSignals(files)
	// Before the report, after which a deployment asks whether the workload is ready.
	if slices.ContainsFunc(pending, func(f *renderedFile) bool { return f.isEdited && f.isInEffect() }) {
		t.program.RestartUptime()
	}
	t.writeReport(files, err)
}

// liveMembers returns them in the order in which templates get them.
func (t *templates) liveMembers() ([]serfrpc.Member, error) {
	members, err := serfrpc.Local().Members()
	if err != nil {
		return nil, fmt.Errorf("the agent does not answer: %w", err)
	}
	members = slices.DeleteFunc(members, func(m serfrpc.Member) bool { return m.Status != "alive" })
	if !slices.ContainsFunc(members, func(m serfrpc.Member) bool { return m.Name == t.agent.Name() }) {
		return nil, errors.New("the agent is leaving")
	}
	slices.SortFunc(members, func(a, b serfrpc.Member) int { return compareNames(a.Name, b.Name) })
	return members, nil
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
