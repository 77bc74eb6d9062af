// Package render turns a template and a list of members into text, without any I/O.
package render

// The language of templates: Go's text/template with the functions of docs/cluster/templates.md.

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"text/template"

	"serf-member/internal/group"
	"serf-member/internal/serfrpc"
)

const maxRenderedSize = 1 << 20

type Request struct {
	Text string
	// The live members in their order, and the name of this one.
	Members []serfrpc.Member
	Self    string
	// This member's host name, and the declared count of its group.
	Hostname string
	Count    int
	// By group, for members without a usable tag endpoint.
	Ports map[string]uint16
	// The network of this member's container. With advertise, the members of its stack may have their endpoints there.
	Network netip.Prefix
	// Whether the members only stand in for real ones, to find a template's errors. They are then in every group.
	IsTrial bool
}

type Result struct {
	Content string
	// Why members are missing from the content, by their names.
	LeftOut map[string]string
	// Empty if there is content.
	Error string
	// Whether the template has called atLeast, and whether that is the cause of the error.
	HasMinimum, LacksMembers bool
}

// A rendering executes one template for one list of members.
type rendering struct {
	Request
	Result
	*placeholders
	described memberList
	loops     loops
	// The values that this execution has printed, or has passed to a function that cannot take them.
	unusable []hiddenValue
	// Whether this execution has listed any member.
	hasMembers bool
}

// Execute has no limit on time or memory; see renderWithLimits.
func Execute(request Request) Result {
	r := &rendering{Request: request, placeholders: &placeholders{prefix: fmt.Sprintf("unusable%016x", rand.Uint64())}}
	r.LeftOut, r.loops.owners = map[string]string{}, map[any]string{}
	for _, source := range r.Members {
		m := r.describe(source, r.hostnameOf(source.Name), r.Ports[source.Tags[group.RoleTag]], r.Network)
		r.described = append(r.described, m)
		for _, element := range []any{m, fmt.Sprint(m.Name), fmt.Sprint(m.Hostname), fmt.Sprint(m.Endpoint)} {
			r.loops.owners[element] = source.Name
		}
	}
	if err := r.run(); err != nil {
		r.Error = describeTemplateError(err)
	}
	return r.Result
}

func describeTemplateError(err error) string {
	// The template has no name, so text/template writes "template: :LINE:".
	return strings.NewReplacer("template: :", "line ", `executing "" at `, "at ").Replace(err.Error())
}

func (r *rendering) run() error {
	parsed, err := template.New("").Option("missingkey=error").Funcs(r.guardedBuiltins()).Funcs(r.functions()).Parse(r.Text)
	if err != nil {
		return err
	}
	for _, part := range parsed.Templates() {
		if err := r.inspect(part.Tree, part.Root); err != nil {
			return err
		}
	}
	parsed.Funcs(r.loops.functions())
	// Each execution but the last leaves out more members.
	var unsafe hiddenValue
	for {
		var output limitedText
		r.unusable, r.hasMembers = nil, false
		r.loops.reset()
		err := parsed.Execute(&output, struct{}{})
		if r.IsTrial {
			return r.explain(err)
		}
		before := len(r.LeftOut)
		content := r.withComments(output.text.String())
		r.refuse(content)
		for _, hidden := range r.unusable {
			r.LeftOut[hidden.owner] = cmp.Or(r.LeftOut[hidden.owner], hidden.reason)
			if hidden.value != "" {
				unsafe = cmp.Or(unsafe, hidden)
			}
		}
		if len(r.LeftOut) > before {
			continue
		}
		if len(r.unusable) > 0 {
			return errors.New("this member itself is unusable: " + r.unusable[0].reason)
		}
		var tooFew tooFewMembers
		if !errors.As(err, &tooFew) && r.blame(err) {
			continue
		}
		if loop := r.loops.emptied(); loop != nil && (err == nil || tooFew.needed > 0 && tooFew.found == 0) {
			for _, name := range loop.blamed {
				delete(r.LeftOut, name)
			}
			return loop.err
		}
		// The last file serves better than one without anybody, and no usable member waits for the new one.
		if err == nil && !r.hasMembers && unsafe.value != "" {
			return fmt.Errorf("every member would be left out, such as %.60q (%s)", unsafe.owner, unsafe.reason)
		}
		if err == nil {
			r.Content = content
		}
		return r.explain(err)
	}
}

