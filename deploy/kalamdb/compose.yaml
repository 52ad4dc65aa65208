# A three-node cluster with the names, ports and directories of a KalamDB cluster. Run ./cluster.sh start in this
# directory, then connect to localhost with curl. Data is stored in named volumes, which `stop` and `down` keep and
# `./cluster.sh clean` deletes.
#
# Nodes communicate only over the kalamdb-cluster network, by container name. Each node also has its own network for its
# published ports, so the host can still reach a container that is disconnected from kalamdb-cluster.
#
# KVORUM_PUBLISH    address to publish the client ports on (default: 127.0.0.1). The peer ports stay on 127.0.0.1,
#                   because anyone who knows the secret in server1.toml could act as a node.
# KVORUM_PASSWORD   client password (default: none; required with any other KVORUM_PUBLISH)
# KVORUM_SHARDS     number of shards of a new cluster (default: none; see docs/operations/shards.md)
# RUST_LOG          log level, e.g. info,kalamdb_raft=debug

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
  environment:
    KVORUM_CONFIG: /data/server.toml
    KVORUM_DATA: /data/rocksdb
    KVORUM_PASSWORD: ${KVORUM_PASSWORD:-}
    KVORUM_SHARDS: ${KVORUM_SHARDS:-}
    # The nodes refuse to start without a password, unless this is a loopback address.
    KVORUM_PUBLISHED_ON: "${KVORUM_PUBLISH:-127.0.0.1}"
    RUST_LOG: ${RUST_LOG:-info}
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

services:
  kalamdb-node1:
    <<: *node
    container_name: kalamdb-node1
    ports:
      - "${KVORUM_PUBLISH:-127.0.0.1}:8081:8080"
      - "127.0.0.1:9091:9090"
    networks:
      host1:
        priority: 100
      kalamdb-cluster:
    volumes:
      - node1-data:/data
      - shared-storage:/data/storage
      - ./server1.toml:/data/server.toml:ro

  kalamdb-node2:
    <<: *node
    container_name: kalamdb-node2
    ports:
      - "${KVORUM_PUBLISH:-127.0.0.1}:8082:8080"
      - "127.0.0.1:9092:9090"
    networks:
      host2:
        priority: 100
      kalamdb-cluster:
    volumes:
      - node2-data:/data
      - shared-storage:/data/storage
      - ./server2.toml:/data/server.toml:ro

  kalamdb-node3:
    <<: *node
    container_name: kalamdb-node3
    ports:
      - "${KVORUM_PUBLISH:-127.0.0.1}:8083:8080"
      - "127.0.0.1:9093:9090"
    networks:
      host3:
        priority: 100
      kalamdb-cluster:
    volumes:
      - node3-data:/data
      - shared-storage:/data/storage
      - ./server3.toml:/data/server.toml:ro

networks:
  kalamdb-cluster:
    name: cluster_kalamdb-cluster
  host1:
  host2:
  host3:

volumes:
  node1-data:
  node2-data:
  node3-data:
  shared-storage:
