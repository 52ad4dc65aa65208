# The image of a Kvorum node. Build it from the repository root:
#   docker build -f deploy/docker/Dockerfile -t kvorum .
#   docker build -f deploy/docker/Dockerfile -t kvorum:postgres --target postgres .
#   docker build -f deploy/docker/Dockerfile -t kvorum:postgres-18 --target postgres-18 .
#   docker build -f deploy/docker/Dockerfile -t kvorum:redis --target redis .
# The first stage builds the package that `npm publish` would publish. The second contains that package, its locked
# runtime dependencies, nc and pg_isready. The node writes only to /data or, in place of PostgreSQL's image, to that
# image's volume. /data/storage is a mount point for a shared volume. The later stages are the images.

FROM node:26-bookworm-slim AS build
WORKDIR /src
COPY package.json package-lock.json ./
RUN npm ci --include=dev --no-audit --no-fund
COPY . .
# The build date, in Unix time: --build-arg SOURCE_DATE_EPOCH="$(git log -1 --format=%ct)".
ARG SOURCE_DATE_EPOCH
RUN npm run build \
 && npm pack --ignore-scripts --pack-destination /tmp \
 && mkdir /app \
 && tar -xzf /tmp/kvorum-*.tgz -C /app --strip-components=1 \
 && cp package-lock.json /app/ \
 && cd /app \
 && npm ci --omit=dev --no-audit --no-fund \
 && node -e "import('./dist/program/chunk-loader.js').then(({ fillCache }) => fillCache())" \
 && mkdir -p /app/data/storage

FROM node:26-bookworm-slim AS base
LABEL org.opencontainers.image.title="Kvorum" \
      org.opencontainers.image.description="A durable, replicated database: Raft underneath; Redis, HTTP and SQL on top." \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="0.1.0" \
      org.opencontainers.image.base.name="docker.io/library/node:26-bookworm-slim"
# A fixed mmap threshold makes glibc return large freed blocks to the system. By default, glibc keeps raising it.
ENV NODE_ENV=production \
    MALLOC_MMAP_THRESHOLD_=131072
