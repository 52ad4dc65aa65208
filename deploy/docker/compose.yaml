# A three-node cluster on one machine. Run `docker compose up -d` in this directory, then connect to localhost with
# ./kv-cli.sh, nc, curl or redis-cli. Data is stored in named volumes, which `down` keeps and `down -v` deletes.
#
# Nodes communicate only over the kv-cluster network, by container name, which still resolves after a container is
# reconnected. Each node also has its own network for its published ports, so the host can still reach a container that
# is disconnected from kv-cluster.
#
# KVORUM_PUBLISH          address to publish ports on (default: 127.0.0.1)
# KVORUM_POSTGRES         set it to any value to publish the PostgreSQL ports 5432 to 5434 (default: not published)
# KVORUM_PASSWORD         client password (default: none; required with any other KVORUM_PUBLISH)
# KVORUM_SHARDS           number of shards of a new cluster (default: none)
# KVORUM_CLUSTER_SECRET   file with the cluster secret, readable by user 1000 (default: a development secret)

x-node: &node
  image: ${KVORUM_IMAGE:-kvorum:latest}
  build:
    context: ../..
    dockerfile: deploy/docker/Dockerfile
    args: [SOURCE_DATE_EPOCH]
  restart: unless-stopped
  stop_grace_period: 15s
  read_only: true
  tmpfs:
    - /tmp
  cap_drop:
    - ALL
  security_opt:
    - no-new-privileges:true
  secrets:
    - cluster-secret
  # By default, Docker keeps a container's whole log.
  logging:
    driver: json-file
    options:
      max-size: 10m
      max-file: "3"
  healthcheck:
    test: ["CMD", "node", "/app/bin/kvorum.js", "health"]
    interval: 10s
    timeout: 10s
    retries: 3
    start_period: 30s

x-environment: &environment
  KVORUM_CLUSTER: node1=simple-kv-node1:9090,node2=simple-kv-node2:9090,node3=simple-kv-node3:9090
  KVORUM_CLUSTER_SECRET_FILE: /run/secrets/cluster-secret
  KVORUM_PASSWORD: ${KVORUM_PASSWORD:-}
  KVORUM_SHARDS: ${KVORUM_SHARDS:-}
  # The nodes refuse to start without a password, unless this is a loopback address.
  KVORUM_PUBLISHED_ON: "${KVORUM_PUBLISH:-127.0.0.1}"
  # Answer inline (non-RESP) commands in the plain line protocol: OK, the value, or DELETED.
  KVORUM_INLINE: plain
  KVORUM_POSTGRES_PORT: "5432"

services:
  kv-node1:
    <<: *node
    container_name: simple-kv-node1
    extends:
      file: postgres-ports.yaml
      service: node1${KVORUM_POSTGRES:+-published}
    environment:
      <<: *environment
      KVORUM_NODE_ID: node1
      KVORUM_ADVERTISE_HTTP: localhost:8081
      KVORUM_ADVERTISE_REDIS: localhost:6379
    ports:
      - "${KVORUM_PUBLISH:-127.0.0.1}:8081:8080"
      - "${KVORUM_PUBLISH:-127.0.0.1}:6379:6379"
    networks:
      host1:
        priority: 100
      kv-cluster:
        aliases:
          - node1.kv-cluster
    volumes:
      - node1-data:/data

  kv-node2:
    <<: *node
    container_name: simple-kv-node2
    extends:
      file: postgres-ports.yaml
      service: node2${KVORUM_POSTGRES:+-published}
    environment:
      <<: *environment
      KVORUM_NODE_ID: node2
      KVORUM_ADVERTISE_HTTP: localhost:8082
      KVORUM_ADVERTISE_REDIS: localhost:6380
    ports:
      - "${KVORUM_PUBLISH:-127.0.0.1}:8082:8080"
      - "${KVORUM_PUBLISH:-127.0.0.1}:6380:6379"
    networks:
      host2:
        priority: 100
      kv-cluster:
        aliases:
          - node2.kv-cluster
    volumes:
      - node2-data:/data

  kv-node3:
    <<: *node
    container_name: simple-kv-node3
    extends:
      file: postgres-ports.yaml
      service: node3${KVORUM_POSTGRES:+-published}
    environment:
      <<: *environment
      KVORUM_NODE_ID: node3
      KVORUM_ADVERTISE_HTTP: localhost:8083
      KVORUM_ADVERTISE_REDIS: localhost:6381
    ports:
      - "${KVORUM_PUBLISH:-127.0.0.1}:8083:8080"
      - "${KVORUM_PUBLISH:-127.0.0.1}:6381:6379"
    networks:
      host3:
        priority: 100
      kv-cluster:
        aliases:
          - node3.kv-cluster
    volumes:
      - node3-data:/data

networks:
  kv-cluster:
    name: simple-kv_kv-cluster
  host1:
  host2:
  host3:

volumes:
  node1-data:
  node2-data:
  node3-data:

secrets:
  cluster-secret:
    file: ${KVORUM_CLUSTER_SECRET:-./cluster-secret.development}
