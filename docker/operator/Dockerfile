# A smart rollup operator: Octez' rollup node and its client, which are released apart.
#
#   docker build -t dsn-operator docker/operator           (docker/run-operator.sh does it)
#
# Octez builds both images on one base: Alpine 3.22, the programs' shared libraries, the Sapling parameters and the user
# tezos (images/ci/Dockerfile.runtime in its source). If later images differ, RUN below fails for a missing library.
ARG OCTEZ_IMAGE=docker.io/tezos/tezos:octez-v26.1
ARG ROLLUP_NODE_IMAGE=docker.io/tezos/tezos-bare:octez-smart-rollup-node-v20261130
FROM ${OCTEZ_IMAGE} AS suite
FROM ${ROLLUP_NODE_IMAGE}
USER root
COPY --from=suite /usr/local/bin/octez-client /usr/local/bin/
RUN octez-client --version && octez-smart-rollup-node --version
COPY operator.sh bridge.sh backup.sh /usr/local/bin/
RUN chmod a+r /usr/local/bin/*.sh && mkdir -p /operator /kernel && chown tezos /operator /kernel
USER tezos
VOLUME /operator
ENV RPC_ADDR=0.0.0.0
EXPOSE 8932 8933
ENTRYPOINT ["/bin/sh", "/usr/local/bin/operator.sh"]
