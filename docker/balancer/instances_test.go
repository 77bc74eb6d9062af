package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
)

// Whatever the user's lines say, each server goes to the end of its own backend, and no other line changes.
func TestServersKeepTheirPlace(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	ownLines := []string{
		"    balance source # groups.web.app.haproxy, line 1\n",
		"    default-server maxconn 5 # groups.web.app.haproxy, line 2\n",
		"    server own own:80 # groups.web.app.haproxy, line 3\n",
	}
	for range 500 {
		cfg, expected := config{Apps: map[string]app{}}, ""
		servers := map[server]target{{"gone", "a"}: {}}
		for _, backend := range []string{"web-2", "web", "w"} {
			section := "backend " + backend + "\n"
			for range random.Intn(4) {
				section += ownLines[random.Intn(len(ownLines))]
			}
			cfg.Apps[backend] = app{Options: "check"}
			cfg.Text += section + "\n"
			expected += section + "    load-server-state-from-file global\n"
			for index := range random.Intn(4) {
				name, address := fmt.Sprint(backend, "-", index), fmt.Sprintf("10.0.0.%d:80", random.Intn(255))
				servers[server{backend, name}] = target{Address: netip.MustParseAddrPort(address)}
				expected += fmt.Sprintf("    server %s %s check\n", name, address)
			}
			expected += "\n"
		}
		text, err := cfg.render(servers)
		if err != nil || !strings.HasPrefix(text, "global\n    nbthread ") || !strings.HasSuffix(text, "admin\n\n"+expected) {
			t.Fatalf("%s\nbecomes\n%s\n%v", cfg.Text, text, err)
		}
	}
	if _, err := (config{Apps: map[string]app{"api": {}}}).render(nil); err == nil || !strings.Contains(err.Error(), `"api"`) {
		t.Error(err)
	}
}

func TestWhatNeedsAReload(t *testing.T) {
	with := func(change func(cfg *config, web, shop *app)) config {
		cfg, web, shop := config{Text: "backend web"}, app{Instances: []instance{{ID: "a"}}}, app{NeedsReload: true}
		change(&cfg, &web, &shop)
		cfg.Apps = map[string]app{"web": web, "shop": shop}
		return cfg
	}
	for _, item := range []struct {
		name      string
		change    func(cfg *config, web, shop *app)
		canSwitch bool
	}{
		{"other instances", func(_ *config, web, _ *app) { web.Instances = []instance{{ID: "b"}, {ID: "c"}} }, true},
		{"a stop timeout", func(cfg *config, _, _ *app) { cfg.StopTimeout = new(30) }, true},
		{"instances with a cookie", func(_ *config, _, shop *app) { shop.Instances = []instance{{ID: "b"}} }, false},
		{"server options", func(_ *config, web, _ *app) { web.Options = "weight 2" }, false},
		{"a route", func(cfg *config, _, _ *app) { cfg.Text += "\nbackend api" }, false},
		{"a certificate", func(cfg *config, _, _ *app) { cfg.Certificate = []byte("new") }, false},
		{"an authority", func(cfg *config, _, _ *app) { cfg.Authority.Email = "ops@example.org" }, false},
	} {
		previous := with(func(*config, *app, *app) {})
		if previous.canSwitchTo(with(item.change)) != item.canSwitch || previous.Apps["web"].Instances[0].ID != "a" {
			t.Error(item.name)
		}
	}
}

func TestAdmissionTurnsOnTheChecksThatAServerHas(t *testing.T) {
	for options, expected := range map[string]string{
		"check":                            "health",
		"check agent-check agent-port 9":   "health agent",
		"check agent-check no-agent-check": "health",
		"check no-check":                   "",
	} {
		for _, isChecked := range []bool{false, true} {
			var enabled []string
			for _, command := range (server{"web", "a"}).admission(app{Options: options}, isChecked) {
				if words := strings.Fields(command); words[0] == "enable" {
					enabled = append(enabled, words[1])
				}
			}
			if strings.Join(enabled, " ") != expected {
				t.Errorf("%s: %v", options, enabled)
			}
		}
	}
}

