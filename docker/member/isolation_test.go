package main

import (
	"maps"
	"strings"
	"testing"

	"serf-member/internal/expect"
	"serf-member/internal/keyring"
)

// listKeys returns how many members have each key, or nil if one of them does not answer.
func (m *testMember) listKeys() map[string]int {
	var response struct{ Keys map[string]int }
	m.rpc().Call("list-keys", nil, &response)
	return response.Keys
}

// awaitKeys waits until the given number of members have exactly these keys.
func (m *testMember) awaitKeys(members int, keys ...string) {
	m.t.Helper()
	want := map[string]int{}
	for _, key := range keys {
		want[key] = members
	}
	await(m.t, "the keys "+toJSON(want), func() bool {
		return maps.Equal(m.listKeys(), want)
	})
}

// currentKeys returns the keys that the agent has recorded, the encrypting one first.
func (m *testMember) currentKeys() []string {
	keys, _ := keyring.Read(m.root + "/run/serf/keyring")
	return keys
}

func TestOthersCannotReachAMemberBeforeItsWorkloadListens(t *testing.T) {
	inSandbox(t)
	for name, prepare := range map[string]func(web, seed *testMember){
		// Its predecessor may not have left.
		"new": func(_, _ *testMember) {},
		// Serf has not written the other members to its snapshot yet.
		"restarted soon after its join": func(web, seed *testMember) {
			listener := web.listen(containerAddress)
			seed.awaitStatus(web.start(), "alive")
			web.crash()
			listener.Close()
			web.write("/running", "", 0o644)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inSandbox(t)
			keys := []string{gossipKey, otherKey}
			seed := newMember(t, "seed", nil)
			web := newMember(t, "web", seed).withWorkload("echo yes >/running" + idle).withPort()
			seed.keys, web.keys = keys, keys
			prepare(web, seed.start())

			web.start().awaitText("/running", "yes")
			if err := seed.rpc().Join([]string{web.address()}, false); err == nil {
				t.Fatal("the seed has reached it")
			}
			web.expectUnknown(seed)
			// A deployment would take other keys for drift.
			expect.Equal(t, "the keyring while it is isolated", web.read("/run/serf/keyring"), toJSON(keys))

			web.listen(containerAddress)
			web.awaitStatus(seed, "alive")
			seed.awaitKeys(2, keys...)
			expect.Equal(t, "its keys", toJSON(web.currentKeys()), toJSON(keys))
		})
	}
}

func TestAMembersStartChangesNoOtherMembersKeys(t *testing.T) {
	inSandbox(t)
	oldKey, newKey := gossipKey, otherKey
	for name, test := range map[string]struct{ cluster, own []string }{
		"it has missed the removal of a key":  {[]string{newKey}, []string{newKey, oldKey}},
		"it has missed the change of the key": {[]string{newKey, oldKey}, []string{oldKey, newKey}},
	} {
		t.Run(name, func(t *testing.T) {
			inSandbox(t)
			seed := newMember(t, "seed", nil)
			others := []*testMember{seed, newMember(t, "first", seed), newMember(t, "second", seed)}
			for _, other := range others {
				other.keys = test.cluster
				other.start().awaitJoin(seed)
			}
			web := newMember(t, "web", seed).withWorkload(idle).advertised()
			web.keys = test.own
			web.start()
			for _, other := range others {
				web.awaitJoin(other)
			}
			// Any query that the agent had queued would go out with this one, or before it.
			await(t, "the keys of all members", func() bool {
				return web.listKeys()[newKey] == len(others)+1
			})

			expect.Equal(t, "its own keys", toJSON(web.currentKeys()), toJSON(test.own))
			for _, other := range others {
				expect.Equal(t, "the keys of "+other.name, toJSON(other.currentKeys()), toJSON(test.cluster))
				expect.Equal(t, "a key query in the log of "+other.name, strings.Contains(other.log(), "-key query"), false)
			}
		})
	}
}

func TestAnAgentThatCannotRespondToKeyQueriesJoins(t *testing.T) {
	inSandbox(t)
	seed := startSeed(t)
	web := newMember(t, strings.Repeat("long-name", 10), seed).withWorkload(idle)
	web.config["query_response_size_limit"] = 128
	seed.awaitJoin(web.start())
	web.awaitLog("Failed to respond to key query")
}

func TestAnAgentThatCannotTakeTheClustersKeysExits(t *testing.T) {
	inSandbox(t)
	web := newMember(t, "web", nil).withWorkload("touch /running" + idle).withPort()
	web.start().awaitFile("/running")
	web.write(keyring.DeclaredPath, `["dG9vIHNob3J0"]`, 0o444)
	web.listen(containerAddress)
	web.expectExit(137)
	expect.Text(t, web.log(), "the agent cannot join: it has refused install-key")
}

func TestAKeyThatAnotherStackHasRotatedLastsAsLongAsTheContainer(t *testing.T) {
	inSandbox(t)
	foreign := startSeed(t)
	m := newMember(t, "joiner", foreign).advertised().start()
	foreign.awaitKeys(2, gossipKey)
	for _, step := range [][2]string{{"install-key", otherKey}, {"use-key", otherKey}, {"remove-key", gossipKey}} {
		// A member may answer too late on a busy machine, and each step can be repeated.
		await(t, step[0], func() bool {
			return foreign.rpc().Call(step[0], object{"Key": step[1]}, nil) == nil
		})
	}
	saved := m.recordPath("rotated-keys")
	m.awaitText(saved, toJSON([]string{otherKey}))
	m.expectMode(saved, 0o600)
	m.crash()
	m.boot().awaitStatus(foreign, "alive")

	m.crash()
	m.hostname = "another-container"
	m.boot().awaitAgent()
	expect.Equal(t, "the keys of a new container", m.read("/run/serf/keyring"), toJSON([]string{gossipKey}))
	expect.Equal(t, "the rotated keys are kept", m.has(saved), false)
}
