package main

// The language of templates: Go's text/template with the functions of docs/templates.md.

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/template"
	"text/template/parse"
)

const maxRenderedSize = 1 << 20

type renderRequest struct {
	Text string
	// The live members in their order, and the name of this one.
	Members []member
	Self    string
	// By group, for members without a usable tag endpoint.
	Ports map[string]uint16
	// Whether the members only stand in for real ones, to find a template's errors. They are then in every group.
	IsTrial bool
}

type renderResult struct {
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
	renderRequest
	renderResult
	*placeholders
	described memberList
}

// render has no limit on time or memory; see renderWithLimits.
func render(request renderRequest) renderResult {
	r := &rendering{renderRequest: request, placeholders: newPlaceholders()}
	r.LeftOut = map[string]string{}
	for _, source := range r.Members {
		r.described = append(r.described, r.describe(source, r.Ports[source.Tags[groupTag]]))
	}
	if err := r.run(); err != nil {
		// The template has no name, so text/template writes "template: :LINE:".
		r.Error = strings.NewReplacer("template: :", "line ", `executing "" at `, "at ").Replace(err.Error())
	}
	return r.renderResult
}

func (r *rendering) run() error {
	parsed, err := template.New("").Option("missingkey=error").Funcs(r.functions()).Parse(r.Text)
	if err != nil {
		return err
	}
	for _, part := range parsed.Templates() {
		if err := r.inspect(part.Tree, part.Root); err != nil {
			return err
		}
	}
	for {
		var output limitedText
		if err := parsed.Execute(&output, struct{}{}); err != nil || r.IsTrial {
			return r.explain(err)
		}
		before, reason := len(r.LeftOut), ""
		r.replace(output.text.String(), func(hidden hiddenValue) (string, bool) {
			if reason = hidden.reason; r.LeftOut[hidden.owner] == "" {
				r.LeftOut[hidden.owner] = reason
			}
			return "", false
		})
		if reason == "" {
			r.Content = output.text.String()
			return nil
		}
		if len(r.LeftOut) == before {
			return errors.New("this member itself is unusable: " + reason)
		}
	}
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
			if index := slices.IndexFunc(r.Members, func(m member) bool { return m.Name == r.Self }); index >= 0 {
				return r.described[index], nil
			}
			return nil, errors.New("the agent does not list this member as alive")
		},
		"atLeast": func(needed int, members memberList) (memberList, error) {
			if len(members) < needed && !r.IsTrial {
				return nil, tooFewMembers{needed, len(members)}
			}
			return members, nil
		},
		"join": func(separator string, values []any) string {
			texts := make([]string, len(values))
			for index, value := range values {
				texts[index] = fmt.Sprint(value)
			}
			return strings.Join(texts, separator)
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

// list returns the members of the groups, or of all groups if none is named.
func (r *rendering) list(groups []any, mustBeReady bool) memberList {
	members := memberList{}
	for index, source := range r.Members {
		isItsGroup := func(group any) bool { return r.unguarded(group) == source.Tags[groupTag] }
		isWanted := len(groups) == 0 || r.IsTrial || slices.ContainsFunc(groups, isItsGroup)
		if isWanted && r.LeftOut[source.Name] == "" && (r.described[index].Ready || !mustBeReady) {
			members = append(members, r.described[index])
		}
	}
	return members
}

// inspect finds unknown fields and atLeast. An execution would find them only in the branches that it takes.
func (r *rendering) inspect(tree *parse.Tree, node parse.Node) error {
	var fields []string
	var children []parse.Node
	branches := func(branch parse.BranchNode) []parse.Node {
		if branch.ElseList == nil {
			return []parse.Node{branch.Pipe, branch.List}
		}
		return []parse.Node{branch.Pipe, branch.List, branch.ElseList}
	}
	switch node := node.(type) {
	case *parse.ListNode:
		children = node.Nodes
	case *parse.ActionNode:
		children = []parse.Node{node.Pipe}
	case *parse.TemplateNode:
		if node.Pipe != nil {
			children = []parse.Node{node.Pipe}
		}
	case *parse.IfNode:
		children = branches(node.BranchNode)
	case *parse.RangeNode:
		children = branches(node.BranchNode)
	case *parse.WithNode:
		children = branches(node.BranchNode)
	case *parse.PipeNode:
		for _, command := range node.Cmds {
			children = append(children, command.Args...)
		}
	case *parse.ChainNode:
		fields, children = node.Field, []parse.Node{node.Node}
	case *parse.FieldNode:
		fields = node.Ident
	case *parse.VariableNode:
		fields = node.Ident[1:]
	case *parse.IdentifierNode:
		r.HasMinimum = r.HasMinimum || node.Ident == "atLeast"
	}
	if problem := fieldProblem(fields); problem != "" {
		location, _ := tree.ErrorContext(node)
		return fmt.Errorf("template: %s: %s", location, problem)
	}
	for _, child := range children {
		if err := r.inspect(tree, child); err != nil {
			return err
		}
	}
	return nil
}

func fieldProblem(chain []string) string {
	for index, name := range chain {
		if index > 0 && (chain[index-1] == "Tags" || chain[index-1] == "Tag") {
			return fmt.Sprintf("write .Tag %q instead of .%s.%[1]s", name, chain[index-1])
		}
		if !slices.Contains(templateFields, name) {
			return fmt.Sprintf("there is no field .%s; the fields are .%s", name, strings.Join(templateFields, ", ."))
		}
	}
	return ""
}

type limitedText struct{ text strings.Builder }

func (l *limitedText) Write(more []byte) (int, error) {
	if l.text.Len()+len(more) > maxRenderedSize {
		return 0, fmt.Errorf("it was stopped after writing %d MiB", maxRenderedSize>>20)
	}
	return l.text.Write(more)
}
