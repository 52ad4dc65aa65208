# shellcheck shell=bash
# The tests that scripts/cluster.sh runs on a cluster. Each check prints a line, and the first failure ends the script.

CHECKS=0
# The paused process, if any, and whether a container is disconnected from the network.
FROZEN_PID=''
IS_CUT_OFF=0
# The namespace that the current check uses.
SPACE=''
LEADER=''

run_checks() {
  local n check
  for n in 1 2 3; do is_ready "$n" || die "node $n is not ready; run scripts/cluster.sh --$MODE start"; done
  trap leave_whole EXIT
  passed 'all nodes are ready'
  for check in "$@"; do "$check"; done
  say "All $CHECKS checks passed."
}

# Cleanup on exit: reconnects and restarts the nodes, and drops the test tables.
leave_whole() {
  heal 3
  is_running 2 || start_node 2
  [[ -z "$SPACE" ]] || sql_on 1 "DROP NAMESPACE IF EXISTS $SPACE CASCADE" >/dev/null 2>&1 || true
}

passed() {
  CHECKS=$((CHECKS + 1))
  say "✓ $1"
}

# --- Node failures ---------------------------------------------------------------------------------------------------

stop_node() {
  if [[ "$MODE" == docker ]]; then
    docker stop "$(container "$1")" >/dev/null
  else
    kill -TERM "$(pid_of "$1")"
    wait_until "node $1 to exit" is_gone "$1"
  fi
}

is_gone() { ! is_running "$1"; }

start_node() {
  if [[ "$MODE" == docker ]]; then
    docker start "$(container "$1")" >/dev/null
  else
    start_local >/dev/null
  fi
}

# Disconnects a container from the peer network, or pauses a process, which looks the same to the other nodes.
cut_off() {
  if [[ "$MODE" == docker ]]; then
    IS_CUT_OFF=1
    docker network disconnect "$(network)" "$(container "$1")"
  else
    FROZEN_PID="$(pid_of "$1")"
    kill -STOP "$FROZEN_PID"
  fi
}

heal() {
  if ((IS_CUT_OFF)); then
    docker network connect --alias "node$1.kv-cluster" "$(network)" "$(container "$1")" 2>/dev/null || true
    IS_CUT_OFF=0
  elif [[ -n "$FROZEN_PID" ]]; then
    kill -CONT "$FROZEN_PID" 2>/dev/null || true
    FROZEN_PID=''
  fi
}

# --- test ------------------------------------------------------------------------------------------------------------

# write N KEY VALUE: writes through node N, and retries until the timeout to allow for an election.
write() { wait_until "node $1 to accept the write $2=$3" writes "$@"; }
writes() { [[ "$(on_node "$1" set "$2" "$3" 2>/dev/null)" == OK ]]; }

# A linearizable read: the node must return every acknowledged write immediately, or reject the read.
expect() {
  local n="$1" key="$2" wanted="$3" found
  found="$(on_node "$n" get "$key")" || die "✗ node $n could not read $key"
  [[ "$found" == "$wanted" ]] || die "✗ node $n returned $key=$found, expected $wanted"
}

test_cluster() {
  local n run="cluster-test-$$-$RANDOM"
  write 1 "$run:a" from-node1
  passed 'node 1 accepts a write'
  expect 2 "$run:a" from-node1
  expect 3 "$run:a" from-node1
  passed 'nodes 2 and 3 read it'
  write 3 "$run:b" from-node3
  expect 1 "$run:b" from-node3
  passed 'any node accepts writes'

  stop_node 2
  for n in $(seq 1 5); do write 1 "$run:during-$n" "$n"; done
  expect 3 "$run:during-5" 5
  passed 'writes continue while node 2 is stopped'
  start_node 2
  wait_ready 2
  for n in 1 5; do expect 2 "$run:during-$n" "$n"; done
  passed 'node 2 has restarted and caught up'

  cut_off 3
  write 1 "$run:cut" majority
  expect 2 "$run:cut" majority
  passed 'the majority keeps working while node 3 is isolated'
  if [[ "$MODE" == docker ]]; then
    wait_until 'node 3 to notice that it is isolated' is_not_ready 3
    refuses_writes 3 "$run:cut" minority || die '✗ node 3 did not reject a write while isolated'
    passed 'node 3 rejects writes while it is isolated'
  fi
  heal 3
  wait_ready 3
  expect 3 "$run:cut" majority
  passed 'node 3 has reconnected and caught up'

  test_sql

  on_node 1 del "$run:a" "$run:b" "$run:cut" >/dev/null
  for n in $(seq 1 5); do on_node 1 del "$run:during-$n" >/dev/null; done
}

test_sql() {
  local n flushed
  make_space cluster_test
  for n in 2 3; do expect_row "$n" "SELECT name FROM system.namespaces WHERE name = '$SPACE'" "$SPACE"; done
  passed 'nodes 2 and 3 have the namespace created on node 1'
  for n in 1 2 3; do
    run_sql "$n" "CREATE TABLE $SPACE.data (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), value TEXT)"
  done
  run_sql 3 "INSERT INTO $SPACE.data (value) VALUES ('from node 3')"
  expect_row 1 "SELECT value FROM $SPACE.data" 'from node 3'
  passed 'node 1 reads the row inserted on node 3'
  flushed="$(DOCKER_INPUT=-i on_sql 3 "FLUSH TABLE $SPACE.data" 2>&1 </dev/null)" ||
    die "✗ node 3 did not flush: $flushed"
  [[ "$flushed" =~ 'Job ID: '([A-Z]+-[0-9a-f]+) ]] || die "✗ node 3 did not start a flush: $flushed"
  wait_until "the flush ${BASH_REMATCH[1]}" has_completed "${BASH_REMATCH[1]}"
  expect_row 1 "SELECT value FROM $SPACE.data" 'from node 3'
  passed 'the table is flushed, and the row is still there'
  drop_space
}

