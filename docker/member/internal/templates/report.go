package templates

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/exit"
	"serf-member/internal/logs"
	"serf-member/internal/render"
)

// See TemplateReport in lib/cluster/templates/report.ts.
type templateReport struct {
	Revision string            `json:"revision"`
	Problems []templateProblem `json:"problems"`
}

func templateReportPath() string { return container.RunPath("templates.json") }

// A fileReport is one file's part of the templateReport.
type fileReport struct {
	// Whether the wanted template is in effect, or has failed.
	isSettled bool
	problems  []templateProblem
}

// The number of left-out members that a report names.
const maxNamed = 5

func (f *renderedFile) problems() (problems []templateProblem) {
	if f.problem != nil {
		problems = append(problems, *f.problem)
	}
	if f.overwritten != nil {
		problems = append(problems, *f.overwritten)
	}
	var named []string
	for _, name := range slices.Sorted(maps.Keys(f.leftOut)) {
		shown := name
		if !render.IsPlain(name) {
			shown = fmt.Sprintf("%.60q", name)
		}
		named = append(named, fmt.Sprintf("%s (%s)", shown, f.leftOut[name]))
	}
	if len(named) > maxNamed {
		named = append(named[:maxNamed], fmt.Sprintf("and %d more", len(named)-maxNamed))
	}
	if named != nil {
		problems = append(problems, templateProblem{f.wanted.Target, kindIncomplete, strings.Join(named, ", ")})
	}
	return problems
}

// writeReport takes the state of the caller's files, and repeats the last one of the others.
func (t *templates) writeReport(files []*renderedFile, agentError error) {
	t.reportMutex.Lock()
	defer t.reportMutex.Unlock()
	for _, file := range files {
		file.reported = fileReport{file.isInEffect() || file.problem != nil, file.problems()}
		if agentError != nil {
			file.reported.problems = append(file.reported.problems, templateProblem{file.wanted.Target, kindNoAgent, agentError.Error()})
		}
	}
	report := templateReport{Revision: t.config.Revision, Problems: []templateProblem{}}
	for _, file := range t.files {
		if !file.reported.isSettled {
			report.Revision = ""
		}
		report.Problems = append(report.Problems, file.reported.problems...)
	}
	if reflect.DeepEqual(report, t.report) {
		return
	}
	for _, problem := range report.Problems {
		if problem.Kind == kindIncomplete && !slices.Contains(t.report.Problems, problem) {
			logs.Printf("WARN", "the file %s leaves out %s", problem.Target, problem.Reason)
		}
	}
	if disk.WriteJSON(templateReportPath(), report, 0o644) == nil {
		t.report = report
	}
}

// Command prints a templateReport, or runs apply.
func Command(arguments []string) int {
	if len(arguments) == 3 && arguments[0] == "apply" {
		return exit.Of(apply(arguments[1], arguments[2]))
	}
	content, err := os.ReadFile(templateReportPath())
	if errors.Is(err, fs.ErrNotExist) {
		content, err = json.Marshal(templateReport{Problems: []templateProblem{}})
	}
	os.Stdout.Write(content)
	return exit.Of(err)
}
