package templates

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"serf-member/internal/expect"
	"serf-member/internal/group"
	"serf-member/internal/render"
)

func TestAFileIsWrittenThroughItsLinks(t *testing.T) {
	t.Chdir(t.TempDir())
	expect.NoError(t, errors.Join(os.MkdirAll("etc/enabled", 0o755), os.WriteFile("etc/real", nil, 0o640)))
	absolute, _ := filepath.Abs("enabled/site")
	for link, to := range map[string]string{
		"enabled": "etc/enabled", "etc/enabled/site": "../real", "chain": absolute, "dangling": "new/file", "loop": "loop",
		"folder": "etc",
	} {
		expect.NoError(t, os.Symlink(to, link))
	}
	for target, written := range map[string]string{
		"enabled/site": "etc/real", "chain": "etc/real", "dangling": "new/file", "loop": "loop", "folder": "folder",
	} {
		expect.NoError(t, replace(target, []byte(target)))
		content, _ := os.ReadFile(written)
		expect.Equal(t, "the content of "+written, string(content), target)
		_, err := os.Readlink(target)
		expect.Equal(t, target+" is a link", err == nil, written != target)
	}
}

func TestMembersAreOrderedByNumber(t *testing.T) {
	want := []string{"web", "web-1", "web-1.s9", "web-1.s10", "web-2", "web-10", "web-19", "web-100", "web-a"}
	for first, a := range want {
		for _, b := range want[first+1:] {
			if compareNames(a, b) >= 0 || compareNames(b, a) <= 0 {
				t.Errorf("%s is not before %s", a, b)
			}
		}
	}
}

func TestThePauseBeforeARetryGrowsUntilTheFileIsAccepted(t *testing.T) {
	file := &renderedFile{wanted: &group.Template{Target: filepath.Join(t.TempDir(), "file")}}
	for range 2 {
		for _, seconds := range []time.Duration{1, 2, 4, 8, 10, 10} {
			file.fail(templateProblem{})
			expect.Equal(t, "the pause", file.pause, seconds*time.Second)
		}
		file.accept(file.wanted)
	}
}

func TestTheReloadOfAnEarlierFileDoesNotHideALaterFailure(t *testing.T) {
	template := &group.Template{Target: filepath.Join(t.TempDir(), "file"), Text: "{{ members | atLeast 2 }}"}
	// The file was written within a second after the last reload, so its own reload is still due.
	file := &renderedFile{wanted: template, proven: template, unloaded: &replacement{template: template}}
	file.update(render.Request{}, true)
	expect.Equal(t, "the problems before the reload", len(file.problems()), 1)
	file.finishReload(nil)
	expect.Equal(t, "the problems after the reload", len(file.problems()), 1)
}

func TestAReportNamesFiveLeftOutMembers(t *testing.T) {
	file := &renderedFile{wanted: &group.Template{}, leftOut: map[string]string{}}
	const five = "a (x), b (x), c (x), d (x), e (x)"
	for _, name := range "abcde" {
		file.leftOut[string(name)] = "x"
	}
	expect.Equal(t, "five members", file.problems()[0].Reason, five)
	file.leftOut["f"], file.leftOut["g"] = "x", "x"
	expect.Equal(t, "seven members", file.problems()[0].Reason, five+", and 2 more")
}
