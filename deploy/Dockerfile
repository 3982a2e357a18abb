# syntax=docker/dockerfile:1
#
#   docker build -f deploy/Dockerfile -t keelson .
#
# Builds for the machine's own platform, or for the one named with --platform. RocksDB is Debian's library.

ARG NODE=26

# The output is the same for every platform, so this stage never runs under emulation.
FROM --platform=$BUILDPLATFORM node:${NODE}-trixie AS build
WORKDIR /opt/keelson
COPY package.json package-lock.json .npmrc ./
COPY deploy/rocksdb deploy/rocksdb
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY tsconfig.json tsconfig.build.json ./
COPY src src
COPY scripts scripts
RUN npm run build \
 && node scripts/inline-packages.ts \
 && rm dist/native/*.node

FROM node:${NODE}-trixie AS rocksdb
RUN apt-get update \
 && apt-get install --yes --no-install-recommends g++ librocksdb-dev
WORKDIR /opt/keelson
COPY deploy/rocksdb deploy/rocksdb
COPY --from=build /opt/keelson/node_modules/rocksdb/binding.cc node_modules/rocksdb/
COPY --from=build /opt/keelson/node_modules/napi-macros node_modules/napi-macros
RUN node deploy/rocksdb/system-binding.mjs "system/linux-$(node -p process.arch).node"

FROM node:${NODE}-trixie AS packages
WORKDIR /opt/keelson
COPY package.json package-lock.json .npmrc ./
COPY deploy/rocksdb deploy/rocksdb
RUN npm ci --omit=dev --ignore-scripts --no-audit --no-fund
COPY deploy/train-code-caches.ts deploy/
COPY --from=build /opt/keelson/dist dist
COPY --from=rocksdb /opt/keelson/system dist/native/system
RUN node dist/cli/keelson.js --version \
 && chmod -R a+rX,go-w .

FROM node:${NODE}-trixie-slim
ARG VERSION=0.10.0
LABEL org.opencontainers.image.title="Keelson" \
      org.opencontainers.image.description="An etcd-v3-compatible key-value server" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.licenses="Apache-2.0"
RUN apt-get update \
 && apt-get install --yes --no-install-recommends librocksdb9.10 tini \
 && rm -rf /var/lib/apt/lists/*
COPY --from=packages /opt/keelson /opt/keelson
# Fails the build if a cached base image has a Node.js that is too old, or if RocksDB does not load on the target platform.
RUN node /opt/keelson/dist/cli/keelson.js --version \
 && node /opt/keelson/deploy/rocksdb/prepare.mjs
# A code cache fits only the Node.js that made it, so this step runs in the final stage, under emulation if necessary.
RUN node /opt/keelson/deploy/train-code-caches.ts \
 && chmod 0644 /opt/keelson/dist/programs/*.cache
COPY LICENSE NOTICE deploy/launch /opt/keelson/
COPY deploy/etcdutl /usr/local/bin/
# Each name in /opt/keelson/bin becomes a command that runs through deploy/launch.
RUN mkdir /opt/keelson/bin \
 && ln -s /opt/keelson/dist/cli/keelson.js /opt/keelson/bin/keelson \
 && ln -s /opt/keelson/dist/cli/keelsonctl.js /opt/keelson/bin/keelsonctl \
 && ln -s /opt/keelson/dist/cli/keelson-controller.js /opt/keelson/bin/keelson-controller \
 && ln -s /opt/keelson/dist/cli/kubectl-keelson.js /opt/keelson/bin/kubectl-keelson \
 && ln -s keelson /opt/keelson/bin/etcd \
 && ln -s keelsonctl /opt/keelson/bin/etcdctl \
 && for program in /opt/keelson/bin/*; do ln -s /opt/keelson/launch "/usr/local/bin/${program##*/}"; done \
 && chmod 0755 /opt/keelson/launch /usr/local/bin/etcdutl \
 && install -d -o node -g node -m 0711 /var/lib/keelson
# The paths that files for etcd's image and Bitnami's use. A new named volume inherits the owner of its mount point, and a
# numeric `user:` is in the group root.
RUN mkdir -p /opt/bitnami/etcd/bin /opt/bitnami/scripts/etcd \
 && ln -s /usr/local/bin/etcd* /opt/bitnami/etcd/bin \
 && for script in entrypoint run healthcheck; do ln -s /opt/keelson/launch "/opt/bitnami/scripts/etcd/$script.sh"; done \
 && install -d -o node -g root -m 0775 /bitnami/etcd /bitnami/etcd/data /data /data.etcd /default.etcd /etcd /etcd-data /etcd_data \
      /var/etcd /var/lib/etcd
# The same as src/server/app/runtime-environment.ts; docs/guides/install.md#startup-settings explains them.
ENV NODE_ENV=production \
    UV_THREADPOOL_SIZE=8
# The user `node`, by number: Kubernetes rejects a name when runAsNonRoot is set.
USER 1000
# Without --data-dir the data goes to NAME.etcd in this directory, unless src/server/image finds another image's volume.
WORKDIR /var/lib/keelson
VOLUME /var/lib/keelson
EXPOSE 2379 2380
# Requests the member's /health over a local socket, whatever its addresses, TLS settings and users are.
# Swarm kills an unhealthy container, so the start period must outlast an import. It is over at the first success.
HEALTHCHECK --interval=10s --timeout=5s --start-period=1h --retries=3 CMD ["node", "/opt/keelson/dist/cli/health-check.js"]
STOPSIGNAL SIGTERM
ENTRYPOINT ["keelson"]
