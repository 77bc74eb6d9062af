package group

import "serf-member/internal/container"

// ReadDeclared returns the names of the stack's members by group; see declaredFile in lib/serf/config.ts.
// It returns none for a stack without the setting metrics.
func ReadDeclared() (groups map[string][]string, err error) {
	err = container.ReadJSON(container.ConfigFolder+"/declared", &groups)
	return groups, err
}
