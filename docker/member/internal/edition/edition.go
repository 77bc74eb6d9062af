// Package edition gives a running member the scripts of the setting handlerFolder.
//
// An edition is one state of that folder. A deployment writes each into a folder of its own in the configuration volume,
// and then names it in a file beside each group's configuration; see lib/cluster/editions/volume.ts. The member's
// handler folder has links into one edition, and switches to another only while no handler runs.
package edition

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/exit"
	"serf-member/internal/group"
	"serf-member/internal/logs"
)

// The link to the member's edition. The links to its files lead through this one, so one rename switches them all.
const currentPath = container.HandlerFolder + "/.serf-edition"

// pointerPath returns the file that names the edition which the member should have.
func pointerPath() string { return container.RunPath("edition") }

// Declared returns that edition's folder. It is empty without a handlerFolder, and while a deployment rewrites the file.
func Declared() string {
	content, _ := os.ReadFile(pointerPath())
	if name, isComplete := strings.CutSuffix(string(content), "\n"); isComplete {
		return filepath.Join(container.ConfigFolder, name)
	}
	return ""
}

// DeclaredName returns the name of that folder within the configuration volume; empty if there is none.
func DeclaredName() string {
	name := strings.TrimPrefix(Declared(), container.ConfigFolder+"/")
	// See pointerTo in lib/cluster/editions/volume.ts.
	if name == "none" {
		return ""
	}
	return name
}

// Follow switches to the group's edition now and after each reload, for those who run a script without `handle`. It takes
// the name of the group's configuration.
func Follow(file string) {
	reloads := make(chan os.Signal, 1)
	signal.Notify(reloads, container.ReloadSignal)
	// The link fails if this does.
	os.MkdirAll(container.RunFolder(), 0o700)
	report(replaceWithLink(pointerPath(), group.BesideConfig(file, ".edition")))
	report(Switch())
	go func() {
		for range reloads {
			report(Switch())
		}
	}()
}

// Switch waits for a running handler, and then switches to the declared edition.
func Switch() error {
	folder, err := lock(container.HandlerFolder, syscall.LOCK_EX)
	if err != nil {
		return err
	}
	defer folder.Close()
	return link(Declared())
}

// Hold switches to the edition in the folder next, for a handler that is about to start. Until release, the member keeps that
// edition, and no deployment removes it.
func Hold(handler, next string) (release func()) {
	// Serf keeps starting a removed or renamed script until it has reloaded.
	isRemoved := disk.Exists(filepath.Join(currentPath, handler)) && !disk.Exists(filepath.Join(next, handler))
	// Without waiting, since this may be the child of a running handler.
	if folder, err := lock(container.HandlerFolder, syscall.LOCK_EX|syscall.LOCK_NB); err == nil {
		if next != "" && !isRemoved {
			report(link(next))
		}
		folder.Close()
	}
	folder, err := lock(container.HandlerFolder, syscall.LOCK_SH)
	report(err)
	// There is none without a handlerFolder.
	current, _ := lock(currentPath, syscall.LOCK_SH)
	return func() {
		current.Close()
		folder.Close()
	}
}

// Remove deletes the named editions, except those in which a handler of any member still runs.
func Remove(names []string) int {
	for _, name := range names {
		path := filepath.Join(container.ConfigFolder, name)
		folder, err := lock(path, syscall.LOCK_EX|syscall.LOCK_NB)
		if err == nil {
			err = errors.Join(os.RemoveAll(path), folder.Close())
		}
		if err != nil && !errors.Is(err, syscall.EWOULDBLOCK) {
			return exit.Of(err)
		}
	}
	return 0
}

// Before returns a command that first switches to the declared edition, for a container without an agent.
func Before(command func([]string) int) func([]string) int {
	return func(arguments []string) int {
		if Declared() != "" {
			if err := Switch(); err != nil {
				return exit.Of(fmt.Errorf("cannot add the scripts of handlerFolder: %w", err))
			}
		}
		return command(arguments)
	}
}

func lock(folder string, how int) (*os.File, error) { return disk.Lock(folder, os.O_RDONLY, how) }

func report(err error) { logs.ErrorOf(err, container.HandlerFolder+" was not updated") }
