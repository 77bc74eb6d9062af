package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A release takes the reply as proof that the route is in effect, and that a restart keeps it.
func TestARouteIsAcceptedOnlyIfItIsAppliedAndSaved(t *testing.T) {
	requireContainer(t)
	t.Cleanup(func() { must(t, rules{}.install()) })
	running := &server{group: "web", lookUp: dnsWith(map[string][]int{"web": {9}, "a": {1}})}
	go acceptRoutes(running.setAndSaveRoute)
	const route = `[{"container": "a"}]`
	if err := requestRoute(route); err == nil || !strings.Contains(err.Error(), routeFile) {
		t.Errorf("a route that cannot be saved gives %v", err)
	}
	must(t, errors.Join(os.Mkdir(filepath.Dir(routeFile), 0o700), requestRoute(route)))
	if err := requestRoute(`[{"container": `); err == nil {
		t.Error("half a route is accepted")
	}
	if saved, _ := os.ReadFile(routeFile); string(saved) != route {
		t.Errorf("a restart gets %q", saved)
	}
	running.kernel.mutex.Lock()
	defer running.kernel.mutex.Unlock()
	if targets := running.kernel.applied.targets; len(targets) != 1 || targets[0] != addressNumber(1) {
		t.Errorf("the kernel forwards to %v", targets)
	}
}
