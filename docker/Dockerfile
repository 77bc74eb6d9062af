# The base images are named only here, pinned by digest. Override these build arguments for mirrors, and on hosts
# that reach no image registry.
ARG BUILDER_IMAGE=golang:1.26-alpine@sha256:ecb67f987aa1a57794c91d19ade7ae0209f2f0f5496aaef9e6ae85ddf92d02ab
ARG RUNTIME_IMAGE=busybox:1.37.0@sha256:9db7b59979c38555a39def84a31fb98b5296952f9e3afd4f6f11f05b07adfab0

FROM ${BUILDER_IMAGE} AS build
ARG SERF_VERSION
ARG SERF_SUM
ENV CGO_ENABLED=0 GOTOOLCHAIN=local GOSUMDB=off
COPY compile-serf.sh /
RUN sh /compile-serf.sh
COPY member /src
RUN cd /src && go build -trimpath -ldflags "-s -w" -o /out/serf-member .

# No step runs a program of this image, which need not even have a shell.
FROM ${RUNTIME_IMAGE}
# With the group, since BuildKit would otherwise look it up in an /etc/passwd that may be missing.
USER 0:0
COPY --from=build /out/serf /out/serf-member /usr/local/libexec/
COPY handlers /etc/serf/handlers
RUN ["/usr/local/libexec/serf-member", "install"]
USER 7946:7946
# Without an explicit stop signal, Docker takes every signal that the container is sent, such as the one to reload, for
# an order to stop, and does not restart the container when it crashes later.
STOPSIGNAL SIGTERM
# A check of the base image would be about a program that does not run here.
HEALTHCHECK NONE
EXPOSE 7946/tcp 7946/udp
ENTRYPOINT ["/usr/local/bin/agent"]
