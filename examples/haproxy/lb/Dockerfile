ARG HAPROXY_IMAGE=haproxy:3.2-alpine
FROM ${HAPROXY_IMAGE}
# The handler runs as this user too, and rewrites web.cfg.
COPY --chown=99:99 config /etc/lb
COPY reconfigure /etc/serf/handlers/
USER 99
CMD ["haproxy", "-W", "-db", "-f", "/etc/lb/haproxy.cfg", "-f", "/etc/lb/web.cfg"]
