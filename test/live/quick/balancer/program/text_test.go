package main

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math/rand"
	"net/netip"
	"regexp"
	"strings"
	"testing"
	"testing/quick"
	"time"

	"github.com/hashicorp/serf/client"
)

func TestNamesOfServers(t *testing.T) {
	if name := parsed("web/serf-dev-web-1_172.30.0.7:80").String(); name != "web/serf-dev-web-1_172.30.0.7:80" {
		t.Error(name)
	}
	for _, path := range []string{"web/other", "web/a_b:80", "web/a_10.0.0.1", "web/_10.0.0.1:80", "a_10.0.0.1:80"} {
		if item, isManaged := parseServer(path); isManaged {
			t.Errorf("%s is %v", path, item)
		}
	}
	// Any member has a name that HAProxy accepts and from which the server can be read.
	keeps := func(member string, address [4]byte, long [16]byte, port uint16) bool {
		for _, at := range []netip.Addr{netip.AddrFrom4(address), netip.AddrFrom16(long)} {
			item := server{"web", nameOf("m" + member), netip.AddrPortFrom(at, port)}
			read, isManaged := parseServer(item.String())
			if !isManaged || read != item || forbiddenInNames.MatchString(item.name()) {
				return false
			}
		}
		return true
	}
	if err := quick.Check(keeps, &quick.Config{MaxCount: 2000, Rand: rand.New(rand.NewSource(1))}); err != nil {
		t.Error(err)
	}
}

func TestRenderedConfiguration(t *testing.T) {
	cfg := config{
		Text: "frontend http\n    default_backend web\n\nbackend web\n    balance leastconn\n\nbackend web-2\n",
		Apps: map[string]app{"web": {Options: "check inter 1s"}},
	}
	servers := []server{parsed("web/a_10.0.0.1:80"), parsed("gone/b_10.0.0.2:80")}
	text, err := cfg.render(servers, nil)
	if err != nil {
		t.Fatal(err)
	}
	section := "backend web\n    load-server-state-from-file global\n    server a_10.0.0.1:80 10.0.0.1:80 check inter 1s\n    balance"
	if !strings.Contains(text, section) || strings.Contains(text, "gone") || !strings.HasPrefix(text, "global\n    nbthread ") {
		t.Error(text)
	}
	cfg.Apps["api"] = app{Options: "check"}
	if _, err := cfg.render(nil, nil); err == nil || !strings.Contains(err.Error(), `"api"`) {
		t.Error(err)
	}
}

func TestReports(t *testing.T) {
	for _, item := range []struct{ status, checkStatus, code, last, described, expected, reason string }{
		{"UP", "L7OK", "200", "OK", "Layer7 check passed", "up", ""},
		{"UP 1/3", "L4CON", "", "Connection refused", "Layer4 connection problem", "up", ""},
		{"no check", "", "", "", "", "up", ""},
		{"DOWN", "L7STS", "404", "Not Found", "Layer7 wrong status", "down", "answered 404 Not Found"},
		{"DOWN 1/2", "L4CON", "", "Connection refused", "Layer4 connection problem", "down", "Layer4 connection problem: Connection refused"},
		{"DRAIN", "L7OK", "200", "OK", "Layer7 check passed", "drain", ""},
		{"MAINT", "", "", "", "", "drain", ""},
	} {
		row := map[string]string{
			"pxname": "web", "svname": "a_10.0.0.1:80", "status": item.status, "check_status": item.checkStatus,
			"check_code": item.code, "last_chk": item.last, "check_desc": item.described, "scur": "2", "qcur": "1", "rate": "7",
		}
		found, isManaged := reportOf(row)
		if !isManaged || found.Status != item.expected || found.Check != item.reason || found.Sessions != 3 || found.Rate != 7 {
			t.Errorf("%s %s: %+v", item.status, item.checkStatus, found)
		}
	}
}

func TestLegacyConfiguration(t *testing.T) {
	read, err := parseConfig([]byte(`{"config": "backend web", "backends": {"web": "check"}}`))
	if err != nil || !read.Apps["web"].allowsGuest("anybody") || read.Apps["web"].Options != "check" {
		t.Errorf("%v %v", read, err)
	}
	if read.allows(netip.MustParseAddr("127.0.0.1")) {
		t.Error("loopback")
	}
}

func TestSignedCommands(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	sign := func(token, text string) string {
		sum := hmac.New(sha256.New, []byte(token))
		sum.Write([]byte(text))
		return hex.EncodeToString(sum.Sum(nil)) + " " + text
	}
	for _, item := range []struct{ payload, expected string }{
		{sign("token", "1800000060 drain --timeout 9s 10.0.0.1"), "[drain --timeout 9s 10.0.0.1]"},
		{sign("other", "1800000060 drain 10.0.0.1"), "does not come from a deployment"},
		{strings.Replace(sign("token", "1800000060 drain 10.0.0.1"), "drain", "await", 1), "does not come from a deployment"},
		{"drain 10.0.0.1", "does not come from a deployment"},
		{"", "does not come from a deployment"},
		{sign("token", ""), "is empty"},
		{sign("token", "1800000000"), "is empty"},
		{sign("token", "1799990000 drain 10.0.0.1"), "has expired"},
		{sign("token", "9999999999999999999 drain 10.0.0.1"), "has expired"},
	} {
		command, err := verifyQuery(item.payload, "token", now)
		if output := fmt.Sprint(command, err); !strings.Contains(output, item.expected) {
			t.Errorf("%q: %s", item.payload, output)
		}
	}
}

// Whatever a member advertises, HAProxy gets one command for one server.
func TestNothingOfMembersIsACommand(t *testing.T) {
	cfg := config{Networks: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}, Apps: map[string]app{"web": {Guests: []string{"*"}}}}
	plain := regexp.MustCompile(`^web/[A-Za-z0-9_.:-]+$`)
	isPlain := func(name, host string, port uint16, address [4]byte) bool {
		address[0] = 10
		member := client.Member{Name: name, Addr: address[:], Status: "alive", Tags: map[string]string{"role": "web"}}
		for _, tag := range []string{host, fmt.Sprintf("%s:%d", host, port), fmt.Sprintf("10.0.0.1%%%s:%d", host, port), fmt.Sprintf(":%d", port)} {
			member.Tags["app"] = tag
			reconciler := &reconciler{config: cfg, dnsCache: newDNSCache(nil)}
			for item := range expectedServers(endpointsOf(cfg, []client.Member{member}), reconciler.addresses, nil) {
				if !plain.MatchString(item.String()) {
					return false
				}
			}
		}
		return true
	}
	if err := quick.Check(isPlain, &quick.Config{MaxCount: 2000, Rand: rand.New(rand.NewSource(2))}); err != nil {
		t.Error(err)
	}
}

func TestTextForHAProxyHasNoEmptyLine(t *testing.T) {
	// Let's Encrypt separates the certificates of a chain like this.
	chain := "-----BEGIN CERTIFICATE-----\nMII=\n-----END CERTIFICATE-----\n"
	text := string(withoutEmptyLines([]byte(chain + "\n" + chain + "\r\n" + chain)))
	if text != chain+chain+chain {
		t.Errorf("%q", text)
	}
}
