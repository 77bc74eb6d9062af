x-app: &app
  image: ${WEB_IMAGE}
  pull_policy: never
  restart: always
  labels: { serf.bench: "1" }
  healthcheck:
    test: [CMD, wget, -q, -O, /dev/null, "http://localhost:8000/index.html"]
    interval: 1s

services:
  web: *app
  other: *app
  balancer:
    image: ${HAPROXY_IMAGE}
    pull_policy: never
    restart: always
    stop_signal: SIGTERM
    entrypoint: [haproxy, -W, -db, -f, /etc/haproxy.cfg]
    labels: { serf.bench: "1" }
    ports: ["127.0.0.1:${PORT}:8080"]
    volumes: ["${HAPROXY_CONFIG}:/etc/haproxy.cfg:ro"]

networks:
  default:
    labels: { serf.bench: "1" }
