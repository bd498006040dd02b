# Nodes, sequencer, observer, local rollup node and tools in one image.
#
#   docker build -f docker/Dockerfile --build-arg SOURCE_COMMIT="$(git rev-parse HEAD)" -t dsn .
#
# The first stage builds the Debian package, and the second installs it with its run-time libraries.
# tests/packaging/image.py runs the first stage's steps.
ARG BASE=debian:12

FROM ${BASE} AS build
WORKDIR /src
COPY scripts/setup/apt.sh scripts/setup/
RUN ./scripts/setup/apt.sh deb
COPY . .
# The context has no .git. Without this argument, --version says that the commit is unknown.
ARG SOURCE_COMMIT
RUN make deb

FROM ${BASE}
COPY --from=build /src/build/release/deb/dsn_*.deb /tmp/
# Scripts, the Helm chart and users' own commands name paths under /usr/local.
RUN useradd --uid 10001 --home-dir /data --no-create-home --shell /usr/sbin/nologin dsn \
    && install -d -o dsn /data /keys /network \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends ca-certificates curl /tmp/dsn_*.deb \
    && rm -rf /var/lib/apt/lists/* /tmp/dsn_*.deb \
    && ln -s /usr/bin/dsn /usr/bin/dsn-* /usr/local/bin/ \
    && ln -s /usr/share/dsn /usr/local/share/
COPY docker/healthcheck.sh docker/make-network.sh docker/run-node.sh docker/settings.sh /usr/local/bin/
USER dsn
WORKDIR /data
# The node of this container says where its HTTP is; compose.yml sets both for each.
ENV READY_URL=http://127.0.0.1:64014/readyz
HEALTHCHECK --interval=5s --timeout=3s --start-period=30s --retries=3 CMD healthcheck.sh
CMD ["run-node.sh"]
