package main

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"math/rand"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/quick"
	"time"

	"github.com/hashicorp/serf/client"
)

// Any member has a server name that HAProxy accepts, and from which the member can be read.
func TestNamesOfServers(t *testing.T) {
	keeps := func(member string, address [4]byte, long [16]byte, port uint16) bool {
		for _, at := range []netip.Addr{netip.AddrFrom4(address), netip.AddrFrom16(long)} {
			item := endpoint{Backend: "web", Name: nameOf("m_" + member), Port: port}
			if named := item.serverAt(at); named.member() != item.Name || forbiddenInNames.MatchString(named.Name) {
				return false
			}
		}
		return true
	}
	if err := quick.Check(keeps, &quick.Config{MaxCount: 2000, Rand: rand.New(rand.NewSource(1))}); err != nil {
		t.Error(err)
	}
}

func reportIn(t *testing.T, line string) report {
	rows, err := parseTable("# pxname,svname,qcur,scur,status,rate,check_status,check_code,last_chk,check_desc,addr,eresp,hrsp_5xx,stot,\n"+line+",\n", ',')
	if err != nil {
		t.Fatal(err)
	}
	return reportOf(rows[0])
}

func TestReports(t *testing.T) {
	for line, expected := range map[string]string{
		"web,web-1:0123456789ab:80,1,2,UP,7,L7OK,200,OK,Layer7 check passed,10.0.0.9:80,1,4,9": `{"backend":"web","member":"web-1",` +
			`"address":"10.0.0.9","port":80,"status":"up","check":"","sessions":3,"rate":7,"requests":9,"failed":5}`,
		"own,agent-1_10.0.0.8:81,0,0,no check,0,,,,,10.0.0.8:81": `{"backend":"own","member":"agent-1",` +
			`"address":"10.0.0.8","port":81,"status":"up","check":"","sessions":0,"rate":0,"requests":0,"failed":0}`,
		"web,web-1:a:80,0,0,DOWN,0,L4CON,,Network is unreachable,,255.255.255.255:80": `{"backend":"web","member":"web-1",` +
			`"address":"","port":80,"status":"down","check":"its container does not run","sessions":0,"rate":0,"requests":0,"failed":0}`,
	} {
		if encoded, _ := json.Marshal(reportIn(t, line)); string(encoded) != expected {
			t.Errorf("%s: %s", line, encoded)
		}
	}
	for columns, expected := range map[string]string{
		"UP 1/3,0,L4CON,,Connection refused,Layer4 connection problem":     "up: ",
		"DOWN,0,L7STS,404,Not Found,Layer7 wrong status":                   "down: answered 404 Not Found",
		"DOWN 1/2,0,* L7STS,503,Oops,Layer7 wrong status":                  "down: answered 503 Oops",
		"DOWN,0,L4TOUT,,,Layer4 timeout":                                   "down: Layer4 timeout",
		`DOWN 1/2,0,L4CON,,"Refused, ""again""",Layer4 connection problem`: `down: Layer4 connection problem: Refused, "again"`,
		"DOWN (agent),0,L7OK,200,OK,Layer7 check passed":                   "down: its agent-check reports it down",
		"MAINT (resolution),0,,,,":                                         "down: its container does not run",
		"DRAIN,0,L7OK,200,OK,Layer7 check passed":                          "drain: ",
		"MAINT,0,,,,": "drain: ",
	} {
		if found := reportIn(t, "web,a:b:80,0,0,"+columns+",10.0.0.9:80"); found.Status+": "+found.Check != expected {
			t.Errorf("%s: %s: %s", columns, found.Status, found.Check)
		}
	}
}

