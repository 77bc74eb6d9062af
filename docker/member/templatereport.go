package main

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
)

// See TemplateReport in lib/cluster/templates/report.ts.
type templateReport struct {
	Revision string            `json:"revision"`
	Problems []templateProblem `json:"problems"`
}

func templateReportPath() string { return filepath.Join(runFolder(), "templates.json") }

func (t *templates) writeReport(agentError error) {
	report := templateReport{Revision: t.config.Revision, Problems: []templateProblem{}}
	for _, file := range t.files {
		if file.proven != file.wanted && file.problem == nil {
			report.Revision = ""
		}
		if agentError != nil {
			report.Problems = append(report.Problems, templateProblem{file.wanted.Target, kindFailed, agentError.Error()})
		}
		report.Problems = append(report.Problems, file.problems()...)
	}
	if reflect.DeepEqual(report, t.report) {
		return
	}
	for _, problem := range report.Problems {
		if problem.Kind == kindIncomplete && !slices.Contains(t.report.Problems, problem) {
			logf("WARN", "the file %s leaves out %s", problem.Target, problem.Reason)
		}
	}
	content, _ := json.Marshal(report)
	if replaceFile(templateReportPath(), content, 0o644) == nil {
		t.report = report
	}
}

// reportTemplates prints a templateReport.
func reportTemplates([]string) int {
	content, err := os.ReadFile(templateReportPath())
	if errors.Is(err, fs.ErrNotExist) {
		content, err = json.Marshal(templateReport{Problems: []templateProblem{}})
	}
	if err != nil {
		return failure(err)
	}
	os.Stdout.Write(content)
	return 0
}
