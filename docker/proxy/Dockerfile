# The same image as in docker/Dockerfile.
ARG BUILDER_IMAGE=golang:1.26-alpine@sha256:ecb67f987aa1a57794c91d19ade7ae0209f2f0f5496aaef9e6ae85ddf92d02ab

FROM ${BUILDER_IMAGE} AS build
ENV CGO_ENABLED=0 GOTOOLCHAIN=local GOSUMDB=off
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY *.go ./
COPY healthagent healthagent
RUN go build -trimpath -mod=readonly -ldflags "-s -w" -o /out/proxy . \
 && go build -trimpath -mod=readonly -ldflags "-s -w" -o /out/health-agent ./healthagent

FROM scratch
# The health agent does not run here. A release copies it into the instances.
COPY --from=build /out/proxy /out/health-agent /usr/local/bin/
# The root file system is read-only, and the last route has to survive a restart.
VOLUME /state
ENTRYPOINT ["/usr/local/bin/proxy"]
