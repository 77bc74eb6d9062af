package render

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/template"

	"serf-member/internal/expect"
	"serf-member/internal/group"
	"serf-member/internal/serfrpc"
)

// listed returns a live member at 10.0.0.HOST, with the given keys and values as further tags.
func listed(name, role string, host int, tags ...string) serfrpc.Member {
	m := serfrpc.Member{Name: name, Addr: fmt.Sprintf("10.0.0.%d:7946", host), Status: "alive", Tags: map[string]string{group.RoleTag: role}}
	for pair := range slices.Chunk(tags, 2) {
		m.Tags[pair[0]] = pair[1]
	}
	return m
}

var sampleMembers = []serfrpc.Member{
	listed("lb-1", "lb", 9, "note", "a b"),
	listed("web-1", "web", 1, "endpoint", "10.0.0.1:80", "dc", "eu west", "weight", "5"),
	listed("web-2", "web", 2, "endpoint", "10.0.0.2:81", "dc", "us", "ready", "true"),
	listed("web-3", "web", 3, "endpoint", "127.0.0.1:7373", "dc", "it's", "ready", "false"),
}

func TestWhatTemplatesRender(t *testing.T) {
	const noEndpoint = "it has no endpoint, which takes a workload with a port"
	const hasSpace = `its tag "dc" is "eu west", and " " there is safe only with quote or json`
	const foreignEndpoint = `its endpoint is "127.0.0.1:7373", which is not its own address with a port; a workload of another stack needs advertisePort`
	for _, test := range []struct {
		text, want string
		leftOut    map[string]string
	}{
		{`{{ range members "web" }}{{ .Name }} {{ .Address }} {{ .Port }},{{ end }}`, "web-1 10.0.0.1 80,web-2 10.0.0.2 81,", nil},
		{`{{ range allMembers "web" }}{{ .Ready }} {{ end }}`, "true true false ", nil},
		{`{{ (members).Names | join "," }} {{ (members "lb" "none").Addresses | json }}`, `lb-1,web-1,web-2 ["10.0.0.9"]`, nil},
		{`{{ json (members "none").Endpoints }} {{ len (allMembers self.Group) }}`, "[] 1", nil},
		{`{{ range members }}{{ if ne . self }}{{ or (.Tag "weight") 1 }} {{ end }}{{ end }}`, "5 1 ", nil},
		{`{{ range members }}{{ if eq (.Tag "dc") "" "eu west" }}{{ .Name }} {{ end }}{{ end }}`, "lb-1 web-1 ", nil},
		{`{{ range members }}{{ with .Endpoint }}{{ . }} {{ end }}{{ end }}`, "10.0.0.1:80 10.0.0.2:81 ", nil},
		{`{{ range allMembers }}{{ json (.Tag "dc") }}{{ end }}`, `"""eu west""us""it\u0027s"`, nil},
		{`{{ range members "web" }}{{ slice .Name (len "web-") }} {{ end }}`, "1 2 ", nil},
		{`{{ (allMembers | withTag "dc" "eu west").Names }} {{ len (allMembers | withTag "weight" 5) }} {{ len (members | withTag "dc" "") }}`, "[web-1] 1 1", nil},
		{`{{ with members "web" | withTag "dc" "us" | first }}{{ .Address }}{{ end }} {{ first (members "web").Names }}`, "10.0.0.2 web-1", nil},
		{`{{ with members "web" | withTag "dc" "mars" | first }}{{ .Address }}{{ else }}none{{ end }}{{ first (members "none").Names }}`, "none", nil},
		{`{{ (first (members "web")).Tag "dc" }}`, "us", map[string]string{"web-1": hasSpace}},
		{`{{ json self }}`, `{"Address":"10.0.0.9","Group":"lb","Name":"lb-1","Ready":true,"Tags":{"note":"a b","role":"lb"}}`, nil},
		{`{{ range members "web" }}{{ .Tag "dc" }}{{ end }}`, "us", map[string]string{"web-1": hasSpace}},
		{`{{ range members "web" }}{{ .Tag "weight" }}{{ end }}`, "5", map[string]string{"web-2": `it has no tag "weight"`}},
		{`{{ range allMembers "web" }}{{ printf "dc=%s" (.Tag "dc") | quote }}{{ end }}`, "'dc=eu west''dc=us'", map[string]string{"web-3": `its tag "dc" is "it's", and "'" there is safe only with json, not with quote`}},
		{`{{ range members }}{{ len (.Tag "dc") }} {{ lt (.Tag "dc") "m" }},{{ end }}`, "0 true,7 true,2 false,", nil},
		{`{{ range members "web" }}{{ slice (.Tag "dc") 0 1 }}{{ end }}`, "u", map[string]string{"web-1": hasSpace}},
		{`{{ range members "web" }}{{ or (index .Tags "weight") 1 }} {{ eq (index .Tags "weight") "5" }},{{ end }}`, "5 true,1 false,", nil},
		{`{{ json (allMembers).Endpoints }}`, `["10.0.0.1:80","10.0.0.2:81"]`, map[string]string{"lb-1": noEndpoint, "web-3": foreignEndpoint}},
	} {
		result := Execute(Request{Text: test.text, Members: sampleMembers, Self: "lb-1"})
		expect.Equal(t, test.text, fmt.Sprint(result.Error, result.Content, result.LeftOut), fmt.Sprint(test.want, test.leftOut))
	}
}

