# The same image as in docker/Dockerfile.
ARG BUILDER_IMAGE=golang:1.26-alpine@sha256:ecb67f987aa1a57794c91d19ade7ae0209f2f0f5496aaef9e6ae85ddf92d02ab

# Without compile-serf.sh: a backup or a restore must not depend on a download.
FROM ${BUILDER_IMAGE} AS build
ENV CGO_ENABLED=0 GOTOOLCHAIN=local
COPY attributes /src
RUN cd /src && go build -trimpath -ldflags "-s -w" -o /out/run .

FROM scratch
COPY --from=build /out/run /usr/local/bin/run
ENTRYPOINT ["/usr/local/bin/run"]
