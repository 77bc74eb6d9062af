# Three web servers behind a balancer; docs/sites/first-site.md explains it.
config:
  serf:groups:
    web:
      count: 3
      app: { build: examples/web, port: 8000, check: / }
  serf:balancer: { port: 8080 }