has_completed() {
  local found
  found="$(sql_on 1 "SELECT status FROM system.jobs WHERE job_id = '$1'")"
  [[ "${found##*$'\n'}" == completed ]]
}

# --- SQL -------------------------------------------------------------------------------------------------------------

# Creates a private namespace, which is dropped when the script exits.
make_space() {
  SPACE="$1_$(date +%s)"
  run_sql 1 "CREATE NAMESPACE $SPACE"
}

drop_space() {
  run_sql 1 "DROP NAMESPACE $SPACE CASCADE"
  SPACE=''
}

run_sql() { sql_on "$1" "$2" >/dev/null || die "✗ node $1 failed: $2"; }

# Compares the last line of node N's result. These queries return a single row.
expect_row() {
  local found
  found="$(sql_on "$1" "$2")" || die "✗ node $1 failed: $2"
  [[ "${found##*$'\n'}" == "$3" ]] || die "✗ node $1 returned $found for $2, expected $3"
}

# --- smoke -----------------------------------------------------------------------------------------------------------

smoke_leader() {
  wait_until 'a leader' find_leader
  smoke_node "$LEADER"
}

find_leader() {
  for LEADER in 1 2 3; do if check_node "$LEADER" leader; then return 0; fi; done
  return 1
}

smoke_all() {
  local n
  for n in 1 2 3; do smoke_node "$n"; done
}

smoke_node() {
  local n="$1" found
  make_space "smoke_node$n"
  found="$(smoke_statements | DOCKER_INPUT=-i on_sql "$n" --csv 2>&1)" || die "✗ node $n failed: $found"
  [[ "$found" == "$(smoke_answers)" ]] || die "✗ node $n returned: $found"$'\n'"expected: $(smoke_answers)"
  drop_space
  passed "node $n inserts, updates, reads and deletes rows"
}

smoke_statements() {
  cat <<SQL
USE $SPACE;
CREATE TABLE items (id BIGINT PRIMARY KEY, name TEXT NOT NULL, amount INT DEFAULT 1);
INSERT INTO items (id, name) VALUES (1, 'tea'), (2, 'cup');
INSERT INTO items VALUES (3, 'pot', 7);
SELECT COUNT(*) AS rows, SUM(amount) AS amount FROM items;
UPDATE items SET amount = amount + 1 WHERE name = 'tea';
DELETE FROM items WHERE id = 2;
BEGIN; DELETE FROM items; ROLLBACK;
BEGIN; UPDATE items SET amount = 8 WHERE id = 3; INSERT INTO items VALUES (4, 'jug', 0); COMMIT;
ALTER TABLE items ADD COLUMN note TEXT;
SELECT id, name, amount, note FROM items ORDER BY id;
SQL
}

smoke_answers() {
  cat <<'CSV'
rows,amount
3,9
id,name,amount,note
1,tea,2,
3,pot,8,
4,jug,0,
CSV
}

# --- verify ----------------------------------------------------------------------------------------------------------

verify_nodes() {
  local n writer writers=()
  make_space verify
  run_sql 1 "CREATE TABLE $SPACE.data (id BIGINT PRIMARY KEY, node INT, value TEXT)"
  for n in 1 2 3; do
    write_rows "$n" &
    writers+=($!)
  done
  for writer in "${writers[@]}"; do wait "$writer" || die '✗ a node failed to insert its rows'; done
  for n in 1 2 3; do expect_row "$n" "SELECT COUNT(*) FROM $SPACE.data" 30; done
  expect_same "SELECT * FROM $SPACE.data"
  passed 'all nodes have the same rows after concurrent inserts'

  run_sql 2 "UPDATE $SPACE.data SET value = 'changed by node 2' WHERE node = 1"
  run_sql 3 "DELETE FROM $SPACE.data WHERE node = 3"
  for n in 1 2 3; do expect_row "$n" "SELECT COUNT(*) FROM $SPACE.data WHERE value = 'changed by node 2'" 10; done
  expect_same "SELECT * FROM $SPACE.data"
  passed 'all nodes have the same rows after an update and a delete'
  drop_space

  wait_until 'all nodes to have the same schema' \
    is_same 'SELECT table_id, schema_version, updated_at FROM system.tables ORDER BY table_id'
  passed 'all nodes have the same tables'
  wait_until 'all nodes to follow one leader' \
    is_same 'SELECT cluster_id, node_id, role FROM system.cluster ORDER BY node_id'
  passed 'all nodes agree on the members and the leader'
}

# Inserts ten rows sequentially.
write_rows() {
  local i
  for i in $(seq 1 10); do
    printf "INSERT INTO %s.data VALUES (%s, %s, 'row %s');\n" "$SPACE" "$((i * 3 + $1))" "$1" "$i"
  done | DOCKER_INPUT=-i on_sql "$1" --csv
}

expect_same() { is_same "$1" || die "✗ the nodes return different results for $1"; }

is_same() {
  local n first
  first="$(sql_on 1 "$1")" || return 1
  for n in 2 3; do [[ "$(sql_on "$n" "$1")" == "$first" ]] || return 1; done
}
