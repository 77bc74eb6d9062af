package templates

import (
	"cmp"
	"os"
	"reflect"
	"time"

	"serf-member/internal/disk"
	"serf-member/internal/group"
	"serf-member/internal/logs"
	"serf-member/internal/render"
)

// See TemplateProblem in lib/cluster/templates/report.ts.
type templateProblem struct {
	Target string `json:"target"`
	Kind   string `json:"kind"`
	Reason string `json:"reason"`
}

const (
	kindFailed, kindWaiting, kindNoAgent = "failed", "waiting", "noAgent"
	// The file is up to date all the same.
	kindIncomplete, kindOverwritten = "incomplete", "overwritten"
)

// A renderedFile is the target of a template.
type renderedFile struct {
	wanted *group.Template
	// Whether that template has come while the workload ran.
	isEdited bool
	// The last template whose file the workload has taken. While a newer one fails, the file follows the members with this
	// one: the newer one may be meant for an image that this member does not have. Nil if there is none.
	proven *group.Template
	// Stands in for proven after a restart: the text from which the file was rendered, if it is not the wanted one.
	earlier *group.Template
	// The members and ports that the file is to follow.
	request render.Request
	// The members may all be there a moment before the join ends, so that end is a change of its own.
	hasJoined bool
	// Whether those or the template have changed since the last render.
	isOutdated bool
	// Nil unless a reload is due.
	unloaded *replacement
	// Of the wanted template; nil if it works.
	problem *templateProblem
	leftOut map[string]string
	retryAt time.Time
	pause   time.Duration
	// Nil unless the wanted template has replaced what another program wrote.
	overwritten *templateProblem
	// The end of the last reload.
	reloadedAt time.Time
	// Nil unless the last reload may have been lost.
	doubtful *doubtfulSignal
	// The only field that is used outside the file's own goroutine; see writeReport.
	reported fileReport
}

// A replacement is a file that the workload has not been told of yet.
type replacement struct {
	template *group.Template
	// What the workload has read; nil if there was no file.
	previous       []byte
	previousRecord fileRecord
	// Whether a later update has failed, so that the reload does not bring the file up to date.
	isOutdated bool
}

const maxRetryPause = 10 * time.Second

// want gives the file a new template.
func (f *renderedFile) want(template *group.Template) {
	f.wanted, f.earlier, f.isOutdated, f.problem, f.pause, f.reported = template, nil, true, nil, 0, fileReport{}
	f.overwritten = nil
	adoptEarlierRecord(template.Target)
	// Its commands are the wanted ones, since a less privileged process of the workload may have written the text.
	if text, wasRendered := f.earlierTemplate(); wasRendered && text != template.Text {
		f.earlier = &group.Template{Target: template.Target, Text: text, Check: template.Check, Reload: template.Reload}
	}
}

func (f *renderedFile) isInEffect() bool { return f.proven == f.wanted }

// fallback returns the template that keeps the file up to date while the wanted one fails, or nil.
func (f *renderedFile) fallback() *group.Template {
	if f.isInEffect() {
		return nil
	}
	return cmp.Or(f.proven, f.earlier)
}

// update renders the file if something has changed, or if a failure is to be tried again. A template that lists members implies
// joinFirst. The fallback may list them although the wanted one does not, so it waits for the join.
func (f *renderedFile) update(request render.Request, hasJoined bool) {
	// A deployment does not replace the file with the count in one step.
	request.Count = cmp.Or(request.Count, f.request.Count)
	isMissing := f.problem == nil && !disk.Exists(f.wanted.Target)
	if isMissing || !reflect.DeepEqual(request, f.request) || hasJoined != f.hasJoined {
		f.request, f.hasJoined, f.isOutdated = request, hasJoined, true
	}
	isRetry := f.problem != nil && time.Now().After(f.retryAt)
	hasFailed := f.problem != nil && f.problem.Kind == kindFailed
	if isRetry || f.isOutdated && (!hasFailed || f.fallback() == nil) {
		problem := f.write(f.wanted)
		if problem == nil {
			f.isOutdated = false
			return
		}
		f.fail(*problem)
		if f.unloaded != nil {
			f.unloaded.isOutdated = true
		}
	}
	if f.isOutdated && f.fallback() != nil && hasJoined {
		f.write(f.fallback())
	}
	f.isOutdated = false
}

