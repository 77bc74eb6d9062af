// Package declared runs the events of the setting events in this member: whenever its container starts, and when a
// deployment gives it changed ones, which it does member by member; see lib/cluster/rollout/events.ts.
package declared

import (
	"sync"
	"time"

	"serf-member/internal/disk"
	"serf-member/internal/edition"
	"serf-member/internal/group"
	"serf-member/internal/logs"
	"serf-member/internal/results"
	"serf-member/internal/wait"
	"serf-member/internal/workload"
)

// The pause before a failed event is run again doubles from the first to the last.
const firstPause, lastPause = time.Second, 16 * time.Second

// A Runner keeps running the events that the member has taken until they have succeeded.
type Runner struct {
	// The names of the group's configuration, and of the member.
	file, member string
	// Nil without a workload.
	program *workload.Workload
	// Closed when the first attempt has ended, and the first successful one.
	Tried, Succeeded chan struct{}
	requests         chan struct{}

	mutex sync.Mutex
	// The events that the member is to run, and those that have succeeded since the container has started.
	taken, done eventList
	// Whether the workload leaves the traffic before the next attempt.
	withdraws bool
	hasBegun  bool
	// The edition with which the events were taken, or a later one that does not change them.
	edition *edition.Kept
	// Of the last attempt; empty once a deployment has asked for another.
	failure string
}

// New returns a runner that has not begun.
func New(file, member string, program *workload.Workload) (*Runner, error) {
	declared, err := group.ReadEvents(file, member)
	r := &Runner{
		file: file, member: member, program: program, taken: keptOr(declared), edition: edition.ReadKept(),
		Tried: make(chan struct{}), Succeeded: make(chan struct{}), requests: make(chan struct{}, 1),
	}
	r.holdWorkloadBack(r.taken)
	return r, err
}

// Answer carries out a deployment's request, and returns the member's state.
//
// wanted is what the settings declare, with digests. The group's file may have other events: an interrupted deployment may
// have left them there, or a partial one may not have written it.
func (r *Runner) Answer(request results.Action, wanted []group.Event) (*results.Declared, error) {
	if request == results.Check {
		return &results.Declared{IsReady: r.program != nil && r.program.IsReady()}, nil
	}
	written, err := group.ReadEvents(r.file, r.member)
	if err != nil {
		return nil, err
	}
	if wanted == nil {
		wanted = results.Digested(written)
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if (request == results.Take || request == results.WithdrawAndTake) && eventList(written).matches(wanted) {
		r.take(written, request == results.WithdrawAndTake)
	}
	r.followEdition()
	due := r.done.missing(r.taken.within(wanted))
	if request != "" && (len(due) > 0 || r.failure != "") {
		r.failure = ""
		wait.Notify(r.requests)
	}
	state := &results.Declared{Due: due.firstName(), Failure: r.failure, HasBegun: r.hasBegun, Payloads: r.done.payloads()}
	if outdated := r.taken.digested().missing(wanted); len(outdated) > 0 {
		state.Outdated = outdated.firstName()
		state.Payload = results.Beginning(r.taken.last(state.Outdated).Payload)
		state.IsEdited = !r.taken.named(state.Outdated).hasScriptsOf(wanted)
	} else if undone := r.done.within(wanted).undone(); len(undone) > 0 {
		state.Outdated = undone.firstName()
		state.Payload, state.WasSent = results.SentInstead(undone.last(state.Outdated))
	}
	return state, nil
}

// followEdition keeps the declared edition, unless it has an edit for which the member's turn has not come.
func (r *Runner) followEdition() {
	written, err := group.ReadEvents(r.file, r.member)
	switch {
	case len(r.taken) == 0:
		r.edition.Replace("")
	case err == nil && r.taken.hasScriptsOf(written):
		r.edition.Replace(edition.Declared())
	}
}

// take makes the events due that have changed, or that a sent event has undone.
func (r *Runner) take(events eventList, withdraws bool) {
	undone := r.done.within(events).undone()
	if len(r.taken.missing(events)) == 0 && len(undone) == 0 {
		return
	}
	r.taken, r.done, r.withdraws = events, r.done.without(undone), withdraws
	logs.WarnOf(disk.Remove(keptPath()), "the previous events may return after a restart")
}

// Run does not return.
func (r *Runner) Run() {
	markTried, markSucceeded := sync.OnceFunc(func() { close(r.Tried) }), sync.OnceFunc(func() { close(r.Succeeded) })
	for pause := firstPause; ; {
		hasSucceeded := r.attempt()
		markTried()
		if hasSucceeded {
			markSucceeded()
			r.keepUntilRequest()
		}
		if hasSucceeded || wait.ClosesWithin(r.requests, pause) {
			pause = firstPause
		} else {
			pause = min(2*pause, lastPause)
		}
	}
}

// attempt runs the events that are due, in order.
func (r *Runner) attempt() bool {
	due, editionFolder, withdraws := r.begin()
	// The member's other scripts are those of the declared edition.
	defer edition.Restore(editionFolder)
	if withdraws && r.program != nil {
		r.program.Withdraw()
	}
	for index, event := range due {
		err := runHandlers(event, editionFolder)
		r.end(due[:index+1], due[index+1:], err)
		if err != nil {
			return false
		}
	}
	r.holdWorkloadBack(nil)
	return true
}

func (r *Runner) begin() (due eventList, editionFolder string, withdraws bool) {
	declared, err := group.ReadEvents(r.file, r.member)
	logs.WarnOf(err, "an event that is no longer declared may run again")
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if err == nil {
		r.taken = r.taken.within(declared)
	}
	r.followEdition()
	due, withdraws = r.done.missing(r.taken), r.withdraws
	r.hasBegun, r.withdraws = true, false
	// From here on, what an earlier payload or a removed event has done may be undone.
	r.done = r.done.within(r.taken).without(due)
	if len(due) == 0 {
		r.failure = ""
	}
	// The reason of a failure stays while the event is repeated.
	if r.failure == "" {
		r.holdWorkloadBack(due)
	}
	return due, r.edition.Folder, withdraws
}

// end records the result of the last event that was run. A name is done with the last of its events.
func (r *Runner) end(run, rest eventList, err error) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	switch name := run[len(run)-1].Name; {
	case err == nil && len(rest.named(name)) == 0:
		r.done, r.failure = append(r.done, run.named(name)...), ""
		logs.Printf("INFO", "the declared event %s has succeeded", name)
	// A deployment that has asked meanwhile waits for the next attempt.
	case err != nil && len(r.requests) == 0:
		r.failure = err.Error()
		if r.program != nil {
			r.program.Await(workload.Because(workload.EventFailed, "waits for the event %s, whose %v", name, err))
			r.program.LeaveTraffic()
		}
	}
}

// holdWorkloadBack keeps the workload from counting as ready while there are such events.
func (r *Runner) holdWorkloadBack(due eventList) {
	var reason workload.Reason
	if len(due) > 0 {
		reason = workload.Because(workload.Waiting, "waits for the handlers of the event %s", due.firstName())
	}
	if r.program != nil {
		r.program.Await(reason)
	}
}

// keepUntilRequest keeps the events for a restart as soon as the member is up with them. One that they keep from
// starting thus gets the declared ones at its next start.
func (r *Runner) keepUntilRequest() {
	for r.program != nil && !r.program.IsUp() {
		if wait.ClosesWithin(r.requests, time.Second/2) {
			return
		}
	}
	r.mutex.Lock()
	if len(r.requests) == 0 {
		keep(r.taken)
	}
	r.mutex.Unlock()
	<-r.requests
}
