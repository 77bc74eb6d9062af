package templates

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"serf-member/internal/expect"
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
