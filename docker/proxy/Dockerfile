# The same image as in docker/Dockerfile.
ARG BUILDER_IMAGE=golang:1.26-alpine@sha256:ecb67f987aa1a57794c91d19ade7ae0209f2f0f5496aaef9e6ae85ddf92d02ab

FROM ${BUILDER_IMAGE} AS build
ARG SERF_VERSION
ARG SERF_SUM
ENV CGO_ENABLED=0 GOTOOLCHAIN=local GOSUMDB=off
COPY compile-serf.sh /
RUN sh /compile-serf.sh
COPY proxy /src
RUN cd /src && go build -trimpath -ldflags "-s -w" -o /out/ ./...

FROM scratch
# The health agent does not run here. A release copies it into the instances.
COPY --from=build /out/healthagent /usr/local/bin/health-agent
COPY --from=build /out/proxy /usr/local/bin/
# The root file system is read-only, and the last route has to survive a restart.
VOLUME /state
ENTRYPOINT ["/usr/local/bin/proxy"]
