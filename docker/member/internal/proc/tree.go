package proc

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// A Status is any process of the container, as proc_pid_status(5) describes it.
type Status struct {
	pid, parent int
	name        string
	IsShell     bool
	// Sets of signals, with a bit for each.
	caught, blocked uint64
}

// A Tree has the container's processes at one moment, without zombies.
type Tree []Status

var shells = []string{"sh", "ash", "bash", "dash", "ksh", "zsh"}

func ReadTree() (tree Tree) {
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		content, _ := os.ReadFile(filepath.Join("/proc", entry.Name(), "status"))
		status := map[string]string{}
		for line := range strings.Lines(string(content)) {
			key, value, _ := strings.Cut(line, ":")
			status[key] = strings.TrimSpace(value)
		}
		if state := status["State"]; state == "" || state[0] == 'Z' {
			continue
		}
		// The name of a script's process is that of the script.
		arguments, _ := os.ReadFile(filepath.Join("/proc", entry.Name(), "cmdline"))
		program, _, _ := strings.Cut(string(arguments), "\x00")
		found := Status{pid: pid, name: status["Name"], IsShell: slices.Contains(shells, filepath.Base(program))}
		found.parent, _ = strconv.Atoi(status["PPid"])
		found.caught, _ = strconv.ParseUint(status["SigCgt"], 16, 64)
		found.blocked, _ = strconv.ParseUint(status["SigBlk"], 16, 64)
		tree = append(tree, found)
	}
	return tree
}

// Handles is false for a single thread that waits in sigwait(3), which the kernel does not show.
func (p Status) Handles(signal syscall.Signal) bool {
	bit := uint64(1) << (signal - 1)
	if p.IsShell {
		// Shells catch SIGINT without a trap, and block all signals at times.
		return p.caught&bit != 0 && signal != syscall.SIGINT
	}
	return (p.caught|p.blocked)&bit != 0
}

// HandlesAll is true of a Go program from its start. Its runtime lets SIGHUP end it all the same, until the program asks
// for that signal, which the kernel does not show. The real-time signals stand for all, since no program has a use for each.
func (p Status) HandlesAll() bool {
	const realTime = ^uint64(1<<34 - 1)
	return !p.IsShell && (p.caught|p.blocked)&realTime == realTime
}

func (p Status) Blocks(signal syscall.Signal) bool {
	return !p.IsShell && p.blocked&(1<<(signal-1)) != 0
}

// Find returns the zero value for a process that has exited.
func (t Tree) Find(pid int) Status {
	if index := slices.IndexFunc(t, func(p Status) bool { return p.pid == pid }); index >= 0 {
		return t[index]
	}
	return Status{}
}

func (t Tree) ChildrenOf(pid int) (found []int) {
	for _, process := range t {
		if process.parent == pid {
			found = append(found, process.pid)
		}
	}
	return found
}

// otherGroupsBelow returns the process groups that descendants of the process lead, as the command of su or timeout does.
func (t Tree) otherGroupsBelow(pid int) (groups []int) {
	for _, child := range t.ChildrenOf(pid) {
		if group, _ := syscall.Getpgid(child); group == child {
			groups = append(groups, group)
		}
		groups = append(groups, t.otherGroupsBelow(child)...)
	}
	return groups
}

// HandlersOf returns the process if it handles the signal, and otherwise the nearest of its descendants that do.
func (t Tree) HandlersOf(pid int, signal syscall.Signal) (found []int) {
	if t.Find(pid).Handles(signal) {
		return []int{pid}
	}
	for _, child := range t.ChildrenOf(pid) {
		found = append(found, t.HandlersOf(child, signal)...)
	}
	return found
}