// write leaves the file alone unless it is missing or the template's output has changed, since the workload may write it too.
func (f *renderedFile) write(template *group.Template) *templateProblem {
	if template.Once && f.unloaded == nil && hasState(template.Target) {
		f.leftOut = nil
		f.accept(template)
		return nil
	}
	request := f.request
	request.Text = template.Text
	result := renderWithLimits(request)
	f.leftOut = result.LeftOut
	switch {
	case result.LacksMembers:
		return &templateProblem{template.Target, kindWaiting, result.Error}
	case result.Error != "":
		return &templateProblem{template.Target, kindFailed, result.Error}
	}
	previous, err := os.ReadFile(template.Target)
	record := readRecord(template.Target)
	sum := checksum([]byte(result.Content))
	isSame := err == nil && (sum == record.Sum || string(previous) == result.Content)
	// A file that another template or the image has provided has not passed this check.
	if !isSame || template != f.proven {
		if err := replaceChecked(template.Target, []byte(result.Content), template.Check, isSame); err != nil {
			return &templateProblem{template.Target, kindFailed, err.Error()}
		}
	}
	if sum != record.Sum {
		writeRecord(template.Target, fileRecord{Text: record.Text, Sum: sum})
	}
	if !isSame && err == nil && record.Sum != "" && record.Sum != checksum(previous) {
		f.reportOverwritten(previous)
	}
	switch {
	case f.unloaded != nil:
		f.unloaded.template, f.unloaded.isOutdated = template, false
	case isSame:
		f.accept(template)
	default:
		f.unloaded = &replacement{template: template, previous: previous, previousRecord: record}
	}
	return nil
}

func (f *renderedFile) reportOverwritten(content []byte) {
	target := f.wanted.Target
	reason := "another program had changed it before " + time.Now().UTC().Format(time.RFC3339)
	if keepOverwritten(target, content) == nil {
		reason += "; that version is in " + recordPath(target, "overwritten")
	}
	reason += ". If the workload keeps its state there, put the file in a volume and set once to true"
	f.overwritten = &templateProblem{target, kindOverwritten, reason}
	logs.Printf("WARN", "the file %s was overwritten, although %s", target, reason)
}

// finishReload keeps the new file, or puts the previous one back if the reload has failed.
func (f *renderedFile) finishReload(err error) {
	unloaded := f.unloaded
	template, previous := unloaded.template, unloaded.previous
	f.unloaded = nil
	if err == nil {
		if !unloaded.isOutdated {
			f.accept(template)
		}
		return
	}
	restore := func() error { return replace(template.Target, previous) }
	if previous == nil {
		restore = func() error { return os.Remove(linkedFile(template.Target)) }
	}
	// The next render would take the file for one that the workload has read.
	if restore() != nil {
		f.unloaded = unloaded
	} else {
		writeRecord(template.Target, unloaded.previousRecord)
	}
	f.fail(templateProblem{template.Target, kindFailed, "its reload has failed: " + err.Error()})
	f.isOutdated = template == f.wanted && f.fallback() != nil
}

func (f *renderedFile) accept(template *group.Template) {
	if template != f.wanted {
		return
	}
	if template != f.proven {
		writeRecord(template.Target, fileRecord{Text: &template.Text, Sum: readRecord(template.Target).Sum})
	}
	if f.problem != nil {
		logs.Printf("INFO", "the file %s is up to date", template.Target)
	}
	f.proven, f.problem, f.pause = template, nil, 0
}

func (f *renderedFile) fail(problem templateProblem) {
	if f.problem == nil || *f.problem != problem {
		logs.Printf("WARN", "the file %s is not up to date: %s", problem.Target, problem.Reason)
	}
	f.problem, f.pause = &problem, min(max(2*f.pause, time.Second), maxRetryPause)
	f.retryAt = time.Now().Add(f.pause)
}

// earlierTemplate returns the text from which the file was rendered, and whether it was rendered at all.
func (f *renderedFile) earlierTemplate() (string, bool) {
	if text := readRecord(f.wanted.Target).Text; text != nil {
		return *text, true
	}
	return "", false
}
