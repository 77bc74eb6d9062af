# The same image as in docker/Dockerfile.
ARG BUILDER_IMAGE=golang:1.26-alpine@sha256:0178a641fbb4858c5f1b48e34bdaabe0350a330a1b1149aabd498d0699ff5fb2

FROM ${BUILDER_IMAGE} AS build
ENV CGO_ENABLED=0 GOTOOLCHAIN=local
WORKDIR /src
COPY go.mod *.go ./
RUN go build -trimpath -ldflags "-s -w" -o /out/run .

# No shell or other tools, because the container mounts the Docker socket.
FROM scratch
COPY --from=build /out/run /usr/local/bin/run
VOLUME /failures
ENTRYPOINT ["/usr/local/bin/run"]
CMD ["--clock"]
