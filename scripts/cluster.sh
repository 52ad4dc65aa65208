#!/usr/bin/env bash
# Runs three nodes on this machine, as processes or containers. See `scripts/cluster.sh help`. The tests are in
# cluster-checks.sh.
set -euo pipefail

ROOT="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
MODE=local
YES=0
NODES=3
READY_SECONDS=60

# The data directory of a local cluster and the ports of node1. The other nodes use the ports that follow.
DATA="${CLUSTER_DATA:-$ROOT/kvorum-data/cluster}"
REDIS_PORT="${CLUSTER_REDIS_PORT:-6379}"
HTTP_PORT="${CLUSTER_HTTP_PORT:-8081}"
PEER_PORT="${CLUSTER_PEER_PORT:-9091}"

# The Compose project to use: kalamdb or docker. If it is empty, find_containers chooses one.
DEPLOY="${CLUSTER_DEPLOY:-}"
IMAGE="${KVORUM_IMAGE:-kvorum:latest}"
# Allocate a terminal in the container only if this script runs in one.
DOCKER_INPUT=-i
[[ -t 0 && -t 1 ]] && DOCKER_INPUT=-it

usage() {
  cat <<'TEXT'
Usage: scripts/cluster.sh [--local|--docker] [--yes] COMMAND

Runs three nodes on this machine, as processes (--local, the default) or as containers (--docker). With --docker it
uses deploy/kalamdb, or deploy/docker if containers or volumes of that project already exist.

  build      build Kvorum, or build the image
  start      start the stopped nodes and wait until every node is ready
  stop       stop all nodes; their data is kept
  restart    stop, then start
  status     show the health, role and address of each node
  logs [N]   show the last 100 log lines of node N, or of all nodes
  shell N    open a Redis command shell on node N (with --docker, a bash shell in its container)
  sql N      open a SQL shell on node N
  test       test replication, a node failure, a network partition, SQL tables and a flush
  smoke      run a short SQL test through the leader
  smoke-all  run the same test through each node
  verify     write through all nodes concurrently, then compare their data
  full       run start, test, smoke-all and verify
  clean      stop the nodes and delete all data; asks for confirmation unless --yes is given

Environment:
  KVORUM_PASSWORD      the cluster password
  KVORUM_SHARDS        the number of shards of a new cluster (default: none)
  CLUSTER_DATA         with --local: the data directory
  CLUSTER_REDIS_PORT, CLUSTER_HTTP_PORT, CLUSTER_PEER_PORT, CLUSTER_POSTGRES_PORT, CLUSTER_SENTINEL_PORT
                       with --local: the ports of node 1
  CLUSTER_DEPLOY       with --docker: kalamdb or docker, to choose the project explicitly
TEXT
}

say() { printf '%s\n' "$*"; }

die() {
  printf 'cluster.sh: %s\n' "$*" >&2
  exit 1
}

misused() {
  printf 'cluster.sh: %s\n\n' "$*" >&2
  usage >&2
  exit 2
}

require_node() {
  [[ "${1:-}" =~ ^[1-9][0-9]*$ && "$1" -le "$NODES" ]] || misused "expected a node number from 1 to $NODES"
}

# --- Helpers for both modes ------------------------------------------------------------------------------------------

# The kvorum CLI of this checkout.
kvorum() { node "$ROOT/bin/kvorum.js" "$@"; }
compose() { docker compose -f "$ROOT/deploy/$DEPLOY/compose.yaml" "$@"; }
service() { if [[ "$DEPLOY" == docker ]]; then printf 'kv-node%s' "$1"; else printf 'kalamdb-node%s' "$1"; fi; }
container() { if [[ "$DEPLOY" == docker ]]; then printf 'simple-kv-node%s' "$1"; else service "$1"; fi; }

# The network that carries the traffic between the nodes.
network() {
  if [[ "$DEPLOY" == docker ]]; then printf simple-kv_kv-cluster; else printf cluster_kalamdb-cluster; fi
}
redis_port() { printf '%s' $((REDIS_PORT + $1 - 1)); }
http_port() { printf '%s' $((HTTP_PORT + $1 - 1)); }

on_node() {
  local n="$1"
  shift
  if [[ "$MODE" == docker ]]; then
    docker exec "$(container "$n")" node /app/bin/kvorum.js "$@"
  else
    kvorum --url "redis://127.0.0.1:$(redis_port "$n")" "$@"
  fi
}

