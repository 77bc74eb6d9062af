ARG ETCD_IMAGE=gcr.io/etcd-development/etcd:v3.6.16
ARG RUNTIME_IMAGE=busybox:1.37

FROM ${ETCD_IMAGE} AS etcd

# The official image has no shell for the start script.
FROM ${RUNTIME_IMAGE}
COPY --from=etcd /usr/local/bin/ /usr/local/bin/
COPY start-etcd /usr/local/bin/
CMD ["start-etcd"]