func TestVersionsAndImageNamesArePlain(t *testing.T) {
	digest := "@sha256:" + strings.Repeat("0f", 32)
	for _, value := range []string{"1.2.3+b5", "v1.0.0-rc.1+a.b", "1:2.3~rc1-1+deb12u1", "a__b--c", "fd00::1", "ghcr.io/a/b:1", "host:5000/a:1" + digest, "a/b:1@sha256:0f3a"} {
		expect.Equal(t, value, IsPlain(value), true)
	}
	for _, value := range []string{"", "a\n", "/etc/a", "a/../b", "a//b", "unix:/a", "http://a", "80@host", "fd@3", "+a", "~a", "a/", "-a", "a b", "é"} {
		expect.Equal(t, value, IsPlain(value), false)
	}
}

func TestTheReasonNamesTheUnsafeCharacter(t *testing.T) {
	for value, want := range map[string]string{"/etc": `"/"`, "a//b": `"/"`, "80@host": `"@"`, "a,b": `","`, "é": `"é"`, "a b\n": `"\n"`} {
		expect.Text(t, whyUnsafe(value), want+" there is safe only with")
	}
}

func TestNoValueInACommentCostsAServer(t *testing.T) {
	members := []serfrpc.Member{listed("a", "web", 1, "v", "1.2 (beta)\nserver b\\", "q", "x #"), listed("b", "web", 2, "q", "y")}
	for text, want := range map[string]string{
		`{{ range members }}server {{ quote .Name }} # {{ .Tag "v" }}` + "\n{{ end }}": "server 'a' # 1.2__beta__server_b_\nserver 'b' # \n",
		`# {{ self.Tag "v" }} # {{ self.Tag "q" }}`:                                    "# 1.2__beta__server_b_ # x__",
		// Neither a member nor a string begins a comment.
		`{{ range members }}{{ json (.Tag "q") }} {{ quote (.Tag "q") }} {{ .Tag "q" }}{{ end }}`: `"y" 'y' y`,
		`{{ range members }}"a # {{ .Tag "q" }}" a#{{ .Tag "q" }}{{ end }}`:                       `"a # y" a#y`,
	} {
		result := Execute(Request{Text: text, Members: members, Self: "a"})
		expect.Equal(t, text, result.Error+result.Content, want)
	}
}

func TestUnsafeValuesNeverEmptyAFile(t *testing.T) {
	const servers = `{{ range members "web" }}{{ .Name }} {{ .Tag "v" }},{{ end }}`
	members := []serfrpc.Member{listed("a", "web", 1, "v", "1 2"), listed("b", "web", 2), listed("c", "api", 3)}
	result := Execute(Request{Text: servers, Members: members})
	expect.Equal(t, "the error", result.Error, `every member would be left out, such as "a" (its tag "v" is "1 2", and " " there is safe only with quote or json)`)
	result = Execute(Request{Text: servers + `{{ (members "api").Names }}`, Members: members})
	expect.Equal(t, "a file with another group", result.Error+result.Content, "[c]")
	result = Execute(Request{Text: servers + "none", Members: members[1:]})
	expect.Equal(t, "a file whose members only lack a tag", result.Error+result.Content, "none")
}

func TestAMemberWithoutAUsableEndpointHasThePortOfItsGroup(t *testing.T) {
	ports := map[string]uint16{"lb": 8000, "web": 9000}
	result := Execute(Request{Text: `{{ (allMembers).Endpoints | join " " }}`, Members: sampleMembers, Ports: ports})
	expect.Equal(t, "the endpoints", result.Content, "10.0.0.9:8000 10.0.0.1:80 10.0.0.2:81 10.0.0.3:9000")
}

