package results

import "sync"

// Loaded is what a member has taken of its group's files, which a deployment compares with the settings; see
// lib/cluster/observe/differences.ts.
type Loaded struct {
	// Without those that the member has set itself.
	Tags          map[string]string
	EventHandlers []string
	// Empty for Serf's default.
	LogLevel string
	// The name of the edition of the handlers; empty without one.
	Edition string
	// The revision of the templates. Nil until the member has read them, and without a workload.
	Templates *string
}

// A LoadedRecord is written by the agent and by the templates, and read for each answer.
type LoadedRecord struct {
	mutex  sync.Mutex
	loaded Loaded
}

func (r *LoadedRecord) Update(update func(*Loaded)) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	update(&r.loaded)
}

func (r *LoadedRecord) read() *Loaded {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	loaded := r.loaded
	return &loaded
}
