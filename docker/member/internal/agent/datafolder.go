package agent

import (
	"os"
	"path/filepath"
	"syscall"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/logs"
)

// prepareDataFolder lets programs of other users, such as a name server, read the file of the handler "hosts".
func prepareDataFolder() {
	folder := container.DataFolder()
	// The agent fails if this does. The other steps fail for a user who does not own the folder, whose owner has taken them.
	os.MkdirAll(folder, 0o711)
	if !container.HasWorkload() {
		os.Chmod(folder, 0o711)
		return
	}
	// This fails for another user than its owner, who has opened it already.
	os.Chmod(folder, container.OpenFolderMode)
	if os.Getuid() != 0 {
		adoptFiles(container.WorkloadFolder)
		adoptFiles(folder)
	}
}

// adoptFiles replaces the files of a previous user with copies that this one can write.
func adoptFiles(folder string) {
	entries, _ := os.ReadDir(folder)
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil || !info.Mode().IsRegular() || int(info.Sys().(*syscall.Stat_t).Uid) == os.Getuid() {
			continue
		}
		path := filepath.Join(folder, entry.Name())
		content, err := os.ReadFile(path)
		if err == nil {
			err = disk.ReplaceFile(path, content, info.Mode().Perm())
		}
		logs.WarnOf(err, "a file still belongs to the workload's previous user")
	}
}
