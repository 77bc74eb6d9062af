package render

// What a template gets of the members. Names and tags are other machines' text, so a value that could add a line or a
// directive never enters the template: a placeholder stands for it. Only functions with a safe result look behind one; see
// also builtins.go. A placeholder that is left in the output tells which member has to be left out.

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"serf-member/internal/group"
	"serf-member/internal/serfrpc"
)

// A word, a version or an image name. A slash stands only between letters or digits, and an @ only before a digest, so that no
// value is an absolute path, leaves a folder, begins a comment, or gives a URL or an address another host or protocol.
var plainStart = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^\w+(([.:-]+|[+~/])\w+)*(@sha256:[0-9a-f]+)?`)
})

// IsPlain reports whether a value is one word without a meaning of its own in the common formats of configuration files.
func IsPlain(value string) bool { return value != "" && plainStart().FindString(value) == value }

// needsEscaping is true for the characters that are special between single quotes in some format.
func needsEscaping(character rune) bool {
	return !unicode.IsPrint(character) || strings.ContainsRune(`'\$`+string(unicode.ReplacementChar), character)
}

// whyUnsafe names a character of a value that is not plain, and the functions that can print it.
func whyUnsafe(value string) string {
	index, functions := strings.IndexFunc(value, needsEscaping), "json, not with quote"
	if index < 0 {
		index, functions = len(plainStart().FindString(value)), "quote or json"
	}
	return fmt.Sprintf("%.1q there is safe only with %s", value[index:], functions)
}

type hiddenValue struct {
	// The name of the member, and why it is left out if the value is printed.
	owner, reason string
	value         string
	// False for an endpoint, which no quoting makes usable.
	mayBeQuoted bool
}

type placeholders struct {
	// Random, so that no member can imitate a placeholder. Like the index after it, it survives any escaping.
	prefix string
	hidden []hiddenValue
	// The placeholders that stand for the index of a member that has none.
	noIndexes []string
}

const indexDigits = 7

func (p *placeholders) hide(hidden hiddenValue) string {
	p.hidden = append(p.hidden, hidden)
	return fmt.Sprintf("%s%0*d", p.prefix, indexDigits, len(p.hidden)-1)
}

// replace substitutes each placeholder in a text for which reveal returns true.
func (p *placeholders) replace(text string, reveal func(hiddenValue) (string, bool)) string {
	parts := strings.Split(text, p.prefix)
	for position, part := range parts[1:] {
		parts[position+1] = p.prefix + part
		index, err := strconv.ParseUint(part[:min(indexDigits, len(part))], 10, 32)
		if err != nil || len(part) < indexDigits || int(index) >= len(p.hidden) {
			continue
		}
		if value, isRevealed := reveal(p.hidden[index]); isRevealed {
			parts[position+1] = value + part[indexDigits:]
		}
	}
	return strings.Join(parts, "")
}

// withComments prints the values that are in comments, where none is worth the loss of its member. They are made plain first,
// which is also safe in a format that has no such comments. A member's own # is always within quotes.
func (p *placeholders) withComments(text string) string {
	if !strings.Contains(text, p.prefix) {
		return text
	}
	commentStart := regexp.MustCompile(`^(([^"']|"([^"\\]|\\.)*"|'[^']*')*?\s)??(#|//)`)
	special := regexp.MustCompile(`[^\w.-]|^[.-]|[.-]$`)
	var result strings.Builder
	for line := range strings.Lines(text) {
		if start := commentStart.FindString(line); start != "" {
			line = start + p.replace(line[len(start):], func(hidden hiddenValue) (string, bool) {
				return special.ReplaceAllString(hidden.value, "_"), true
			})
		}
		result.WriteString(line)
	}
	return result.String()
}

// An absent value is false for `if`, `with` and `or`, which takes an empty list. It prints as the placeholder that it keeps
// beyond its length.
type absent []string

func (a absent) String() string               { return a[:1][0] }
func (a absent) MarshalText() ([]byte, error) { return []byte(a.String()), nil }

// text keeps a function's result false if it consists of absent values.
func (p *placeholders) text(result string) any {
	if result != "" && p.unguarded(result) == "" {
		return absent{result}[:0]
	}
	return result
}