# Wrap nc with -N, so that `echo "GET k" | nc localhost 8080` exits after the reply, as it does in the images of the
# systems that Kvorum replaces. Take only pg_isready from PostgreSQL's client package, which would also install Perl.
# Its wrapper defaults to TCP, because the node has no Unix socket, and to root, whom every cluster has.
RUN apt-get update \
 && apt-get install -y --no-install-recommends netcat-openbsd libpq5 \
 && cd /tmp \
 && apt-get download postgresql-client-15 \
 && dpkg-deb --fsys-tarfile postgresql-client-15_*.deb \
  | tar -x -C / ./usr/lib/postgresql/15/bin/pg_isready ./usr/share/doc/postgresql-client-15/copyright \
 && rm -rf /var/lib/apt/lists/* /tmp/*.deb \
 && printf '%s\n' '#!/bin/sh' 'export PGHOST="${PGHOST:-127.0.0.1}" PGUSER="${PGUSER:-root}"' \
      'exec /usr/lib/postgresql/15/bin/pg_isready "$@"' > /usr/local/bin/pg_isready \
 && printf '#!/bin/sh\nexec /usr/bin/nc.openbsd -N "$@"\n' > /usr/local/bin/nc \
 && chmod +x /usr/local/bin/nc /usr/local/bin/pg_isready
COPY --from=build /app /app
STOPSIGNAL SIGTERM

# Like Redis' image, this one has no health check and starts as root. The program runs as a server when it is called
# redis-server, and then drops root itself, so that this also happens below `sh -c`. Compose files are often written for
# Alpine's shell, which knows `==` and passes signals to its last command. Bash does so too, and dash does not.
FROM base AS redis
COPY deploy/docker/redis-entrypoint.sh /usr/local/bin/docker-entrypoint.sh
RUN groupadd --system --gid 999 redis \
 && groupadd --non-unique --gid 999 valkey \
 && for name in redis valkey; do \
      useradd --system --non-unique --uid 999 --gid 999 --home-dir /data $name \
      && ln -s /app/bin/kvorum.js /usr/local/bin/$name-server || exit 1; \
    done \
 && apt-get update \
 && apt-get install -y --no-install-recommends redis-tools \
 && rm -rf /var/lib/apt/lists/* \
 && printf '%s\n' '#!/bin/sh' '[ -z "${VALKEYCLI_AUTH:-}" ] || export REDISCLI_AUTH="$VALKEYCLI_AUTH"' \
      'exec redis-cli "$@"' > /usr/local/bin/valkey-cli \
 && chmod 755 /usr/local/bin/valkey-cli /usr/local/bin/docker-entrypoint.sh \
 && ln -s /app/bin/kvorum.js /usr/local/bin/kvorum \
 && ln -sf bash /bin/sh \
 && install -d -o 999 -g 999 -m 1777 /data
WORKDIR /data
VOLUME /data
EXPOSE 6379
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["redis-server"]

FROM base AS runtime
# KVORUM_INITDB also makes the node honor the POSTGRES_* variables.
ENV KVORUM_HOST=0.0.0.0 \
    KVORUM_DATA=/data \
    KVORUM_INITDB=/docker-entrypoint-initdb.d
COPY --from=build --chown=1000:1000 /app/data /data
# A new named volume takes the owner of its mount point. PostgreSQL's is not declared as a volume, because an anonymous
# one there would hide a volume at /var/lib/postgresql.
RUN install -d -o 1000 -g 1000 /var/lib/postgresql /var/lib/postgresql/data /var/lib/postgresql/18 \
      /bitnami/postgresql \
 && mkdir /docker-entrypoint-initdb.d \
 && ln -s /app/bin/kvorum.js /usr/local/bin/kvorum \
 && ln -s /app/bin/kalam-cli.js /usr/local/bin/kalam-cli
USER 1000:1000
WORKDIR /data
VOLUME /data
# The Redis port, the HTTP port (which also accepts the other client protocols) and the peer port. The PostgreSQL port
# is open only with KVORUM_POSTGRES_PORT=5432 or POSTGRES_PASSWORD, and the Sentinel port only with
# KVORUM_SENTINEL_PORT=26379.
EXPOSE 5432 6379 8080 9090 26379
HEALTHCHECK --interval=10s --timeout=10s --start-period=30s --retries=3 CMD ["node", "/app/bin/kvorum.js", "health"]
ENTRYPOINT ["node", "/app/bin/kvorum.js"]
CMD ["start"]

# Like PostgreSQL's image, this one starts as root, to take over a directory that Docker created for a bind mount. The
# default image cannot, because root needs capabilities to become another user, and containers may drop them all.
FROM runtime AS postgres
USER root
# PG_MAJOR tells the node that a new cluster sorts by en_US.utf8.
ENV PG_MAJOR=15
# Initialization scripts call PostgreSQL's clients, and may source docker-entrypoint.sh for functions that they inherit
# here. The base image's file of that name would replace the script with Node.js.
RUN apt-get update \
 && apt-get install -y --no-install-recommends libreadline8 \
 && cd /tmp \
 && apt-get download postgresql-client-15 \
 && for name in psql pg_dump pg_dumpall pg_restore createdb createuser dropdb dropuser vacuumdb; do \
      dpkg-deb --fsys-tarfile postgresql-client-15_*.deb | tar -x -C / ./usr/lib/postgresql/15/bin/$name \
      && printf '%s\n' '#!/bin/sh' 'export PGHOST="${PGHOST:-127.0.0.1}"' \
           "exec /usr/lib/postgresql/15/bin/$name \"\$@\"" > /usr/local/bin/$name \
      && chmod +x /usr/local/bin/$name \
      && $name --version || exit 1; \
    done \
 && rm -rf /var/lib/apt/lists/* /tmp/*.deb \
 && printf '%s\n' '#!/bin/bash' '[ "$0" != "$BASH_SOURCE" ] || exec postgres-entrypoint.sh "$@"' \
      > /usr/local/bin/docker-entrypoint.sh
COPY deploy/docker/postgres-entrypoint.sh /usr/local/bin/
RUN chmod 755 /usr/local/bin/postgres-entrypoint.sh \
 && useradd --non-unique --uid 1000 --gid 1000 --no-create-home --home-dir /var/lib/postgresql postgres
ENTRYPOINT ["postgres-entrypoint.sh"]
CMD ["start"]

# These report their version.
FROM postgres AS postgres-15
ENV PG_MAJOR=15 KVORUM_POSTGRES_VERSION=15

FROM postgres AS postgres-16
ENV PG_MAJOR=16 KVORUM_POSTGRES_VERSION=16

FROM postgres AS postgres-17
ENV PG_MAJOR=17 KVORUM_POSTGRES_VERSION=17

FROM postgres AS postgres-18
ENV PG_MAJOR=18 KVORUM_POSTGRES_VERSION=18

# The last stage is the default target.
FROM runtime
