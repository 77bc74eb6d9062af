package main

import (
	"log"
	"strings"
)

// startStranded starts the containers that Docker failed to restart after a power loss. Docker can try to start a
// container before it has removed the previous network endpoint, and never retries. Containers that a user stopped have
// no such error.
//
// Source: https://github.com/moby/moby/issues/32607
func startStranded() error {
	stopped, err := containers("SERF_STRANDED")
	for _, candidate := range stopped {
		if !strings.Contains(candidate.State.Error, "network") {
			continue
		}
		log.Printf("Docker failed to restart %s; starting it", candidate.Name)
		// Docker waits up to 20 s for the network, which must not delay jobs.
		go func() {
			if err := callDocker("POST", "/containers/"+candidate.Id+"/start", nil); err != nil {
				log.Print(err)
			}
		}()
	}
	return err
}