// blame leaves out the member at which an execution has failed, and reports whether there is one. The limit on the output is
// no ExecError.
func (r *rendering) blame(err error) bool {
	loop := r.loops.culprit()
	if !errors.As(err, &template.ExecError{}) || loop == nil || r.LeftOut[loop.member] != "" {
		return false
	}
	r.LeftOut[loop.member] = "the template fails for it: " + describeTemplateError(err)
	loop.err, loop.blamed = cmp.Or(loop.err, err), append(loop.blamed, loop.member)
	return true
}

type tooFewMembers struct{ needed, found int }

func (e tooFewMembers) Error() string {
	return fmt.Sprintf("it has %d of the %d members that it needs", e.found, e.needed)
}

// explain takes an error of the execution, or nil.
func (r *rendering) explain(err error) error {
	var tooFew tooFewMembers
	if r.LacksMembers = errors.As(err, &tooFew); r.LacksMembers {
		return tooFew
	}
	// The real members may be more, and their values longer.
	if r.IsTrial && err != nil && strings.Contains(err.Error(), "index out of range") {
		return nil
	}
	return err
}

func (r *rendering) functions() template.FuncMap {
	return template.FuncMap{
		"members":    func(groups ...any) memberList { return r.list(groups, true) },
		"allMembers": func(groups ...any) memberList { return r.list(groups, false) },
		"self": func() (*templateMember, error) {
			if index := slices.IndexFunc(r.Members, func(m serfrpc.Member) bool { return m.Name == r.Self }); index >= 0 {
				return r.described[index], nil
			}
			return nil, errors.New("the agent does not list this member as alive")
		},
		"count": func() (int, error) {
			if r.Count == 0 {
				return 0, errors.New("the group's count is not known yet")
			}
			return r.Count, nil
		},
		"atLeast": func(needed int, members memberList) (memberList, error) {
			if len(members) < needed && !r.IsTrial {
				return nil, tooFewMembers{needed, len(members)}
			}
			return members, nil
		},
		"withTag": func(key, value any, members memberList) memberList {
			return slices.DeleteFunc(slices.Clone(members), func(m *templateMember) bool {
				return !r.IsTrial && fmt.Sprint(r.unguarded(m.Tag(key))) != fmt.Sprint(r.unguarded(value))
			})
		},
		"first": first,
		"join": func(separator any, values []any) any {
			texts := make([]string, len(values))
			for index, value := range values {
				texts[index] = fmt.Sprint(value)
			}
			return r.text(strings.Join(texts, fmt.Sprint(separator)))
		},
		"json":  r.toJSON,
		"quote": r.quote,
		"eq":    r.equal,
		"ne": func(a, b any) (bool, error) {
			isEqual, err := r.equal(a, b)
			return !isEqual, err
		},
	}
}

// first returns an absent value for an empty list, which is false for `with` and prints as nothing.
func first(list any) (any, error) {
	switch items := reflect.ValueOf(list); {
	case items.Kind() != reflect.Slice:
		return nil, errors.New("it takes a list")
	case items.Len() == 0:
		return absent{""}[:0], nil
	default:
		return items.Index(0).Interface(), nil
	}
}

// list returns the members of the groups, or of all groups if none is named.
func (r *rendering) list(groups []any, mustBeReady bool) memberList {
	members := memberList{}
	for index, source := range r.Members {
		isItsGroup := func(name any) bool { return r.unguarded(name) == source.Tags[group.RoleTag] }
		isWanted := len(groups) == 0 || r.IsTrial || slices.ContainsFunc(groups, isItsGroup)
		if isWanted && r.LeftOut[source.Name] == "" && (r.described[index].Ready || !mustBeReady) {
			members, r.hasMembers = append(members, r.described[index]), true
		}
	}
	return members
}

// tagIn is .Tag for the member that has these tags.
func (r *rendering) tagIn(tags templateTags, key any) any {
	isOwner := func(m *templateMember) bool {
		return reflect.ValueOf(m.Tags).Pointer() == reflect.ValueOf(tags).Pointer()
	}
	return r.described[slices.IndexFunc(r.described, isOwner)].Tag(key)
}

type limitedText struct{ text strings.Builder }

func (l *limitedText) Write(more []byte) (int, error) {
	if l.text.Len()+len(more) > maxRenderedSize {
		return 0, fmt.Errorf("it was stopped after writing %d MiB", maxRenderedSize>>20)
	}
	return l.text.Write(more)
}
