// Package keyring manages the gossip keys of this container's agent.
package keyring

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"time"

	"serf-member/internal/container"
	"serf-member/internal/disk"
	"serf-member/internal/gossip"
	"serf-member/internal/logs"
)

// The keys that the deployment has declared, the encrypting one first. The list is empty without encryption.
const DeclaredPath = container.ConfigFolder + "/keyring"

// OwnPath returns the agent's own keyring, to which it writes when the key rotates.
func OwnPath() string { return container.RunPath("keyring") }

func Read(path string) (keys []string, err error) {
	err = disk.ReadJSON(path, &keys)
	return keys, err
}

func writeKeys(keys []string) error {
	return disk.WriteJSON(OwnPath(), keys, 0o600)
}

func IsEncrypted() bool {
	keys, err := Read(DeclaredPath)
	return err != nil || len(keys) > 0
}

// clusterKeys returns the keys that a starting agent needs.
func clusterKeys() ([]string, error) {
	declared, err := Read(DeclaredPath)
	if err != nil {
		return nil, err
	}
	return rotatedKeysOr(declared), nil
}

// Copy gives the agent a keyring of its own.
func Copy() error {
	keys, err := clusterKeys()
	if err != nil {
		return err
	}
	return writeKeys(keys)
}

// In a cluster across machines, another stack may rotate the key. The declared keys are then out of date until this stack is
// deployed again, and a member that restarts with them would be locked out. So it saves the keys that Serf has brought it.
type rotatedKeys struct {
	// Identifies the declared keys that these replace, and the container. A new container starts with the declared keys.
	Origin string
	Keys   []string
}

func RotatedPath() string { return container.RecordPath("rotated-keys") }

func originOf(declared []string) string {
	hostname, _ := os.Hostname()
	// A workload's host name is the same in each container. Docker mounts files from a folder that has the container's ID.
	mounts, _ := os.ReadFile("/proc/self/mountinfo")
	id := regexp.MustCompile(`[0-9a-f]{64}/hostname `).FindString(string(mounts))
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, hostname, id, declared)))
}

// rotatedKeysOr returns the saved keys if they replace the declared ones. It removes outdated ones.
func rotatedKeysOr(declared []string) []string {
	var saved rotatedKeys
	content, err := os.ReadFile(RotatedPath())
	// They may be the only keys that the cluster accepts, so they stay for the next start.
	if err != nil {
		logs.WarnOf(disk.UnlessMissing(err), "the rotated gossip key is not used")
		return declared
	}
	if json.Unmarshal(content, &saved) == nil && saved.Origin == originOf(declared) && len(saved.Keys) > 0 {
		return saved.Keys
	}
	logs.WarnOf(disk.Remove(RotatedPath()), "the keys of an earlier rotation stay")
	return declared
}

// The keys that could not be saved last, so that a full disk is logged only once for them.
var unsavedKeys []string

// saveRotatedKeys saves the agent's keys if they have changed from the previous ones, and returns the current ones. After an
// error it returns the previous ones, so that the next call tries again.
func saveRotatedKeys(previous, declared []string) []string {
	own, err := Read(OwnPath())
	// Serf does not replace the file in one step.
	if err != nil || len(own) == 0 {
		return previous
	}
	if slices.Equal(own, declared) {
		logs.WarnOf(disk.Remove(RotatedPath()), "the keys of an earlier rotation stay")
	} else if !slices.Equal(own, previous) {
		if err := disk.WriteJSON(RotatedPath(), rotatedKeys{originOf(declared), own}, 0o600); err != nil {
			if !slices.Equal(own, unsavedKeys) {
				logs.Printf("ERR", "the rotated gossip key will not survive a restart: %v", err)
			}
			unsavedKeys = own
			return previous
		}
	}
	return own
}

// FollowRotations runs as long as the container.
func FollowRotations() {
	keys, _ := clusterKeys()
	for range time.Tick(time.Second) {
		if declared, err := Read(DeclaredPath); err == nil {
			keys = saveRotatedKeys(keys, declared)
		}
	}
}

// FinishRotation is for an agent that starts while its stack rotates the key. It may join too late for the remaining steps, and
// would then accept the previous key for as long as it runs. The deployment declares a single key once the others have only that one.
func FinishRotation(started []string, address string) {
	for len(started) > 1 {
		time.Sleep(time.Second)
		declared, _ := Read(DeclaredPath)
		own, err := Read(OwnPath())
		if len(declared) != 1 || err != nil {
			continue
		}
		key := declared[0]
		previous := slices.DeleteFunc(slices.Clone(started), func(old string) bool { return old == key || !slices.Contains(own, old) })
		if len(previous) == 0 || !slices.Contains(own, key) {
			return
		}
		// The next round shows whether it has worked.
		changeKeys(gossip.KeyQuery{Name: "use-key", Key: key}, address, key)
		for _, old := range previous {
			changeKeys(gossip.KeyQuery{Name: "remove-key", Key: old}, address, key)
		}
	}
}
