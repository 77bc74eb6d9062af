package main

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// An agent is the Serf process of this container.
type agent struct {
	*process
	// The name of the group's file in the configuration folder.
	file string
	// The arguments for Serf that identify the member.
	arguments []string
	// The group's configuration as the agent last loaded it.
	config groupConfig
	// The addresses of the members that the agent knew before it was restarted.
	known []string
	// Whether Serf joins the cluster by itself, as soon as it starts.
	joinsAtStart bool
	// Whether the agent has been in its cluster before, and knows which events it has had; see prepareEventClock.
	resumesEvents bool
	// The key that keeps the agent out of the cluster; see isolate. Empty if it starts with the cluster's keys.
	isolationKey string
	// The tags with which the agent starts, beside those of its group.
	ownTags map[string]string
	// Zero without a workload that has a port.
	workloadPort int
	// Whether setEndpointTag has added that tag.
	hasEndpointTag bool
	// Closed when join has succeeded.
	joined chan struct{}
	// Gets a value when the group's configuration has changed. Nil without a workload.
	reloaded chan struct{}
}

// start runs Serf with additional environment variables.
func (a *agent) start(output *os.File, variables ...string) (err error) {
	os.MkdirAll(dataFolder(), 0o711)
	// Programs of other users, such as a name server, read the file of the handler "hosts" there.
	os.Chmod(dataFolder(), 0o711)
	os.MkdirAll(runFolder(), 0o700)
	forgetPreviousStack()
	if err := copyKeyring(); err != nil {
		return err
	}
	if a.config, err = readGroupConfig(a.file); err != nil {
		return err
	}
	tags := mergeTags(a.ownTags, nil, a.config.Tags)
	a.setEndpointTag(tags)
	if err := writeAgentConfig(a.config, tags, a.joinsAtStart); err != nil {
		return err
	}
	a.known = prepareSnapshot(a.snapshotPath(), a.joinsAtStart)
	if a.isAdvertised() && !a.config.ReplayOnJoin {
		if err := a.prepareEventClock(); err != nil {
			return err
		}
	}
	if !a.joinsAtStart && isEncrypted() {
		if a.isolationKey, err = isolate(); err != nil {
			return err
		}
	}
	common := []string{"agent", "-config-file=" + agentConfigPath(), "-snapshot=" + a.snapshotPath()}
	if a.resumesEvents {
		common = append(common, "-replay")
	}
	command := exec.Command(serfPath, append(common, a.arguments...)...)
	command.Stdout, command.Stderr = output, output
	command.Env = append(os.Environ(), variables...)
	a.process, err = startProcess(command)
	return err
}

// awaitTags returns the agent's tags once it answers requests, or false if it has exited.
func (a *agent) awaitTags() (map[string]string, bool) {
	for pause := 20 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		if stats, err := local().stats(); err == nil {
			return stats.Tags, true
		}
		if closesWithin(a.exited, pause) {
			return nil, false
		}
	}
}

// join makes the agent beside a workload a member. It returns when the agent knows the cluster.
func (a *agent) join() error {
	if a.isolationKey != "" {
		if err := endIsolation(a.isolationKey, a.argument("bind")); err != nil {
			return fmt.Errorf("the agent cannot join: %w", err)
		}
	}
	joinCluster(a.file, a.known, a.ownAddress(), a.resumesEvents)
	close(a.joined)
	a.stayInCluster()
	return nil
}

// How long a leave waits at most for a join, which takes that long only if an address does not answer.
const leaveDelay = 2 * time.Second

// leave stops the agent, and returns its exit code. A join that ends during the leave would announce the member again, and the
// others would then see it fail.
func (a *agent) leave() int {
	locked := make(chan struct{})
	go func() {
		defer lockJoins()()
		close(locked)
		<-a.exited
	}()
	closesWithin(locked, leaveDelay)
	return a.stop(syscall.SIGTERM)
}

// stayInCluster does what Serf does not do by itself for an agent that may be in the cluster.
func (a *agent) stayInCluster() {
	if len(a.known) > 0 {
		// An agent that is leaving does not list itself as alive, and would be probed as a lost member.
		go announceReturn(without(a.known, a.ownAddress()))
	}
	// Saved keys are those of another stack's rotation.
	if keys, _ := readKeys(keyringPath()); !exists(rotatedKeysPath()) {
		go finishRotation(keys, a.argument("bind"))
	}
	if a.isAdvertised() {
		a.awaitTags()
		go followRotations()
		go keepJoiningPeers(a.file)
		go greetOthers()
		go recoverLeavingMembers()
		// Not a.config, which a reload may be replacing.
		config, _ := readGroupConfig(a.file)
		if !config.ReplayOnJoin {
			go a.followEventClock()
		}
		if config.isOfSeed() {
			go spreadEventClock()
		}
	}
}

func (a *agent) ownAddress() string { return cmp.Or(a.argument("advertise"), a.argument("bind")) }

func (a *agent) isAdvertised() bool { return a.argument("advertise") != "" }

// snapshotPath differs for an advertised agent: without that setting it must not rejoin the members of other machines.
func (a *agent) snapshotPath() string {
	if a.isAdvertised() {
		return advertisedSnapshotPath()
	}
	return filepath.Join(dataFolder(), "snapshot")
}

// reload applies the group's current tags, handlers and log level.
func (a *agent) reload() error {
	config, err := readGroupConfig(a.file)
	if err != nil {
		return err
	}
	tags, isRunning := a.awaitTags()
	if !isRunning {
		return nil
	}
	tags = mergeTags(tags, a.config.Tags, config.Tags)
	a.setEndpointTag(tags)
	if err := writeAgentConfig(config, tags, a.joinsAtStart); err != nil {
		return err
	}
	a.config = config
	a.signal(syscall.SIGHUP)
	// The handler "hosts" writes its file when members change. If it has just been turned on, that may take days.
	if config.hasHandler("hosts") {
		command := exec.Command(ownPath, "handle", "hosts", "5")
		command.Env = append(os.Environ(), "SERF_EVENT=reload", "SERF_SELF_NAME="+a.argument("node"))
		_, err = startProcess(command)
	}
	return err
}

// reloadOn reloads once for each request. It may wait for the agent, so it must not hold up other signals.
func (a *agent) reloadOn(requests <-chan os.Signal) {
	for range requests {
		select {
		case a.reloaded <- struct{}{}:
		default:
		}
		if err := a.reload(); err != nil {
			logf("ERR", "the configuration was not reloaded: %v", err)
		}
	}
}

// argument returns the value of one of Serf's options.
func (a *agent) argument(name string) string {
	for _, argument := range a.arguments {
		if value, found := strings.CutPrefix(argument, "-"+name+"="); found {
			return value
		}
	}
	return ""
}
