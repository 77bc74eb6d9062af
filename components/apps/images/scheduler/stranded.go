package main

import (
	"log"
	"strings"
)

// startStranded starts the containers that the engine has left behind after its host had lost its power: it began before it had
// removed the network of the former run, and does not try again. Those that somebody has stopped have no such error.
// Source: https://github.com/moby/moby/issues/32607
func startStranded() error {
	ended, err := containers("SERF_STRANDED")
	for _, one := range ended {
		if !strings.Contains(one.State.Error, "network") {
			continue
		}
		log.Printf("%s was left behind, and is started again", one.Name)
		// The engine waits up to 20 s for the network. Meanwhile jobs are due.
		go func() {
			if err := ask("POST", "/containers/"+one.Id+"/start", nil); err != nil {
				log.Print(err)
			}
		}()
	}
	return err
}
