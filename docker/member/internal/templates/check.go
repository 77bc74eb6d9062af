package templates

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"serf-member/internal/exit"
	"serf-member/internal/group"
	"serf-member/internal/proc"
	"serf-member/internal/render"
	"serf-member/internal/serfrpc"
)

// See TemplateCheckInput in lib/cluster/templates/check.ts.
type templateCheck struct {
	Templates []struct {
		group.Template
		Source string
	}
	JoinFirst, ChecksPrograms, ChecksTargets bool
}

// Check prints a line for each template that cannot work in this image. It runs in a container of its own.
func Check(arguments []string) int {
	var check templateCheck
	if len(arguments) != 1 || json.Unmarshal([]byte(arguments[0]), &check) != nil {
		return exit.Usage("check-templates JSON")
	}
	code := 0
	for _, template := range check.Templates {
		if problem := check.problemOf(template.Template, template.Source); problem != "" {
			fmt.Println(strings.ReplaceAll(problem, "\n", " "))
			code = 1
		}
	}
	return code
}

func (c templateCheck) problemOf(template group.Template, source string) string {
	request := render.Request{Text: template.Text, Self: "trial-1", Hostname: "trial-1", Count: 3, IsTrial: true}
	for index := 1; index <= 3; index++ {
		address := fmt.Sprintf("192.0.2.%d", index)
		tags := map[string]string{group.RoleTag: "trial", group.EndpointTag: address + ":80"}
		request.Members = append(request.Members, serfrpc.Member{Name: fmt.Sprint("trial-", index), Addr: address + ":7946", Status: "alive", Tags: tags})
	}
	result := renderWithLimits(request)
	if result.Error != "" {
		return source + ": " + result.Error
	}
	if result.HasMinimum && !c.JoinFirst {
		return source + " has atLeast, but without joinFirst the member sees no others before its workload starts; set joinFirst to true"
	}
	for _, command := range [][]string{template.Check, template.Reload} {
		if c.ChecksPrograms && len(command) > 0 && !isSignal(command) && !proc.IsInstalled(command[0]) {
			return fmt.Sprintf("%s needs the program %s, which the image does not have", template.Target, command[0])
		}
	}
	if !c.ChecksTargets {
		return ""
	}
	return targetProblem(template.Target)
}

// targetProblem finds out by writing the file, which is lost with this container.
func targetProblem(target string) string {
	var cause syscall.Errno
	err := replace(target, []byte("trial"))
	errors.As(err, &cause)
	other := "choose another path, such as " + filepath.Join("/var/lib/serf", filepath.Base(target))
	switch {
	case err == nil:
		return ""
	case cause == syscall.EBUSY:
		return fmt.Sprintf("%s is a file that Docker manages; %s", target, other)
	case cause == syscall.EEXIST:
		return fmt.Sprintf("%s is a folder; add the file's name", target)
	case errors.Is(cause, os.ErrPermission):
		return fmt.Sprintf("%s is in a folder that the user %d may not write; give that user the folder in the image, or %s",
			target, os.Getuid(), other)
	}
	return fmt.Sprintf("%s cannot be written: %v; %s", target, err, other)
}
