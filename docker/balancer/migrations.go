package main

import "encoding/json"

// migrateBackends completes a configuration of state format 2, which has only server options by backend, and trusts every
// member. A new balancer reads it until its first release.
func migrateBackends(cfg config, content []byte) (config, error) {
	var file struct {
		Backends map[string]string `json:"backends"`
	}
	err := json.Unmarshal(content, &file)
	cfg.Apps, cfg.Networks = map[string]app{}, connectedNetworks()
	for backend, options := range file.Backends {
		cfg.Apps[backend] = app{Options: options, Guests: []string{"*"}}
	}
	return cfg, err
}
