# A smart rollup operator on today's octez images: one binary for every protocol.
#
#   docker build -t dsn-operator docker/operator           (docker/run-operator.sh does it)
ARG OCTEZ_IMAGE=docker.io/tezos/tezos:octez-v25.1
FROM ${OCTEZ_IMAGE}
USER root
COPY operator.sh bridge.sh backup.sh /usr/local/bin/
RUN chmod a+r /usr/local/bin/*.sh && mkdir -p /operator /kernel && chown tezos /operator /kernel
USER tezos
VOLUME /operator
ENV RPC_ADDR=0.0.0.0
EXPOSE 8932 8933
ENTRYPOINT ["/bin/sh", "/usr/local/bin/operator.sh"]
