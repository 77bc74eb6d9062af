# Replaces the server of `examples/web`. The build context is the folder with the compiled program.
ARG EXAMPLE_IMAGE
FROM ${EXAMPLE_IMAGE}
COPY serve /usr/local/bin/serve
ARG GREETING
ENV GREETING=${GREETING}
