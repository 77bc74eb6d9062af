package main

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestAFileIsWrittenThroughItsLinks(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, errors.Join(os.MkdirAll("etc/enabled", 0o755), os.WriteFile("etc/real", nil, 0o640)))
	absolute, _ := filepath.Abs("enabled/site")
	for link, to := range map[string]string{
		"enabled": "etc/enabled", "etc/enabled/site": "../real", "chain": absolute, "dangling": "new/file", "loop": "loop",
		"folder": "etc",
	} {
		must(t, os.Symlink(to, link))
	}
	for target, written := range map[string]string{
		"enabled/site": "etc/real", "chain": "etc/real", "dangling": "new/file", "loop": "loop", "folder": "folder",
	} {
		must(t, replaceChecked(target, []byte(target), nil))
		content, _ := os.ReadFile(written)
		expectEqual(t, "the content of "+written, string(content), target)
		_, err := os.Readlink(target)
		expectEqual(t, target+" is a link", err == nil, written != target)
	}
}
