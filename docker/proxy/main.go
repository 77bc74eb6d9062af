// Proxy holds the stable address of a group. It has the kernel forward all connections to that address, whatever the port
// and the protocol, to the instances that a release has named and that are ready. No traffic passes through this process.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"os"
)

const usage = `Usage:
  proxy serve GROUP [ALIAS]  runs the container
  proxy route JSON           replaces the instances, and returns when new connections go to them
  proxy connections          prints the number of open TCP connections by the instance's address, as JSON
  proxy check                fails if the kernel lacks something that the proxy needs`

func main() {
	var err error
	switch arguments := os.Args[1:]; {
	case len(arguments) == 2 && arguments[0] == "serve":
		err = serve(arguments[1], "")
	case len(arguments) == 3 && arguments[0] == "serve":
		err = serve(arguments[1], arguments[2])
	case len(arguments) == 2 && arguments[0] == "route":
		err = requestRoute(arguments[1])
	case len(arguments) == 1 && arguments[0] == "connections":
		err = printConnections()
	case len(arguments) == 1 && arguments[0] == "check":
		err = checkKernel()
	default:
		err = fmt.Errorf("unknown arguments %q\n\n%s", arguments, usage)
	}
	if err != nil {
		log.SetFlags(0)
		log.Fatal(err)
	}
}

func printConnections() error {
	counts, err := countConnections()
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(counts)
}