func TestAMemberThatCausesAnErrorIsLeftOut(t *testing.T) {
	members := []serfrpc.Member{listed("a", "web", 1, "v", "ab"), listed("bb", "web", 2), listed("cc", "web", 3, "v", "c")}
	for _, test := range []struct{ text, want, leftOut, reason string }{
		{`{{ range members }}{{ .Name }}{{ with .Tag "v" }}{{ slice . 0 2 }}{{ end }},{{ end }}`, "aab,bb,", "cc", "line 1:52: at <slice . 0 2>: error calling slice: index out of range: 2"},
		{`{{ range $m := members }}{{ range .Tags }}{{ index . 2 }}{{ end }}{{ end }}`, "98", "a cc", "index out of range"},
		{`{{ range members }}{{ gt (or (.Tag "v") 1) 0 }}{{ end }}`, "true", "a cc", "incompatible types"},
		{`{{ range (members).Names }}{{ slice . 0 2 }}{{ end }}`, "bbcc", "a", "index out of range"},
	} {
		result := Execute(Request{Text: test.text, Members: members})
		expect.Equal(t, test.text, result.Error+result.Content, test.want)
		expect.Equal(t, "left out", strings.Join(slices.Sorted(maps.Keys(result.LeftOut)), " "), test.leftOut)
		for _, reason := range result.LeftOut {
			expect.Text(t, reason, test.reason)
		}
	}
	// These are the template's errors, or of no one member.
	for _, text := range []string{
		`{{ range members }}{{ slice .Name 0 9 }}{{ end }}`,
		`{{ range members | atLeast 1 }}{{ slice .Name 0 9 }}{{ end }}`,
		`{{ range members }}{{ break }}{{ end }}{{ index members 9 }}`,
		`{{ range $m := members }}{{ range members }}{{ if ne . $m }}{{ slice $m.Name 0 2 }}{{ end }}{{ end }}{{ end }}`,
	} {
		result := Execute(Request{Text: text, Members: members})
		expect.Text(t, result.Error, "index out of range")
		expect.Equal(t, text, fmt.Sprint(result.Content, len(result.LeftOut)), "0")
	}
}

func TestTheErrorsOfTemplates(t *testing.T) {
	for text, want := range map[string]string{
		"\n{{ range members }}":                             "line 2: unexpected EOF",
		"\n\n{{ servers }}":                                 `line 3: function "servers" not defined`,
		"{{ if false }}\n{{ self.Adress }}{{ end }}":        "line 2:7: there is no field .Adress; the fields are .Name, ",
		`{{ define "a" }}{{ $.IP }}{{ end }}`:               "there is no field .IP",
		"{{ range members }}{{ .Tags.dc }}{{ end }}":        `write .Tag "dc" instead of .Tags.dc`,
		"{{ .Name }}":                                       "line 1:3: at <.Name>: can't evaluate field Name",
		`{{ first self.Name }}`:                             "it takes a list",
		`{{ (first (members "none")).Address }}`:            "can't evaluate field Address",
		`{{ eq self.Name 1 }}`:                              "string and int cannot be compared",
		`{{ self.Tag "note" | quote | quote }}`:             "already has a single quote",
		`{{ self.Tag "note" }}`:                             `this member itself is unusable: its tag "note" is "a b"`,
		`{{ members "web" | atLeast 3 | len }}`:             "it has 2 of the 3 members that it needs",
		`{{ (allMembers "web" | atLeast 3).Endpoints }}`:    "it has 2 of the 3 members that it needs",
		`{{ range 2000 }}{{ printf "%1000s" "" }}{{ end }}`: "it was stopped after writing 1 MiB",
	} {
		result := Execute(Request{Text: text, Members: sampleMembers, Self: "lb-1"})
		expect.Text(t, result.Error, want)
		expect.Equal(t, "the content of "+text, result.Content, "")
	}
}

var (
	plainWord    = `\w(?:[\w.:+~/-]*\w)?`
	serverLine   = regexp.MustCompile(`^server ` + plainWord + ` 10\.0\.0\.7:\d+ ` + plainWord + `\n$`)
	quotedLine   = regexp.MustCompile(`^'[^'\\$\pC\x{2028}\x{2029}]*'\n$`)
	anyWords     = regexp.MustCompile(`^[\w.:+~/,%!=()\[\]{}<>*"& -]*\n$`)
	commentLine  = regexp.MustCompile(`^(#|"a" //)( (` + plainWord + `)?){1,3}\n$`)
	lineBreaking = regexp.MustCompile(`[\p{Cc}\x{2028}\x{2029}]`)
)

