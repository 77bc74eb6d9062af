package group

import (
	"errors"
	"io/fs"
	"path/filepath"
	"strings"

	"serf-member/internal/container"
	"serf-member/internal/disk"
)

// A Template is an entry of the setting templates; see TemplatesConfig in lib/serf/config.ts.
type Template struct {
	Target, Text string
	Check        []string
	// A command, or the name of a signal.
	Reload []string
	// Whether a file that it has written stays as it is.
	Once bool
}

// See templatesFile in lib/serf/config.ts.
type Templates struct {
	Files    []*Template
	Revision string
	// In seconds.
	StartTimeout  int
	WorkloadPorts map[string]uint16
}

// ReadTemplates takes the name of the group's configuration.
func ReadTemplates(file string) (config Templates, err error) {
	err = disk.ReadJSON(besideConfig(file, ".templates"), &config)
	if errors.Is(err, fs.ErrNotExist) {
		return config, nil
	}
	return config, err
}

func besideConfig(file, extension string) string {
	return filepath.Join(container.ConfigFolder, strings.TrimSuffix(file, ".json")+extension)
}
