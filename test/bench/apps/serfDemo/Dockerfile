# Web servers and a balancer with agents of their own, after the demo "web-load-balancer" of Serf.
ARG SERF_IMAGE
ARG HAPROXY_IMAGE
ARG WEB_IMAGE

FROM ${SERF_IMAGE} AS serf

FROM ${WEB_IMAGE} AS web
COPY --from=serf /usr/local/libexec/serf /usr/local/bin/serf
COPY web /usr/local/bin/web
ENTRYPOINT ["/usr/local/bin/web"]

FROM ${HAPROXY_IMAGE} AS balancer
USER root
COPY --from=serf /usr/local/libexec/serf /usr/local/bin/serf
COPY balancer update /usr/local/bin/
ENTRYPOINT ["/usr/local/bin/balancer"]
