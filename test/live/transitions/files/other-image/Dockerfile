ARG RUNTIME_IMAGE=busybox:1.37
FROM ${RUNTIME_IMAGE} AS first
RUN mkdir -p /srv && echo other > /srv/image
