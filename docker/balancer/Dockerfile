# The base images are named only here, pinned by digest. Override these build arguments for mirrors, and on hosts
# that reach no image registry.
ARG BUILDER_IMAGE=golang:1.26-alpine@sha256:ecb67f987aa1a57794c91d19ade7ae0209f2f0f5496aaef9e6ae85ddf92d02ab
ARG HAPROXY_IMAGE=haproxy:3.2-alpine@sha256:33352aef838797d2fd09bd676caaa54e4b79cc1328d9235d4119c4d6d77a82a6
# The stack's image with the agent, built by docker/Dockerfile.
ARG SERF_IMAGE

FROM ${BUILDER_IMAGE} AS build
ARG SERF_VERSION
ARG SERF_SUM
ENV CGO_ENABLED=0 GOTOOLCHAIN=local GOSUMDB=off
COPY compile-serf.sh /
RUN sh /compile-serf.sh
COPY member /src/member
COPY balancer /src/balancer
RUN cd /src/balancer && go build -trimpath -ldflags "-s -w" -o /out/balancer .
# The root certificates, to verify an ACME server. Some HAProxy images lack them, and so do some builder images.
RUN mkdir /out/certs && { cp /etc/ssl/certs/ca-certificates.crt /out/certs || true; }

FROM ${SERF_IMAGE} AS serf

FROM ${HAPROXY_IMAGE}
USER root
COPY --from=serf /usr/local/bin /usr/local/bin
COPY --from=serf /usr/local/libexec /usr/local/libexec
COPY --from=serf /etc/serf /etc/serf
COPY --from=build /out/balancer /usr/local/bin/balancer
COPY --from=build /out/certs /etc/ssl/certs
COPY balancer/port.cfg /etc/port.cfg
# Group 7947 reads the HTTPS private key where state format 8 has it, until the first release has moved it.
RUN echo 'serf:x:7946:' >> /etc/group \
    && echo 'certificate:x:7947:serf' >> /etc/group \
    && echo 'serf:x:7946:7946:Serf agent:/var/lib/serf:/bin/false' >> /etc/passwd \
    && mkdir -p /etc/serf/config /etc/serf/private /var/lib/serf /var/lib/certificates /run/serf \
    && chown serf:serf /var/lib/serf /var/lib/certificates /run/serf \
    && chmod 700 /var/lib/certificates \
    && chmod 1777 /tmp \
    && ln -s balancer /usr/local/bin/balancerctl
USER serf
WORKDIR /
# Must be explicit; see docker/Dockerfile. HAProxy's own image sets a different signal.
STOPSIGNAL SIGTERM
EXPOSE 7946/tcp 7946/udp
ENTRYPOINT ["/usr/local/bin/balancer"]
CMD []