// expectContained holds the invariant: whatever one member says, the file has the other members as they are, and at most
// one more line of the template's own form. A member without that line is reported.
func expectContained(t *testing.T, name, key, value, endpoint string) {
	honest := listed("honest", "web", 1, "endpoint", "10.0.0.1:80", "dc", "eu")
	hostile := listed(name, "web", 7, key, value, "dc", value, "endpoint", endpoint, "role", "web", "ready", "true")
	if name == honest.Name {
		return
	}
	lineOf := func(line string) string {
		text := `{{ range members "web" }}` + line + "\n{{ end }}"
		alone := Execute(Request{Text: text, Members: []serfrpc.Member{honest}})
		result := Execute(Request{Text: text, Members: []serfrpc.Member{honest, hostile}})
		rest, hasHonest := strings.CutPrefix(result.Content, alone.Content)
		_, isReported := result.LeftOut[name]
		if result.Error != "" || alone.Content == "" || !hasHonest || isReported != (rest == "") || len(result.LeftOut) > 1 {
			t.Fatalf("%s with %q gives %+v", line, hostile, result)
		}
		return rest
	}
	for line, form := range map[string]*regexp.Regexp{
		`server {{ .Name }} {{ .Endpoint }} {{ .Tag "dc" }}`: serverLine,
		`{{ quote .Name }}`:                        quotedLine,
		`{{ .Tag "dc" | printf "dc=%s" | quote }}`: quotedLine,
		`{{ .Tags }} {{ printf "%q %d %#v" .Name .Name .Tags }}{{ range $key, $_ := .Tags }} {{ $key }}{{ end }}`: anyWords,
	} {
		if got := lineOf(line); got != "" && !form.MatchString(got) {
			t.Fatalf("%s with %q gives %q", line, hostile, got)
		}
	}
	// A function gives what Go's own gives for the real value, or the member is left out.
	for _, call := range []string{
		`len $v`, `lt $v "m"`, `le $v "m"`, `gt $v "m"`, `ge "m" $v`, `slice $v 0 1`, `slice $v 1`, `index $v 0`, `html $v`, `js $v`,
		`urlquery $v`, `printf "%.3s" $v`, `printf "%x" $v`, `printf "%40s" $v`, `printf "%q" $v`, `printf "%s-%d" $v 1`,
		`printf (print "%" $v)`, `len (print $v 1)`, `not (print $v)`, `not (printf "%s" $v)`, `printf "%.1s" .Tags`,
	} {
		var real strings.Builder
		err := template.Must(template.New("").Parse(`{{ $v := .Tags.dc }}{{ `+call+` }}`)).Execute(&real, hostile)
		got, decoded := lineOf(`{{ $v := .Tag "dc" }}{{ json (print (`+call+`)) }}`), ""
		if got != "" && (err != nil || json.Unmarshal([]byte(got), &decoded) != nil || decoded != string([]rune(real.String()))) {
			t.Fatalf("%s with %q gives %s, want %q", call, hostile, got, real.String())
		}
	}
	for _, comment := range []string{`# {{ .Name }} {{ .Tag "dc" }} {{ .Endpoint }}`, `"a" // {{ .Tag "dc" }}`} {
		if got := lineOf(comment); !commentLine.MatchString(got) {
			t.Fatalf("%s with %q gives %q", comment, hostile, got)
		}
	}
	expect.Equal(t, "a line without its text", lineOf(`{{ .Address }}`), "10.0.0.7\n")
	var decoded string
	encoded := strings.TrimSuffix(lineOf(`{{ json (.Tag "dc") }}`), "\n")
	// A conversion to runes replaces invalid bytes as JSON does.
	if json.Unmarshal([]byte(encoded), &decoded) != nil || decoded != string([]rune(value)) || lineBreaking.MatchString(encoded) {
		t.Fatalf("json of %q gives %q", value, encoded)
	}
	if whole := lineOf(`{{ json . }}`); !json.Valid([]byte(whole)) || lineBreaking.MatchString(whole[:len(whole)-1]) {
		t.Fatalf("json of %q gives %q", hostile, whole)
	}
}

