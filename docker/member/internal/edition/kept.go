package edition

import (
	"os"
	"syscall"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/logs"
)

// Kept is the edition in which a member runs its declared events. A deployment gives all members a new edition at once, but
// the events only one by one. So until its turn, a member runs them in the previous edition, also after a restart.
type Kept struct {
	// Empty if there is none.
	Folder string
	// No deployment removes a locked edition.
	lock *os.File
}

func keptPath() string { return container.RecordPath(".kept-edition") }

// ReadKept returns what the member has kept before its restart, unless a deployment has removed that meanwhile.
func ReadKept() *Kept {
	kept := &Kept{}
	if folder, err := disk.ReadWord(keptPath()); err == nil {
		kept.hold(folder)
	}
	return kept
}

// Replace lets go of the kept edition. An empty folder stands for none.
func (k *Kept) Replace(folder string) {
	previous := k.Folder
	if folder != previous {
		k.hold(folder)
	}
	if k.Folder != previous {
		logs.WarnOf(disk.ReplaceFile(keptPath(), []byte(k.Folder), 0o644), "a restart may run the declared events in an edited handlerFolder")
	}
}

// Restore switches back to the declared edition after handlers have run in the one in this folder.
func Restore(folder string) {
	if folder != "" && folder != Declared() {
		report(Switch())
	}
}

func (k *Kept) hold(folder string) {
	k.lock.Close()
	*k = Kept{}
	if held, err := lock(folder, syscall.LOCK_SH); err == nil {
		*k = Kept{Folder: folder, lock: held}
	}
}
