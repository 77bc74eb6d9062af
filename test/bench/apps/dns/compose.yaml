services:
  web:
    image: ${WEB_IMAGE}
    pull_policy: never
    restart: always
    scale: ${COUNT}
    labels: { serf.bench: "1" }
    stop_grace_period: 5s
    healthcheck: { test: [CMD, wget, -q, -O, /dev/null, "http://localhost:8000"], interval: 1s }
  balancer:
    image: ${HAPROXY_IMAGE}
    pull_policy: never
    restart: always
    entrypoint: [haproxy, -W, -db, -f, /etc/haproxy.cfg]
    labels: { serf.bench: "1" }
    ports: ["127.0.0.1:${PORT}:8080"]
    volumes: ["./haproxy.cfg:/etc/haproxy.cfg:ro"]
networks:
  default:
    labels: { serf.bench: "1" }
