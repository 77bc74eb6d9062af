# The same image as in docker/Dockerfile.
ARG BUILDER_IMAGE=golang:1.26-alpine@sha256:ecb67f987aa1a57794c91d19ade7ae0209f2f0f5496aaef9e6ae85ddf92d02ab

FROM ${BUILDER_IMAGE} AS build
ARG SERF_VERSION
ARG SERF_SUM
ENV CGO_ENABLED=0 GOTOOLCHAIN=local GOSUMDB=off
COPY compile-serf.sh /
RUN sh /compile-serf.sh
COPY scheduler /src
RUN cd /src && go build -trimpath -ldflags "-s -w" -o /out/run .

# No shell or other tools, because the container mounts the Docker socket.
FROM scratch
COPY --from=build /out/run /usr/local/bin/run
VOLUME /failures
ENTRYPOINT ["/usr/local/bin/run"]
CMD ["--clock"]
