// serf-member is everything that a member's container needs beside Serf itself. It is static and runs no program of the
// base image, so that any Linux image can be a member.
package main

import (
	"os"
	"path/filepath"

	"serf-member/internal/agent"
	"serf-member/internal/edition"
	"serf-member/internal/exit"
	"serf-member/internal/handler"
	"serf-member/internal/proc"
	"serf-member/internal/results"
	"serf-member/internal/templates"
	"serf-member/internal/workload"
)

// A command gets its arguments and returns the exit code. It is selected by the name of the link through which the
// program is run, or else by the first argument.
var commands = map[string]func(arguments []string) int{
	"agent":           runAgent,
	"task":            runTask,
	"serf":            runSerf,
	"exec":            workload.RunWithEnvironment,
	"ready":           workload.ReportReadiness,
	"responsive":      reportResponsive,
	"joined":          reportJoined,
	"peers":           agent.ReportPeers,
	"connect":         connect,
	"rpc":             connectToAgent,
	"results":         results.Ask,
	"handle":          handler.Run,
	"handle-declared": handler.RunDeclared,
	"relay":           proc.Relay,
	"sh":              handler.RunAsShell,
	"check-handlers":  edition.Before(handler.Check),
	"check-templates": edition.Before(templates.Check),
	"remove-editions": edition.Remove,
	"render":          templates.RunRender,
	"templates":       templates.Command,
	"hosts":           handler.WriteHosts,
	"member-address":  handler.PrintMemberAddress,
	"load":            handler.PrintLoad,
	"prune":           handler.PruneMembers,
	"install":         install,
}

func main() {
	if command, isLink := commands[filepath.Base(os.Args[0])]; isLink {
		os.Exit(command(os.Args[1:]))
	}
	if len(os.Args) < 2 || commands[os.Args[1]] == nil {
		os.Exit(exit.Usage("serf-member COMMAND [ARGUMENT...]"))
	}
	os.Exit(commands[os.Args[1]](os.Args[2:]))
}
