# Web servers, and a load balancer that learns of them from Serf alone; docs/cluster/templates.md explains it.
config:
  serf:groups:
    web:
      count: 2
      workload: { build: examples/haproxy/web, port: 80 }
    lb:
      count: 1
      workload:
        image: haproxy:3.2-alpine
        command: haproxy -W -db -f /var/lib/serf/haproxy.cfg
        port: 80
        ports: ["8080:80"]
        templates:
          /var/lib/serf/haproxy.cfg:
            source: examples/haproxy/haproxy.cfg.tmpl
            check: haproxy -c -f
            reload: SIGHUP