# Runs `kvorum sql` on node N.
on_sql() {
  local n="$1"
  shift
  if [[ "$MODE" == docker ]]; then
    # Use the port inside the container, not the one that the node advertises to the host.
    docker exec "$DOCKER_INPUT" "$(container "$n")" node /app/bin/kvorum.js sql --port 8080 "$@"
  else
    kvorum sql --port "$(http_port "$n")" "$@"
  fi
}

# Runs a statement on node N and prints the result as CSV.
sql_on() { DOCKER_INPUT=-i on_sql "$1" --csv "$2" </dev/null; }

is_ready() { check_node "$1" ready; }

is_not_ready() { ! is_ready "$1"; }

# Exit status 7 guarantees that the write was not applied. A write sent before the node noticed the partition has an
# unknown outcome (status 8) and may be applied when the network recovers.
refuses_writes() {
  local status=0
  on_node "$1" --timeout 8000 set "$2" "$3" >/dev/null 2>&1 || status=$?
  [[ "$status" == 7 ]]
}

check_node() {
  if [[ "$MODE" == docker ]]; then
    docker exec "$(container "$1")" node /app/bin/kvorum.js health --check "$2" >/dev/null 2>&1
  else
    kvorum health --check "$2" --http-url "http://127.0.0.1:$(http_port "$1")" >/dev/null 2>&1
  fi
}

# Keeps using deploy/docker if its containers or volumes exist.
find_containers() {
  [[ -z "$DEPLOY" ]] || return 0
  DEPLOY=kalamdb
  if docker ps -a --format '{{.Names}}' | grep -x 'kalamdb-node[123]' >/dev/null; then return 0; fi
  if { docker ps -a --format '{{.Names}}' && docker volume ls --format '{{.Name}}'; } |
    grep -xE 'simple-kv-node[123]|simple-kv_node[123]-data' >/dev/null; then
    DEPLOY=docker
    printf '%s\n' 'cluster.sh: using deploy/docker, because its containers or volumes already exist' >&2
  fi
}

# An existing cluster keeps the ports that it was created with, regardless of the environment.
find_ports() {
  [[ -f "$DATA/cluster.json" ]] || return 0
  REDIS_PORT="$(first_number redisPort)"
  HTTP_PORT="$(first_number httpPort)"
  PEER_PORT="$(first_number peerPort)"
}

first_number() { grep -m 1 "\"$1\"" "$DATA/cluster.json" | tr -dc '0-9'; }

# The process ID of a local node, or '' if it is not running.
pid_of() {
  local file="$DATA/node$1.pid" pid=''
  if [[ -f "$file" ]]; then read -r pid _ <"$file" || true; fi
  if [[ -n "$pid" ]] && kill -0 "$pid" 2>/dev/null; then printf '%s' "$pid"; fi
}

is_running() {
  if [[ "$MODE" == docker ]]; then
    [[ "$(docker inspect -f '{{.State.Running}}' "$(container "$1")" 2>/dev/null)" == true ]]
  else
    [[ -n "$(pid_of "$1")" ]]
  fi
}

wait_until() {
  local what="$1" deadline=$((SECONDS + READY_SECONDS))
  shift
  until "$@"; do
    ((SECONDS < deadline)) || die "timed out after $READY_SECONDS s waiting for $what"
    sleep 0.2
  done
}

wait_ready() {
  local n
  for n in "$@"; do wait_until "node $n to be ready" is_ready "$n"; done
}

# --- Commands --------------------------------------------------------------------------------------------------------

build() {
  if [[ "$MODE" == docker ]]; then
    docker build -f "$ROOT/deploy/docker/Dockerfile" -t "$IMAGE" \
      --build-arg SOURCE_DATE_EPOCH="$(git -C "$ROOT" log -1 --format=%ct 2>/dev/null || true)" "$ROOT"
  else
    node "$ROOT/scripts/build.mjs"
  fi
}

start() {
  if [[ "$MODE" == docker ]]; then
    docker image inspect "$IMAGE" >/dev/null 2>&1 || build
    compose up -d
  else
    [[ -f "$ROOT/dist/program/main.js" ]] || build
    start_local
  fi
  wait_ready 1 2 3
  say '✓ Cluster Ready!'
  status
}

