# Nodes, sequencer, local rollup node and tools in one image.
#
#   docker build -f docker/Dockerfile -t dsn .
#
# The first stage builds with the project's own scripts, the second holds programs and run-time libraries
# only. BASE is any Debian 12.
ARG BASE=debian:12

FROM ${BASE} AS build
WORKDIR /src
COPY scripts/setup.sh scripts/
RUN apt-get update && ./scripts/setup.sh
COPY . .
ARG TARGETS="consensus/node/dsn-node consensus/signer/dsn-signer consensus/tools/dsn consensus/tools/dsn-listener consensus/tools/dsn-spammer sequencer/dsn-sequencer sequencer/dsn-feeder rollup-kernel/dsn-rollup rollup-kernel/kernel.wasm"
RUN TARGETS="$TARGETS" ./scripts/build.sh build/release --buildtype=release --strip \
    && mkdir /out \
    && for target in $TARGETS; do cp "build/release/$target" /out/; done

FROM ${BASE}
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        ca-certificates curl haproxy libcurl4 libevent-2.1-7 libgnutls30 libgrpc29 libjansson4 libmicrohttpd12 libprotobuf-c1 librocksdb7.8 \
        libsodium23 libssl3 $([ "$(uname -m)" != x86_64 ] || echo libipsec-mb1) \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 10001 --home-dir /data --no-create-home --shell /usr/sbin/nologin dsn \
    && install -d -o dsn /data /keys /network
COPY --from=build /out/kernel.wasm /usr/local/share/dsn/
COPY --from=build /out/dsn /out/dsn-* /usr/local/bin/
COPY docker/healthcheck.sh docker/make-network.sh docker/run-node.sh /usr/local/bin/
COPY docker/grpc-proxy.cfg /usr/local/share/dsn/
USER dsn
WORKDIR /data
# The node of this container says where its HTTP is; compose.yml sets both for each.
ENV READY_URL=http://127.0.0.1:64014/readyz
HEALTHCHECK --interval=5s --timeout=3s --start-period=30s --retries=3 CMD healthcheck.sh
CMD ["run-node.sh"]
