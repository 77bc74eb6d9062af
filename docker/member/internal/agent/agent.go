// Package agent runs Serf, and keeps it in its cluster.
package agent

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/events"
	"serf-member/internal/group"
	"serf-member/internal/keyring"
	"serf-member/internal/logs"
	"serf-member/internal/proc"
	"serf-member/internal/results"
	"serf-member/internal/serfrpc"
	"serf-member/internal/wait"
)

// An Agent is the Serf process of this container.
type Agent struct {
	*proc.Process
	// The name of the group's file in the configuration folder.
	File string
	// The arguments for Serf that identify the member.
	arguments []string
	// The group's configuration as the agent last loaded it.
	config group.Config
	// The addresses of the members that the agent knew before it was restarted.
	known []string
	// Whether the agent has been in its cluster before, and knows which events it has had; see prepareEventClock.
	resumesEvents bool
	// The one with which it has started.
	position events.Position
	// The key that keeps the agent out of the cluster; see isolate. Empty if it starts with the cluster's keys.
	isolationKey string
	// The tags with which the agent starts, beside those of its group.
	ownTags map[string]string
	// Zero without a workload that has a port.
	workloadPort int
	// Whether setEndpointTag has added that tag.
	hasEndpointTag bool
	// See JoinedPeers.
	joinedPeers atomic.Value
	// Must be set before the start.
	Events results.DeclaredEvents
	Loaded results.LoadedRecord
	// Closed when join has succeeded.
	Joined chan struct{}
	// Gets a value when the group's configuration has changed. Nil without a workload.
	Reloaded chan struct{}
}

func New(file string, arguments []string) *Agent {
	return &Agent{File: file, arguments: arguments, Joined: make(chan struct{})}
}

// StartBesideWorkload starts an agent that stays out of the cluster until Join.
func (a *Agent) StartBesideWorkload(output *os.File, port int, hasReadyTag bool) error {
	a.workloadPort, a.Reloaded = port, make(chan struct{}, 1)
	if hasReadyTag {
		a.ownTags = map[string]string{group.ReadyTag: "false"}
	}
	a.arguments = slices.Concat(a.arguments, []string{"-rpc-addr=" + serfrpc.AddressBehindGate()})
	// With more CPUs an idle agent only spends more time on waking threads.
	if err := a.Start(output, "GOMAXPROCS=1"); err != nil {
		return err
	}
	return serfrpc.OpenGate(a.Exited, a.Joined)
}

// After each packet, a thread of Go's runtime would otherwise wake every 20 µs, which takes a quarter of Serf's CPU time.
const timerSlack = 2 * time.Millisecond

// Start runs Serf with additional environment variables.
func (a *Agent) Start(output *os.File, variables ...string) (err error) {
	prepareDataFolder()
	// Writing the configuration fails if this does.
	os.MkdirAll(container.RunFolder(), 0o700)
	forgetPreviousStack()
	if err := keyring.Copy(); err != nil {
		return err
	}
	if a.config, err = group.ReadConfig(a.File); err != nil {
		return err
	}
	if err := a.writeConfig(a.config, mergeTags(a.ownTags, nil, a.config.Tags)); err != nil {
		return err
	}
	followsEvents := !a.config.ReplayOnJoin
	position, isAddedAgain := events.ReadPosition()
	if !followsEvents {
		logs.WarnOf(disk.Remove(events.PositionPath()), "the position in the events stays")
	} else if isAddedAgain {
		a.forgetEvents()
	}
	a.known = prepareSnapshot(a.snapshotPath(), !container.HasWorkload())
	if followsEvents {
		if err := a.prepareEventClock(position); err != nil {
			return err
		}
	}
	if container.HasWorkload() && keyring.IsEncrypted() {
		if a.isolationKey, err = keyring.Isolate(); err != nil {
			return err
		}
	}
	a.noteLoaded()
	a.reportResults()
	common := []string{"agent", "-config-file=" + agentConfigPath(), "-snapshot=" + a.snapshotPath()}
	if a.resumesEvents {
		common = append(common, "-replay")
	}
	command := exec.Command(container.SerfPath, append(common, a.arguments...)...)
	command.Stdout, command.Stderr = output, output
	command.Env = append(os.Environ(), variables...)
	a.Process, err = proc.StartWithSlack(command, timerSlack)
	return err
}

// AwaitTags returns the agent's tags once it answers requests, or false if it has exited.
func (a *Agent) AwaitTags() (map[string]string, bool) {
	for pause := 20 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		if stats, err := serfrpc.Local().Stats(); err == nil {
			return stats.Tags, true
		}
		if wait.ClosesWithin(a.Exited, pause) {
			return nil, false
		}
	}
}

