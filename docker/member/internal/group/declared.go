package group

import (
	"serf-member/internal/container"
	"serf-member/internal/disk"
)

// ReadDeclared returns the names of the stack's members by group; see declaredFile in lib/serf/config.ts.
// It returns none for a stack without the setting metrics.
func ReadDeclared() (groups map[string][]string, err error) {
	err = disk.ReadJSON(container.ConfigFolder+"/declared", &groups)
	return groups, err
}