func TestNoMemberCanAddALine(t *testing.T) {
	parts := strings.Split("a|b1|_|.|:|-| |\t|\n|\r|\x00|\x1b|\x7f|\u0085|\u2028|\u202e|\xff|é|😀|'|\"|\\|#|;|{|}|$|,|=|/|+|~|@| #|%s|unusable|10.0.0.7:|80", "|")
	random := rand.New(rand.NewPCG(11, 12))
	text := func() (text string) {
		// Often plain, so that one bad value is not hidden by another.
		choices := parts[:[]int{2, 6, len(parts), len(parts)}[random.IntN(4)]]
		for range random.IntN(4) {
			text += choices[random.IntN(len(choices))]
		}
		return text
	}
	for _, part := range parts {
		expectContained(t, "a"+part+"b", "key", "value", "10.0.0.7:80")
		expectContained(t, "name", "key", "a"+part+"b", "10.0.0.7:80")
		expectContained(t, "name", "a"+part+"b", "value", "10.0.0.7:80"+part)
	}
	for range 100 {
		expectContained(t, text(), text(), text(), []string{"10.0.0.7:80", "10.0.0.7:" + text(), text()}[random.IntN(3)])
	}
}

// Run it with: go test -run '^$' -fuzz FuzzMemberText
func FuzzMemberText(f *testing.F) {
	f.Add("web-1", "zone", "eu west", "10.0.0.7:80")
	f.Add("web\nserver", "a=b", "x'\n#", "[::ffff:10.0.0.7%\n]:80")
	f.Fuzz(expectContained)
}

func TestOnlyTheJoinersOfThisStackHaveAHostNameAndAnIndex(t *testing.T) {
	for _, test := range []struct{ prefix, suffix, hostPrefix string }{{"serf-dev-", "", ""}, {"db-1-", ".s123456", ""}, {"shop-dev-app-", "", "App-"}} {
		own := func(name, role string) serfrpc.Member { return listed(test.prefix+name+test.suffix, role, 1) }
		members := []serfrpc.Member{
			own("db-1", "db"), own("my-web-12", "my-web"), own("seed", "seed"), own("a\nb-3", "db"),
			listed(test.prefix+"db-2.s654321", "db", 2), listed("guest-4", "db", 3),
		}
		text := `{{ (members).Hostnames | join "," }}{{ range members }} {{ .Index }} {{ le .Index count }}{{ end }}`
		result := Execute(Request{Text: text, Members: members, Self: members[0].Name, Hostname: test.hostPrefix + "db-1", Count: 3})
		expect.Equal(t, test.prefix, result.Error+result.Content, fmt.Sprintf("%sdb-1,%[1]smy-web-12 1 true 12 false", test.hostPrefix))
	}
}

func TestAGuestStaysWhenItsIndexIsCompared(t *testing.T) {
	members := []serfrpc.Member{listed("serf-a-web-1", "web", 1), listed("guest", "web", 2)}
	text := `{{ range members }}{{ .Name }} {{ ne .Index 1 }} {{ eq self.Index .Index }} {{ lt .Index 2 }},{{ end }}`
	result := Execute(Request{Text: text, Members: members, Self: "serf-a-web-1", Hostname: "web-1"})
	expect.Equal(t, "content", result.Error+result.Content, "serf-a-web-1 false true true,guest true false false,")
	expect.Equal(t, "left out", len(result.LeftOut), 0)
}

func TestOnlyAMemberOfTheOwnStackIsReachedOnTheOwnNetwork(t *testing.T) {
	members := []serfrpc.Member{
		listed("serf-a-lb-1.s1", "lb", 1),
		listed("serf-a-web-1.s1", "web", 1, "endpoint", "172.30.0.3:80"),
		listed("serf-a-web-2.s1", "web", 1, "endpoint", "10.0.0.1:25003"),
		listed("serf-a-web-3.s1", "web", 1, "endpoint", "172.31.0.3:80"),
		listed("serf-a-web-1.s2", "web", 2, "endpoint", "172.30.0.3:80"),
	}
	result := Execute(Request{
		Text:    `{{ range members "web" }}{{ .Endpoint }}={{ .Address }}:{{ .Port }} {{ end }}`,
		Members: members, Self: "serf-a-lb-1.s1", Hostname: "lb-1", Network: netip.MustParsePrefix("172.30.0.0/24"),
	})
	expect.Equal(t, "the content", result.Content, "172.30.0.3:80=172.30.0.3:80 10.0.0.1:25003=10.0.0.1:25003 ")
	expect.Equal(t, "how many are left out", len(result.LeftOut), 2)
}
