# The same image as in docker/Dockerfile.
ARG BUILDER_IMAGE=golang:1.26-alpine@sha256:ecb67f987aa1a57794c91d19ade7ae0209f2f0f5496aaef9e6ae85ddf92d02ab

FROM ${BUILDER_IMAGE} AS build
ENV CGO_ENABLED=0 GOTOOLCHAIN=local GOSUMDB=off
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY *.go ./
RUN go build -trimpath -mod=readonly -ldflags "-s -w" -o /out/proxy .

FROM scratch
COPY --from=build /out/proxy /usr/local/bin/proxy
# The root file system is read-only, and the last route has to survive a restart.
VOLUME /state
ENTRYPOINT ["/usr/local/bin/proxy"]
