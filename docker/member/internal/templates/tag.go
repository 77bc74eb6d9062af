package templates

import (
	"strconv"
	"time"

	"serf-member/internal/group"
	"serf-member/internal/logs"
	"serf-member/internal/serfrpc"
)

// keepFailuresTag compares the tag at intervals, because a reload sets all tags. A member whose templates have never
// failed does not ask its agent.
func (t *templates) keepFailuresTag() {
	hasFailed, lastCause := false, ""
	for range time.Tick(5 * time.Second) {
		value := t.failuresTag()
		if hasFailed = hasFailed || value != ""; !hasFailed {
			continue
		}
		stats, err := serfrpc.Local().Stats()
		if err != nil || stats.Tags[group.FailingTemplatesTag] == value {
			continue
		}
		err = serfrpc.Local().SetTag(group.FailingTemplatesTag, value)
		if err != nil && logs.CauseOf(err) != lastCause {
			logs.Printf("WARN", "the tag %s may be out of date: %v", group.FailingTemplatesTag, err)
		}
		lastCause = logs.CauseOf(err)
	}
}

// failuresTag is empty in a stack without metrics too, where nothing would read it.
func (t *templates) failuresTag() string {
	t.reportMutex.Lock()
	defer t.reportMutex.Unlock()
	failures := 0
	for _, problem := range t.report.Problems {
		if problem.Kind == kindFailed || problem.Kind == kindWaiting {
			failures++
		}
	}
	if failures > 0 {
		if declared, _ := group.ReadDeclared(); len(declared) > 0 {
			return strconv.Itoa(failures)
		}
	}
	return ""
}
