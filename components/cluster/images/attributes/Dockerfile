# The same image as in docker/Dockerfile.
ARG BUILDER_IMAGE=golang:1.26-alpine@sha256:0178a641fbb4858c5f1b48e34bdaabe0350a330a1b1149aabd498d0699ff5fb2

FROM ${BUILDER_IMAGE} AS build
ENV CGO_ENABLED=0 GOTOOLCHAIN=local
WORKDIR /src
COPY go.mod *.go ./
RUN go build -trimpath -ldflags "-s -w" -o /out/run .

FROM scratch
COPY --from=build /out/run /usr/local/bin/run
ENTRYPOINT ["/usr/local/bin/run"]