// TypeScript takes a status without the field for "unknown".
func TestABalancerWithoutServersReportsNone(t *testing.T) {
	socket := masterSocket
	t.Cleanup(func() { masterSocket = socket })
	masterSocket = t.TempDir() + "/master"
	listener, err := net.Listen("unix", masterSocket)
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		for connection, err := listener.Accept(); err == nil; connection, err = listener.Accept() {
			if command, _ := io.ReadAll(connection); strings.Contains(string(command), showServers) {
				fmt.Fprint(connection, "# pxname,svname,status,\n\n")
			} else {
				fmt.Fprint(connection, "#<PID> <type> <reloads> <uptime> <version>\n1 master 0 0d00h00m01s 3.2\n# workers\n8 worker 0 0d00h00m01s 3.2\n")
			}
			connection.Close()
		}
	}()
	servers, err := readReports()
	if encoded, _ := json.Marshal(status{Servers: servers}); err != nil || !strings.Contains(string(encoded), `"servers":[]`) {
		t.Errorf("%s %v", encoded, err)
	}
}

func TestTheBusiestPortDecidesWhetherAClientWaits(t *testing.T) {
	rows, err := parseTable("# pxname,scur,slim,\nstats_in,1,2000,\nhttp_in,1999,2000,\ndb_tcp,7,2000,\n", ',')
	if found := busiest(rows); err != nil || *found != (connections{1999, 2000}) {
		t.Error(found, err)
	}
}

func TestRefusals(t *testing.T) {
	found := parseRefusal("backend web\n    wrong # line 1\n", `[NOTICE] (7) : haproxy version is 2.6
[ALERT]    (7) : config : parsing [haproxy.cfg:2] : unmatched quote at position 9:
[ALERT]    (7) : config : parsing [haproxy.cfg:2]: non-terminated '.if' block.
[ALERT]    (7) : config : parsing [haproxy.cfg:9] : beyond the end
[ALERT]    (7) : config : Fatal errors found in configuration.
`)
	if !strings.Contains(found.Cause, "unmatched quote") || !slices.Equal(found.Lines, []refusedLine{{"wrong # line 1", "unmatched quote"}}) {
		t.Errorf("%+v", found)
	}
}

func TestInvalidRequests(t *testing.T) {
	for text, expected := range map[string]string{
		`{"command": "servers"}`:                     `unknown command "servers"`,
		`{"command": "drain", "addresses": ["a;b"]}`: "the request is invalid",
		`[]`: "the request is invalid",
	} {
		if found := answer(json.NewDecoder(strings.NewReader(text)), new(balancer).handle); !strings.Contains(found.Error, expected) {
			t.Errorf("%s: %s", text, found.Error)
		}
	}
}

func TestLegacyConfiguration(t *testing.T) {
	read, err := parseConfig([]byte(`{"config": "backend web", "backends": {"web": "check"}}`))
	if err != nil || !read.Apps["web"].allowsGuest("anybody") || read.Apps["web"].Options != "check" {
		t.Errorf("%v %v", read, err)
	}
	if len(newResolver(nil).addresses("127.0.0.1", read.Networks)) > 0 {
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
	drain := ` {"command": "drain", "addresses": ["10.0.0.1"], "timeout": 9}`
	for _, item := range []struct{ payload, expected string }{
		{sign("token", "1800000060"+drain), "drain [10.0.0.1] 9 <nil>"},
		{sign("other", "1800000060"+drain), "does not come from a deployment"},
		{strings.Replace(sign("token", "1800000060"+drain), "drain", "await", 1), "does not come from a deployment"},
		{drain, "does not come from a deployment"},
		{"", "does not come from a deployment"},
		{sign("token", ""), "is invalid"},
		{sign("token", "1800000000"), "is invalid"},
		{sign("token", "1799990000"+drain), "has expired"},
		{sign("token", "9999999999999999999"+drain), "has expired"},
	} {
		r, err := verifyQuery(item.payload, "token", now)
		if output := fmt.Sprintln(r.Command, r.Addresses, r.Timeout, err); !strings.Contains(output, item.expected) {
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
			addresses := func(wanted endpoint) []netip.Addr { return newResolver(nil).addresses(wanted.Host, cfg.Networks) }
			for item := range expectedServers(endpointsOf(cfg, []client.Member{member}), addresses, nil) {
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
