ARG RUNTIME_IMAGE=busybox:1.37
FROM ${RUNTIME_IMAGE}
RUN mkdir -p /srv && echo second > /srv/image
