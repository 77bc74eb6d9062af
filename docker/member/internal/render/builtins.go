package render

// Go's own functions would take a placeholder for the value, and put pieces or properties of it into the file. Here each gets
// the real value, passes the placeholder on whole, or has its member left out.

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"text/template"
)

// A format that copies its arguments as they are.
var copyingFormat = regexp.MustCompile(`^([^%]|%[svdt%])*$`)

func (r *rendering) guardedBuiltins() template.FuncMap {
	functions := template.FuncMap{
		"print": func(values ...any) any { return r.text(fmt.Sprint(asStrings(values)...)) },
		"printf": func(format any, values ...any) any {
			text := fmt.Sprint(format)
			if r.refuse(format); !copyingFormat.MatchString(text) {
				r.refuse(values...)
			}
			return r.text(fmt.Sprintf(text, asStrings(values)...))
		},
	}
	// A number or a truth value is safe whatever it is made from.
	for _, name := range []string{"len", "lt", "le", "gt", "ge"} {
		call := builtin(name)
		functions[name] = func(values ...any) (any, error) {
			if len(values) == 2 && r.comparesNoIndex(values[0], values[1]) {
				return false, nil
			}
			for index, value := range values {
				values[index] = r.unguarded(value)
			}
			return call(values)
		}
	}
	for name, escape := range map[string]func(...any) string{
		"html": template.HTMLEscaper, "js": template.JSEscaper, "urlquery": template.URLQueryEscaper,
	} {
		functions[name] = func(values ...any) string {
			r.refuse(values...)
			return escape(values...)
		}
	}
	for _, name := range []string{"slice", "index"} {
		call := builtin(name)
		functions[name] = func(item any, indexes ...any) (any, error) {
			switch item := item.(type) {
			case string, absent:
				// The execution continues, to find all such members at once.
				if r.refuse(item) {
					return item, nil
				}
			case templateTags:
				if name == "index" && len(indexes) == 1 {
					return r.tagIn(item, indexes[0]), nil
				}
			}
			return call(append([]any{item}, indexes...))
		}
	}
	return functions
}

// asStrings converts the absent values, which fmt would treat as lists.
func asStrings(values []any) []any {
	for index, value := range values {
		if value, isAbsent := value.(absent); isAbsent {
			values[index] = value.String()
		}
	}
	return values
}

// refuse leaves out the members whose placeholders are anywhere in the values, and reports whether there are any.
func (r *rendering) refuse(values ...any) (hasPlaceholder bool) {
	// Unlike %v, %s also shows the members of a list.
	r.replace(fmt.Sprintf("%s", values), func(hidden hiddenValue) (string, bool) {
		r.unusable, hasPlaceholder = append(r.unusable, hidden), true
		return "", false
	})
	return hasPlaceholder
}

// builtin returns one of Go's own functions, which only a template can call.
func builtin(name string) func(arguments []any) (any, error) {
	var result any
	keep := template.FuncMap{"keep": func(value any) string { result = value; return "" }}
	byCount := map[int]*template.Template{}
	return func(arguments []any) (any, error) {
		if byCount[len(arguments)] == nil {
			call := []string{name}
			for index := range arguments {
				call = append(call, fmt.Sprintf("(index . %d)", index))
			}
			byCount[len(arguments)] = template.Must(template.New("").Funcs(keep).Parse("{{" + strings.Join(call, " ") + " | keep}}"))
		}
		err := byCount[len(arguments)].Execute(io.Discard, arguments)
		if err == nil {
			return result, nil
		}
		// Without the place in this template.
		_, cause, _ := strings.Cut(err.Error(), ">: ")
		return nil, errors.New(strings.TrimPrefix(cause, "error calling "+name+": "))
	}
}
