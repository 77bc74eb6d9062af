# Web servers, and a load balancer that learns of them from Serf alone; docs/workloads.md explains it.
config:
  serf:groups:
    web:
      count: 2
      workload: { build: examples/haproxy/web, port: 80 }
    lb:
      count: 1
      workload: { build: examples/haproxy/lb, port: 80, ports: ["8080:80"] }
      handlers: { reconfigure: [member-join, member-leave, member-failed] }