// guard returns what a template gets for a member's text.
func (p *placeholders) guard(owner, what, value string) any {
	switch {
	case IsPlain(value):
		return value
	case value == "":
		return absent{p.hide(hiddenValue{owner, "it has no " + what, "", true})}[:0]
	}
	return p.hide(hiddenValue{owner, fmt.Sprintf("its %s is %.60q, and %s", what, value, whyUnsafe(value)), value, true})
}

// noIndex returns the index of a member without a host name. It differs from every number, and is neither less nor greater.
func (p *placeholders) noIndex(hostname absent) absent {
	p.noIndexes = append(p.noIndexes, hostname.String())
	return hostname
}

func (p *placeholders) isNoIndex(value any) bool {
	missing, isAbsent := value.(absent)
	return isAbsent && slices.Contains(p.noIndexes, missing.String())
}

// comparesNoIndex reports whether one value is a number, and the other the index of a member that has none.
func (p *placeholders) comparesNoIndex(a, b any) bool {
	_, isANumber := a.(int)
	_, isBNumber := b.(int)
	return isANumber && p.isNoIndex(b) || isBNumber && p.isNoIndex(a)
}

type templateTags map[string]any

// A templateMember has no unguarded text, not even in private fields, which printf would show.
type templateMember struct {
	Name, Group, Hostname, Index, Endpoint, Port any
	Address                                      string
	Ready                                        bool
	Tags                                         templateTags
	tag                                          func(key any) any
}

// hostnameOf is empty for the seed, the host agent and members of other stacks. The names of a stack's joiners differ only in
// the part GROUP-INDEX, and so do their host names.
func (r Request) hostnameOf(name string) string {
	self := slices.IndexFunc(r.Members, func(m serfrpc.Member) bool { return m.Name == r.Self })
	if self < 0 {
		return ""
	}
	ownPart := fmt.Sprintf("%s-%d", r.Members[self].Tags[group.RoleTag], group.IndexOf(r.Hostname))
	start := strings.LastIndex(r.Self, ownPart)
	if start < 0 {
		return ""
	}
	part, hasPrefix := strings.CutPrefix(name, r.Self[:start])
	part, hasSuffix := strings.CutSuffix(part, r.Self[start+len(ownPart):])
	if !hasPrefix || !hasSuffix || group.IndexOf(part) == 0 {
		return ""
	}
	return strings.TrimSuffix(r.Hostname, ownPart) + part
}

// describe takes the port of the member's group, or zero.
func (p *placeholders) describe(source serfrpc.Member, hostname string, groupPort uint16, network netip.Prefix) *templateMember {
	name, tags := source.Name, source.Tags
	address, _ := netip.ParseAddrPort(source.Addr)
	m := &templateMember{
		Name:    p.guard(name, "name", name),
		Address: address.Addr().String(),
		Ready:   tags[group.ReadyTag] != "false",
		Tags:    templateTags{},
		tag: func(key any) any {
			text := fmt.Sprint(p.unguarded(key))
			return p.guard(name, fmt.Sprintf("tag %.60q", text), tags[text])
		},
	}
	m.Hostname = p.guard(name, "host name in this stack", hostname)
	if m.Index = group.IndexOf(hostname); hostname == "" {
		m.Index = p.noIndex(m.Hostname.(absent))
	}
	m.Group = m.tag(group.RoleTag)
	// In order, because a template visits the keys in the order of their placeholders.
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		m.Tags[fmt.Sprint(p.guard(name, "key of a tag", key))] = m.tag(key)
	}
	// Any other address would let a member direct requests to a third machine, or to this container's loopback.
	endpoint, err := netip.ParseAddrPort(tags[group.EndpointTag])
	// Only a member of this stack has a host name. Another stack may use the same subnet for other containers.
	isPrivate := hostname != "" && !network.Contains(address.Addr()) && network.Contains(endpoint.Addr())
	if isPrivate {
		m.Address = endpoint.Addr().String()
	}
	if err != nil || endpoint.Addr().String() != m.Address || endpoint.Port() == 0 {
		endpoint = netip.AddrPortFrom(address.Addr(), groupPort)
	}
	if endpoint.Port() != 0 {
		m.Endpoint, m.Port = endpoint.String(), strconv.Itoa(int(endpoint.Port()))
		return m
	}
	reason := "it has no endpoint, which takes a workload with a port"
	if value := tags[group.EndpointTag]; value != "" {
		reason = fmt.Sprintf("its endpoint is %.60q, which is not its own address with a port; a workload of another stack needs advertisePort", value)
	}
	m.Endpoint = absent{p.hide(hiddenValue{owner: name, reason: reason})}[:0]
	m.Port = m.Endpoint
	return m
}