// After a restart, another container may have the address at which a release has checked an instance.
func TestABalancerThatStartsLaterQueriesAllAddresses(t *testing.T) {
	cfg := config{Apps: map[string]app{"web": {Instances: []instance{{"web-1", "a", 80}, {"web-2", "b", 80}}}}}
	started := newTracker()
	if hosts := started.hosts(cfg); !slices.Equal(hosts, []string{"a", "b"}) {
		t.Errorf("it looks up %v", hosts)
	}
	unresolved := target{netip.AddrPortFrom(noAddress, 80), true}
	expected := map[server]target{{"web", "web-1:a:80"}: unresolved, {"web", "web-2:b:80"}: unresolved}
	if servers := started.expected(cfg); !maps.Equal(servers, expected) {
		t.Errorf("before any answer it has %v", servers)
	}
}

func TestAnAddressOutlivesItsNameBriefly(t *testing.T) {
	first, second := netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.0.2")
	found, begin := location{}, time.Now()
	for _, step := range []struct {
		second   time.Duration
		answer   []netip.Addr
		expected netip.Addr
	}{
		{0, nil, noAddress},
		{0, []netip.Addr{first}, first},
		{1, []netip.Addr{second, first}, first},
		{2, nil, first},
		{4, []netip.Addr{second}, second},
		{5, nil, second},
		{7, nil, second},
		{8, nil, noAddress},
		{9, []netip.Addr{first}, first},
	} {
		if found = found.after(step.answer, begin.Add(step.second*time.Second)); found.address != step.expected {
			t.Fatalf("after %d s: %s", step.second, found.address)
		}
	}
}

func TestLookups(t *testing.T) {
	handler := dns.HandlerFunc(func(writer dns.ResponseWriter, question *dns.Msg) {
		name := question.Question[0].Name
		answer := new(dns.Msg).SetRcode(question, map[string]int{"gone.": dns.RcodeNameError, "failing.": dns.RcodeServerFailure}[name])
		for index := range map[string]int{"123456789012.": 1, "tasks.": 200}[name] {
			header := dns.RR_Header{Name: name, Rrtype: dns.TypeA, Class: dns.ClassINET}
			answer.Answer = append(answer.Answer, &dns.A{Hdr: header, A: net.IPv4(10, 0, 0, byte(250-index))})
		}
		if writer.LocalAddr().Network() == "udp" {
			answer.Truncate(dns.MinMsgSize)
		}
		_ = writer.WriteMsg(answer)
	})
	stream, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Close()
	datagrams, err := net.ListenPacket("udp", stream.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer datagrams.Close()
	go dns.ActivateAndServe(stream, nil, handler)
	go dns.ActivateAndServe(nil, datagrams, handler)
	for host, expected := range map[string]string{"123456789012": "1 true", "tasks": "200 true", "gone": "0 true", "failing": "0 false"} {
		found, isAnswered := queryDNS(stream.Addr().String(), host)
		if fmt.Sprint(len(found), isAnswered) != expected || !slices.IsSortedFunc(found, netip.Addr.Compare) {
			t.Errorf("%s: %v %t", host, found, isAnswered)
		}
	}
}

func TestPeers(t *testing.T) {
	table := `  sl  local_address rem_address   st tx_queue rx_queue
   0: 00000000:1F90 00000000:0000 0A 00000000:00000000
   1: 020A1FAC:B3A2 E50A1FAC:1F40 01 00000000:00000000
   2: 020A1FAC:B3A3 E50A1FAC:1F40 02 00000000:00000000
   3: 020A1FAC:1F90 010A1FAC:D431 01 00000000:00000000
   4: 020A1FAC:B3A4 E60A1FAC:1F40 06 00000000:00000000
`
	peers, err := countPeers(strings.NewReader(table), established, opening)
	if encoded, _ := json.Marshal(peers); err != nil || string(encoded) != `{"172.31.10.1":1,"172.31.10.229":2}` {
		t.Errorf("%s %v", encoded, err)
	}
}
