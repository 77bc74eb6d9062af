ARG RUNTIME_IMAGE=busybox:1.37
FROM ${RUNTIME_IMAGE} AS first
ARG VERSION=1
RUN mkdir -p /srv && echo "first $VERSION" > /srv/image

FROM first
RUN echo last >> /srv/image
