package render

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/template/parse"
)

// inspect finds unknown fields and atLeast, which an execution would find only in the branches that it takes. It also has
// the ranges tracked.
func (r *rendering) inspect(tree *parse.Tree, node parse.Node) error {
	var fields []string
	var children []parse.Node
	branches := func(branch parse.BranchNode) []parse.Node {
		return []parse.Node{branch.Pipe, branch.List, cmp.Or(branch.ElseList, &parse.ListNode{})}
	}
	switch node := node.(type) {
	case *parse.ListNode:
		children = node.Nodes
		r.loops.track(node)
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
