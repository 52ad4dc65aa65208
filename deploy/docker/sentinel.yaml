# Adds Sentinel ports to compose.yaml, published as 26379 to 26381, for Redis clients on the host:
#   docker compose -f compose.yaml -f sentinel.yaml up -d

services:
  kv-node1:
    environment:
      KVORUM_SENTINEL_PORT: "26379"
      KVORUM_ADVERTISE_SENTINEL: localhost:26379
    ports:
      - "${KVORUM_PUBLISH:-127.0.0.1}:26379:26379"
  kv-node2:
    environment:
      KVORUM_SENTINEL_PORT: "26379"
      KVORUM_ADVERTISE_SENTINEL: localhost:26380
    ports:
      - "${KVORUM_PUBLISH:-127.0.0.1}:26380:26379"
  kv-node3:
    environment:
      KVORUM_SENTINEL_PORT: "26379"
      KVORUM_ADVERTISE_SENTINEL: localhost:26381
    ports:
      - "${KVORUM_PUBLISH:-127.0.0.1}:26381:26379"
