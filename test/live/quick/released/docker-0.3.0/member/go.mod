module serf-member

go 1.24
