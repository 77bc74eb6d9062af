module serf-member

go 1.24.0

// The version that Serf has, so that the image neither downloads nor compiles it again.
require github.com/hashicorp/go-msgpack/v2 v2.1.5