// Join makes the agent beside a workload a member. It returns when the agent knows the cluster.
func (a *Agent) Join() error {
	if a.isolationKey != "" {
		if err := keyring.EndIsolation(a.isolationKey, a.argument("bind")); err != nil {
			return fmt.Errorf("the agent cannot join: %w", err)
		}
	}
	a.restoreEventClock()
	joinCluster(a.File, a.known, a.ownAddress(), a.resumesEvents)
	close(a.Joined)
	a.StayInCluster()
	return nil
}

// How long a leave waits at most for a join, which takes that long only if an address does not answer.
const leaveDelay = 2 * time.Second

// How long a handler may outlast its agent; see stopGrace in lib/serf/stop.ts.
const handlerGrace = time.Second

// Leave stops the agent, and returns its exit code. A join that ends during the leave would announce the member again, and the
// others would then see it fail.
func (a *Agent) Leave() int {
	locked := make(chan struct{})
	go func() {
		defer lockJoins()()
		close(locked)
		<-a.Exited
	}()
	wait.ClosesWithin(locked, leaveDelay)
	code := a.Stop(syscall.SIGTERM)
	// The event of a running handler counts as handled.
	wait.ClosesWithin(wait.Start(func() { events.EndHandlers() }), handlerGrace)
	return code
}

// StayInCluster does what Serf does not do by itself for an agent that may be in the cluster.
func (a *Agent) StayInCluster() {
	if len(a.known) > 0 {
		// An agent that is leaving does not list itself as alive, and would be probed as a lost member.
		go announceReturn(without(a.known, a.ownAddress()))
	}
	// Saved keys are those of another stack's rotation.
	if !disk.Exists(keyring.RotatedPath()) {
		// Serf does not replace the file in one step.
		go func() { keyring.FinishRotation(untilRead(keyring.Read, keyring.OwnPath()), a.argument("bind")) }()
	}
	a.AwaitTags()
	a.restoreEventClock()
	// Not a.config, which a reload may be replacing.
	config := a.DeclaredConfig()
	if !config.ReplayOnJoin {
		go a.followEventClock()
	}
	if a.isSeed(config) {
		go spreadEventClock()
	}
	if a.isAdvertised() {
		go keyring.FollowRotations()
		go a.keepJoiningPeers()
		go greetOthers()
		go recoverLeavingMembers()
	}
}

// isSeed is false for a guest, which may use the seed's configuration, but has no fixed address.
func (a *Agent) isSeed(config group.Config) bool {
	return config.Tags[group.RoleTag] == "seed" && a.argument("bind") != ""
}

func (a *Agent) Name() string { return a.argument("node") }

func (a *Agent) ownAddress() string { return cmp.Or(a.argument("advertise"), a.argument("bind")) }

func (a *Agent) isAdvertised() bool { return a.argument("advertise") != "" }

// snapshotPath differs for an advertised agent: without that setting it must not rejoin the members of other machines.
func (a *Agent) snapshotPath() string {
	if a.isAdvertised() {
		return advertisedSnapshotPath()
	}
	return container.RecordPath("snapshot")
}

// reload applies the group's current tags, handlers and log level.
func (a *Agent) reload() error {
	config, err := group.ReadConfig(a.File)
	if err != nil {
		return err
	}
	tags, isRunning := a.AwaitTags()
	if !isRunning {
		return nil
	}
	merged := mergeTags(tags, a.config.Tags, config.Tags)
	if err := a.writeConfig(config, merged); err != nil {
		return err
	}
	// Serf gossips the tags whenever it reloads, which an edited script or template does not need.
	if !maps.Equal(merged, tags) || !reflect.DeepEqual(config.All, a.config.All) {
		a.Signal(syscall.SIGHUP)
	}
	a.config = config
	a.noteLoaded()
	// The handler "hosts" writes its file when members change. If it has just been turned on, that may take days.
	if config.HasHandler("hosts") {
		command := exec.Command(container.OwnPath, "handle", "hosts", "5")
		command.Env = append(os.Environ(), "SERF_EVENT=reload", "SERF_SELF_NAME="+a.Name())
		_, err = proc.Start(command)
	}
	return err
}

// ReloadOn reloads once for each request. It may wait for the agent, so it must not hold up other signals.
func (a *Agent) ReloadOn(requests <-chan os.Signal) {
	for range requests {
		wait.Notify(a.Reloaded)
		logs.ErrorOf(a.reload(), "the configuration was not reloaded")
	}
}

// argument returns the value of one of Serf's options.
func (a *Agent) argument(name string) string {
	for _, argument := range a.arguments {
		if value, found := strings.CutPrefix(argument, "-"+name+"="); found {
			return value
		}
	}
	return ""
}
