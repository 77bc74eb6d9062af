# A shop with a database, a worker and a report at night; docs/sites/server.md explains it.
config:
  serf:groups:
    db:
      count: 1
      app:
        image: postgres:18
        port: 5432
        secretEnvironment: { POSTGRES_PASSWORD: password }
        volumes: { data: /var/lib/postgresql }
    web:
      count: 2
      app:
        build: examples/shop
        port: 3000
        check: /up
        host: shop.example
        after: [db]
        release: [node, migrate.js]
        environment: { PGHOST: db, PGUSER: postgres }
        secretEnvironment: { PGPASSWORD: password }
    worker:
      count: 1
      app:
        build: examples/shop
        command: [node, worker.js]
        after: [web]
        stopFirst: true
        environment: { PGHOST: db, PGUSER: postgres }
        secretEnvironment: { PGPASSWORD: password }
    nightly:
      count: 1
      app:
        build: examples/shop
        command: [node, report.js]
        schedule: "0 3 * * *"
        timeZone: Europe/Berlin
        environment: { PGHOST: db, PGUSER: postgres }
        secretEnvironment: { PGPASSWORD: password }
  serf:balancer:
    port: 80
    address: 0.0.0.0
    count: 2
    tls: { port: 443, email: ops@shop.example }
