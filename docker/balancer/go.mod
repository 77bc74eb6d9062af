// Below the member's path, which lets it import the member's internal packages.
module serf-member/balancer

go 1.26.0

require (
	github.com/caddyserver/certmagic v0.25.6
	github.com/hashicorp/serf v0.11.0
	github.com/mholt/acmez/v3 v3.2.0
	github.com/miekg/dns v1.1.74
	go.uber.org/zap v1.28.0
	serf-member v0.0.0
)

replace serf-member => ../member

require (
	github.com/caddyserver/zerossl v0.1.6 // indirect
	github.com/hashicorp/go-immutable-radix v1.3.1 // indirect
	github.com/hashicorp/go-metrics v0.7.0 // indirect
	github.com/hashicorp/go-msgpack/v2 v2.1.5 // indirect
	github.com/hashicorp/golang-lru v1.0.2 // indirect
	github.com/hashicorp/logutils v1.0.0 // indirect
	github.com/klauspost/cpuid/v2 v2.4.2 // indirect
	github.com/libdns/libdns v1.1.1 // indirect
	github.com/zeebo/blake3 v0.3.0 // indirect
	go.uber.org/multierr v1.11.0 // indirect
	go.uber.org/zap/exp v0.3.0 // indirect
	golang.org/x/crypto v0.62.0 // indirect
	golang.org/x/net v0.65.0 // indirect
	golang.org/x/sys v0.51.0 // indirect
	golang.org/x/text v0.45.0 // indirect
)