func (m *templateMember) Tag(key any) any { return m.tag(key) }

// MarshalJSON omits a missing endpoint, for which the member would be left out.
func (m *templateMember) MarshalJSON() ([]byte, error) {
	fields := map[string]any{"Name": m.Name, "Group": m.Group, "Address": m.Address, "Ready": m.Ready, "Tags": m.Tags}
	if _, isAbsent := m.Endpoint.(absent); !isAbsent {
		fields["Endpoint"], fields["Port"] = m.Endpoint, m.Port
	}
	return json.Marshal(fields)
}

type memberList []*templateMember

func (l memberList) Names() []any { return l.each(func(m *templateMember) any { return m.Name }) }
func (l memberList) Hostnames() []any {
	return l.each(func(m *templateMember) any { return m.Hostname })
}
func (l memberList) Addresses() []any {
	return l.each(func(m *templateMember) any { return m.Address })
}
func (l memberList) Endpoints() []any {
	return l.each(func(m *templateMember) any { return m.Endpoint })
}

func (l memberList) each(valueOf func(*templateMember) any) []any {
	values := []any{}
	for _, m := range l {
		values = append(values, valueOf(m))
	}
	return values
}

// templateFields are the fields and methods of templateMember and memberList.
var templateFields = strings.Fields("Name Group Hostname Index Address Endpoint Port Ready Tag Tags Names Hostnames Addresses Endpoints")

// toJSON also escapes what ends a line in YAML, and what is special between the single quotes of quote.
func (p *placeholders) toJSON(value any) (string, error) {
	encoded, err := json.Marshal(value)
	return p.replace(string(encoded), func(hidden hiddenValue) (string, bool) {
		inQuotes, _ := json.Marshal(hidden.value)
		var escaped strings.Builder
		for _, character := range string(inQuotes[1 : len(inQuotes)-1]) {
			if character <= 0xffff && (!unicode.IsPrint(character) || character == '\'' || character == '$') {
				fmt.Fprintf(&escaped, `\u%04x`, character)
			} else {
				escaped.WriteRune(character)
			}
		}
		return escaped.String(), hidden.mayBeQuoted
	}), err
}

// quote reveals only values that need no escaping, since shells, HAProxy, nginx and YAML each escape in their own way.
func (p *placeholders) quote(value any) (string, error) {
	text := fmt.Sprint(value)
	if strings.Contains(text, "'") {
		return "", fmt.Errorf("%.60q already has a single quote", text)
	}
	return "'" + p.replace(text, func(hidden hiddenValue) (string, bool) {
		return hidden.value, hidden.mayBeQuoted && !strings.ContainsFunc(hidden.value, needsEscaping)
	}) + "'", nil
}

// unguarded returns a value for comparisons, whose results are safe.
func (p *placeholders) unguarded(value any) any {
	switch value.(type) {
	case string, absent:
		return p.replace(fmt.Sprint(value), func(hidden hiddenValue) (string, bool) { return hidden.value, true })
	}
	return value
}

// equal replaces the built-in eq, which would compare placeholders.
func (p *placeholders) equal(value any, candidates ...any) (bool, error) {
	for _, candidate := range candidates {
		if p.comparesNoIndex(value, candidate) {
			continue
		}
		value, candidate := p.unguarded(value), p.unguarded(candidate)
		if fmt.Sprintf("%T", value) != fmt.Sprintf("%T", candidate) {
			return false, fmt.Errorf("%T and %T cannot be compared", value, candidate)
		}
		if value == candidate {
			return true, nil
		}
	}
	return false, nil
}