start_local() {
  local options=()
  # An existing cluster keeps its ports and shards.
  if [[ ! -f "$DATA/cluster.json" ]]; then
    options=(--nodes "$NODES" --redis-port "$REDIS_PORT" --http-port "$HTTP_PORT" --peer-port "$PEER_PORT")
    if [[ -n "${KVORUM_SHARDS:-}" ]]; then options+=(--shards "$KVORUM_SHARDS"); fi
    if [[ -n "${CLUSTER_POSTGRES_PORT:-}" ]]; then options+=(--postgres-port "$CLUSTER_POSTGRES_PORT"); fi
    if [[ -n "${CLUSTER_SENTINEL_PORT:-}" ]]; then options+=(--sentinel-port "$CLUSTER_SENTINEL_PORT"); fi
  fi
  kvorum cluster start --data "$DATA" ${options[@]+"${options[@]}"}
}

stop() {
  if [[ "$MODE" == docker ]]; then
    compose stop
  elif [[ -f "$DATA/cluster.json" ]]; then
    kvorum cluster stop --data "$DATA"
  else
    say 'There is no cluster.'
  fi
}

status() {
  local n
  for n in 1 2 3; do say "Node $n (port $(http_port "$n")): $(health_of "$n")"; done
  [[ "$MODE" == docker ]] && compose ps
  say ''
  for n in 1 2 3; do say "Node $n: http://127.0.0.1:$(http_port "$n")"; done
  say "Redis: 127.0.0.1:$(redis_port 1), $(redis_port 2), $(redis_port 3)"
}

health_of() {
  if ! is_running "$1"; then
    printf '✗ Not running'
  elif ! is_ready "$1"; then
    printf '○ Starting...'
  elif check_node "$1" leader; then
    printf '● Healthy (leader)'
  else
    printf '● Healthy'
  fi
}

logs() {
  [[ -z "${1:-}" ]] || require_node "$1"
  if [[ "$MODE" == docker ]]; then
    compose logs --tail 100 ${1:+"$(service "$1")"}
  else
    kvorum cluster logs --data "$DATA" --lines 100 ${1:+"node$1"}
  fi
}

shell() {
  require_node "${1:-}"
  if [[ "$MODE" == docker ]]; then
    docker exec "$DOCKER_INPUT" "$(container "$1")" /bin/bash
  else
    on_node "$1" shell
  fi
}

sql() {
  require_node "${1:-}"
  on_sql "$1"
}

clean() {
  if ((YES == 0)); then
    local answer=''
    read -r -p 'This removes all data of the cluster. Are you sure? (y/N) ' answer || true
    [[ "$answer" == [yY]* ]] || die 'nothing was removed'
  fi
  if [[ "$MODE" == docker ]]; then
    compose down -v
  elif [[ -f "$DATA/cluster.json" ]]; then
    kvorum cluster stop --data "$DATA"
    kvorum cluster clean --data "$DATA" --yes
  else
    say 'There is no cluster.'
  fi
}

# shellcheck source=scripts/cluster-checks.sh
source "$ROOT/scripts/cluster-checks.sh"

main() {
  local words=() word
  for word in "$@"; do
    case "$word" in
      --local) MODE=local ;;
      --docker) MODE=docker ;;
      --yes | -y) YES=1 ;;
      --help | -h)
        usage
        exit 0
        ;;
      -*) misused "unknown option $word" ;;
      *) words+=("$word") ;;
    esac
  done
  if [[ "$MODE" == docker ]]; then
    command -v docker >/dev/null || die 'Docker is not installed; to run without it, use scripts/cluster.sh --local'
    docker info >/dev/null 2>&1 || die 'cannot reach the Docker engine; start it, or use scripts/cluster.sh --local'
    docker compose version >/dev/null 2>&1 || die 'Docker Compose is not installed (docker compose version)'
    find_containers
    HTTP_PORT=8081
    # The HTTP ports also accept Redis clients. Only deploy/docker publishes separate Redis ports.
    if [[ "$DEPLOY" == docker ]]; then REDIS_PORT=6379; else REDIS_PORT=8081; fi
  else
    find_ports
  fi
  local verb="${words[0]:-help}" most=1
  [[ "$verb" =~ ^(logs|shell|sql)$ ]] && most=2
  # `stop 2` must not stop all nodes.
  ((${#words[@]} <= most)) || misused "too many arguments: ${words[*]}"
  case "$verb" in
    build | start | stop | status | clean) "$verb" ;;
    restart)
      stop
      start
      ;;
    logs | shell | sql) "$verb" "${words[1]:-}" ;;
    test) run_checks test_cluster ;;
    smoke) run_checks smoke_leader ;;
    smoke-all) run_checks smoke_all ;;
    verify) run_checks verify_nodes ;;
    full)
      start
      run_checks test_cluster smoke_all verify_nodes
      ;;
    help) usage ;;
    *) misused "unknown command $verb" ;;
  esac
}

main "$@"
