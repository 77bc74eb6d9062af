package render

// text/template stops at the first error, and does not tell at which element of a range. So each range gets calls that keep
// track of its member, who can then be left out instead of failing the file for all.

import (
	"fmt"
	"slices"
	"text/template"
	"text/template/parse"
)

// A loop is a range of the template.
type loop struct {
	// In this execution: the name of the member that it is at, and whether it has been at any.
	member string
	hasRun bool
	// The first error for which a member was left out, and all such members.
	err    error
	blamed []string
}

type loops struct {
	all []*loop
	// The names of the members, by the elements that stand for them in lists.
	owners map[any]string
}

func (l *loops) functions() template.FuncMap {
	return template.FuncMap{"_at": func(index int, element any) string {
		current := l.all[index]
		switch current.member = ""; element.(type) {
		case *templateMember, string:
			current.member = l.owners[element]
		}
		current.hasRun = current.hasRun || current.member != ""
		return ""
	}}
}

// track adds the calls to the ranges that are directly in a list.
func (l *loops) track(list *parse.ListNode) {
	call := func(element string) parse.Node {
		text := fmt.Sprintf("{{_at %d %s}}", len(l.all), element)
		return template.Must(template.New("").Funcs(l.functions()).Parse(text)).Root.Nodes[0]
	}
	var nodes []parse.Node
	for _, node := range list.Nodes {
		nodes = append(nodes, node)
		if node, isRange := node.(*parse.RangeNode); isRange {
			node.List.Nodes = slices.Insert(node.List.Nodes, 0, call("."))
			nodes = append(nodes, call("0"))
			l.all = append(l.all, &loop{})
		}
	}
	list.Nodes = nodes
}

func (l *loops) reset() {
	for _, loop := range l.all {
		loop.member, loop.hasRun = "", false
	}
}

// culprit returns a loop that the execution has stopped in. It is nil if there is none, or if they are at several members.
func (l *loops) culprit() (found *loop) {
	for _, loop := range l.all {
		if loop.member == "" {
			continue
		}
		if found != nil && found.member != loop.member {
			return nil
		}
		found = loop
	}
	return found
}

// emptied returns a loop whose errors have left it no member, or nil. Those are the template's own errors.
func (l *loops) emptied() *loop {
	for _, loop := range l.all {
		if loop.err != nil && !loop.hasRun {
			return loop
		}
	}
	return nil
}
