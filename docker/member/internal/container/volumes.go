package container

import (
	"os"
	"path/filepath"
	"strings"
)

// How proc_pid_mountinfo(5) writes a path.
var mountEscapes = strings.NewReplacer(" ", `\040`, "\t", `\011`, "\n", `\012`, `\`, `\134`)

// IsInVolume reports whether an existing file is outside the container's own file system.
func IsInVolume(path string) bool {
	path, _ = filepath.EvalSymlinks(path)
	mounts, _ := os.ReadFile("/proc/self/mountinfo")
	for line := range strings.Lines(string(mounts)) {
		mountPoint := strings.Split(line, " ")[4]
		if mountPoint != "/" && strings.HasPrefix(mountEscapes.Replace(path), mountPoint+"/") {
			return true
		}
	}
	return false
}
