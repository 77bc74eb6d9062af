# The same image as in docker/Dockerfile.
ARG BUILDER_IMAGE=golang:1.26-alpine@sha256:0178a641fbb4858c5f1b48e34bdaabe0350a330a1b1149aabd498d0699ff5fb2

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
