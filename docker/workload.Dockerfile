# Adds Serf to the image of a workload. lib/cluster/workloads/build.ts sets the arguments.
ARG SERF_IMAGE
ARG WORKLOAD_IMAGE
ARG WORKLOAD_PLATFORM

FROM ${SERF_IMAGE} AS serf

# Without its platform, BuildKit would look for an image of another architecture in a registry.
FROM --platform=${WORKLOAD_PLATFORM} ${WORKLOAD_IMAGE}
USER 0:0
COPY --from=serf /usr/local/libexec/serf /usr/local/libexec/serf-member /usr/local/libexec/
COPY --from=serf /etc/serf/handlers /etc/serf/handlers
# The image's own entry point, command and stop signal, which the lines below replace, and its health check.
ARG WORKLOAD_PROGRAM
RUN ["/usr/local/libexec/serf-member", "install"]
ARG WORKLOAD_USER
USER ${WORKLOAD_USER}
# Must be explicit; see Dockerfile.
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/local/libexec/serf-member", "agent"]
CMD []
