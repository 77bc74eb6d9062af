package metrics

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"unicode/utf8"

	"serf-member/internal/expect"
	"serf-member/internal/serfrpc"
)

const scrape = "GET /metrics HTTP/1.1\r\nHost: seed\r\n\r\n"

func TestDeclaredMembersAreComparedWithLiveOnes(t *testing.T) {
	text := Snapshot{
		Declared: map[string][]string{"web": {"a", "b", "c", "d"}},
		Members: []serfrpc.Member{
			{Name: "a", Status: "alive", Tags: map[string]string{"role": "private", "private": "private", "failing-templates": "2"}},
			{Name: "b", Status: "alive", Tags: map[string]string{"ready": "false", "failing-templates": "private"}},
			{Name: "c", Status: "left", Tags: map[string]string{"ready": "true"}},
			{Name: "guest", Status: "alive", Tags: map[string]string{"role": "web"}},
		},
		Stats: serfrpc.Stats{Serf: map[string]string{"health_score": "3", "query_queue": "7"}},
	}.format()
	for _, line := range []string{
		`serf_group_members_declared{group="web"} 4`,
		`serf_group_members_alive{group="web"} 2`,
		`serf_member_status{group="web",member="c",status="alive"} 0`,
		`serf_member_status{group="web",member="c",status="left"} 1`,
		`serf_member_status{group="web",member="d",status="missing"} 1`,
		`serf_member_ready{group="web",member="a"} 1`,
		`serf_member_ready{group="web",member="b"} 0`,
		`serf_member_ready{group="web",member="c"} 0`,
		`serf_member_failing_templates{group="web",member="a"} 2`,
		`serf_other_member_status{member="guest",status="alive"} 1`,
		`serf_other_members{status="alive"} 1`,
		`serf_agent_health_score 3`,
		`serf_agent_queued_messages{queue="query"} 7`,
	} {
		expect.Text(t, text, "\n"+line+"\n")
	}
	expect.Equal(t, "a free tag is exposed", strings.Contains(text, "private"), false)
}

func TestOtherMembersAreBoundedAndFailedOnesComeFirst(t *testing.T) {
	members := []serfrpc.Member{{Name: "z", Status: "failed"}, {Name: strings.Repeat("long", 33), Status: "failed"}}
	for index := range 1000 {
		members = append(members, serfrpc.Member{Name: fmt.Sprint(index), Status: "alive"})
	}
	text := Snapshot{Members: members}.format()
	expect.Equal(t, "named members", strings.Count(text, "serf_other_member_status{"), 256)
	expect.Equal(t, "the long name is there", strings.Contains(text, "long"), false)
	for _, part := range []string{`{member="z",status="failed"} 1`, `{status="failed"} 2`, `{status="alive"} 1000`} {
		expect.Text(t, text, part)
	}
}

func randomText(random *rand.Rand, pieces ...string) (text string) {
	for range random.IntN(6) {
		text += pieces[random.IntN(len(pieces))]
	}
	return text
}

func TestEachNameIsOneLabelOfItsOwn(t *testing.T) {
	random, names := rand.New(rand.NewPCG(1, 2)), map[string]string{}
	valid := regexp.MustCompile(`^member="([^"\\\p{C}]|\\["\\])*"$`)
	for range 5000 {
		name := randomText(random, `"`, `\`, "\n", "n", "\xff", "\xfe", "xff", "} 1", "é", "\u202e", "\x00")
		text := label("member", name)
		if other, isTaken := names[text]; isTaken && other != name || !valid.MatchString(text) || !utf8.ValidString(text) {
			t.Fatalf("%q becomes %s", name, text)
		}
		names[text] = name
	}
}

func TestOnlyAScrapeGetsMetrics(t *testing.T) {
	random, s := rand.New(rand.NewPCG(1, 2)), server{read: func() (Snapshot, error) { return Snapshot{}, nil }}
	isScrape := regexp.MustCompile(`^GET /metrics[ ?]`)
	for range 5000 {
		request := randomText(random, "GET ", "POST ", "/metrics", " HTTP/1.1", "?", "\r\n", "\xff", strings.Repeat("x", maxRequestSize))
		if got := string(s.answer(strings.NewReader(request))); strings.HasPrefix(got, "HTTP/1.1 200") != isScrape.MatchString(request) {
			t.Fatalf("%.80q gets %.20q", request, got)
		}
	}
}

func TestAFailedReadIsNoEmptyCluster(t *testing.T) {
	s := server{read: func() (Snapshot, error) { return Snapshot{}, errors.New("no agent") }}
	expect.Text(t, string(s.answer(strings.NewReader(scrape))), "HTTP/1.1 503 ")
}

func TestSlowAndBusyScrapersDoNotReachTheAgent(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	expect.NoError(t, err)
	var reads atomic.Int64
	go Serve(listener, func() (Snapshot, error) {
		reads.Add(1)
		return Snapshot{}, nil
	})
	send := func(request string) net.Conn {
		connection, err := net.Dial("tcp", listener.Addr().String())
		expect.NoError(t, err)
		t.Cleanup(func() { connection.Close() })
		connection.SetDeadline(time.Now().Add(time.Minute))
		io.WriteString(connection, request)
		return connection
	}
	for range maxConnections {
		send("GET /met")
	}
	get := func() {
		answer, _ := io.ReadAll(send(scrape))
		expect.Text(t, string(answer), "serf_agent_health_score 0")
	}
	get()
	begun := time.Now()
	for range 50 {
		get()
	}
	if took := time.Since(begun); took < 40*acceptInterval || reads.Load() > 2+int64(took/cacheTime) {
		t.Errorf("50 scrapes took %v and %d reads", took, reads.Load())
	}
}
