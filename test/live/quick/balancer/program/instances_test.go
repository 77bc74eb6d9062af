package main

import (
	"fmt"
	"math/rand"
	"net/netip"
	"strings"
	"testing"
	"time"
)

func serverLine(name, address string) string {
	return fmt.Sprintf(
		"    server %s:%s:80 %s:80 check inter 1s resolvers engine resolve-prefer ipv4 init-addr last,%s\n", name, name, name, address)
}

func configWith(text string) config {
	var read config
	read.Text, read.Instances = splitInstances(text)
	return read
}

// Whatever the user's lines say, each instance returns to the end of its own backend, and no other line changes.
func TestInstancesKeepTheirPlace(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	ownLines := []string{
		"    balance source # groups.web.app.haproxy, line 1\n",
		"    default-server maxconn 5 # groups.web.app.haproxy, line 2\n",
		strings.TrimSuffix(serverLine("own", "none"), "\n") + " # groups.web.app.haproxy, line 3\n",
	}
	for range 500 {
		var text, expected string
		for _, backend := range []string{"web-2", "web", "w"} {
			section := "backend " + backend + "\n"
			for range random.Intn(4) {
				section += ownLines[random.Intn(len(ownLines))]
			}
			text, expected = text+section, expected+section
			count := random.Intn(4)
			if count > 1 {
				text += shutdownLine + "\n"
			}
			for index := range count {
				name, address := fmt.Sprint(backend, "-", index), fmt.Sprint("10.0.0.", random.Intn(255))
				text += serverLine(name, address)
				expected += fmt.Sprintf("    server %s:%s:80 %s:80 check inter 1s\n", name, name, address)
			}
			text, expected = text+"\n", expected+"\n"
		}
		read := configWith(text)
		joined := joinInstances(read.Text, read.Instances, func(item instance) netip.Addr { return item.Address })
		if joined != expected {
			t.Fatalf("%s\nbecomes\n%s", text, joined)
		}
	}
}

func TestDefaultsBelongToOneBackend(t *testing.T) {
	defaults := "    default-server maxconn 5 # line 1\n    default-server weight 2 # why # line 2\n"
	read := configWith("backend web\n" + defaults + serverLine("a", "none") + "\nbackend api\n" + serverLine("b", "none"))
	if got := fmt.Sprintf("%q %q", read.Instances[0].Defaults, read.Instances[1].Defaults); got != `" maxconn 5 weight 2" ""` {
		t.Error(got)
	}
}

func TestWhatNeedsAReload(t *testing.T) {
	item := "backend web\n" + serverLine("a", "10.0.0.1")
	two := "backend web\n" + shutdownLine + "\n" + serverLine("b", "none") + serverLine("c", "none")
	if !configWith(item).canSwitchTo(configWith(two)) {
		t.Error("other instances need a reload")
	}
	certified, issued := configWith(item), configWith(item)
	certified.Certificate, issued.Authority.Email = []byte("new"), "ops@example.org"
	for name, next := range map[string]config{"a route": configWith(item + "\nbackend api\n"), "a certificate": certified, "an authority": issued} {
		if configWith(item).canSwitchTo(next) {
			t.Errorf("%s needs no reload", name)
		}
	}
	for _, line := range []string{"cookie ID insert dynamic", "default-server on-marked-down shutdown-sessions"} {
		own := configWith(item + "    " + line + " # line 1\n")
		if own.canSwitchTo(own) {
			t.Errorf("%s needs no reload", line)
		}
	}
}

func TestAnAddressOutlivesItsNameBriefly(t *testing.T) {
	first, second := netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.0.2")
	found, begin := location{address: noAddress}, time.Now()
	for _, step := range []struct {
		second   time.Duration
		answer   []netip.Addr
		expected netip.Addr
	}{
		{0, []netip.Addr{first}, first},
		{1, []netip.Addr{second, first}, first},
		{2, nil, first},
		{4, []netip.Addr{second}, second},
		{5, nil, second},
		{7, nil, second},
		{8, nil, noAddress},
		{9, []netip.Addr{first}, first},
	} {
		previous := found.address
		hasChanged := found.learn(step.answer, begin.Add(step.second*time.Second))
		if found.address != step.expected || hasChanged != (previous != step.expected) {
			t.Fatalf("after %d s: %s, changed: %t", step.second, found.address, hasChanged)
		}
	}
}
