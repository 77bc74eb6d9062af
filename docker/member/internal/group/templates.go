package group

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"serf-member/internal/container"
)

// A Template is an entry of the setting templates; see TemplatesConfig in lib/serf/config.ts.
type Template struct {
	Target, Text string
	Check        []string
	// A command, or the name of a signal.
	Reload []string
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
	content, err := os.ReadFile(filepath.Join(container.ConfigFolder, strings.TrimSuffix(file, ".json")+".templates"))
	if errors.Is(err, fs.ErrNotExist) {
		return config, nil
	}
	if err == nil {
		err = json.Unmarshal(content, &config)
	}
	return config, err
}
