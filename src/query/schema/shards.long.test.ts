/** Tests of catalog statements, schema changes, purges and the database check in a simulated sharded cluster. */

import assert from 'node:assert/strict'
import { mock, test } from 'node:test'
import { afterCatalogWait } from '../../api/catalog-wait.ts'
import { accountKey } from '../../engine/accounts/account.ts'
import { taskResult } from '../../engine/shards/task-messages.ts'
import { resultCommand } from '../../engine/shards/task-results.ts'
import type { Row } from '../../engine/state/store.ts'
import { must } from '../../lib/assert.ts'
import { IndexBackfill } from '../../services/jobs/index-backfill.ts'
import { SchemaDdl } from '../../sql/printer/object-ddl.ts'
import { indexAt, type StorageKeyRange, tableRange } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { optionsOf } from '../../testing/node-sim/small-cluster.ts'
import { orThrow } from '../../testing/or-throw.ts'
import { SimSqlConnection } from '../../testing/postgres/sim-connection.ts'
import { clientOf } from '../../testing/queries/cluster-client.ts'
import { ANN, BOB, TaskCluster } from '../../testing/queries/task-cluster.ts'

const ONE_NODE = { names: ['n1'] }

function notesOf({ gateway }: TaskCluster): TableDefinition {
  return must(gateway.node?.engine.tables.definitions.table('default', 'notes'), 'table')
}

function stored(
  cluster: TaskCluster,
  group: number,
  range: StorageKeyRange = tableRange(notesOf(cluster).id),
): Row[] {
  return cluster.nodes.ask(cluster.gateway, ({ groups }, done) =>
    groups.all[group]?.readRange(range, 1_000, orThrow(done)),
  )
}

function indexEntries(cluster: TaskCluster): number[] {
  return [1, 2].map((shard) => stored(cluster, shard).filter(({ key }) => indexAt(key) !== null).length)
}

test('M9: changes, no-ops, retries and commits wait for every shard', () => {
  const cluster = new TaskCluster()
  const keyed = (text: string) =>
    cluster.answer(text, { idempotency: { key: Buffer.from(text), fingerprint: Buffer.alloc(32) } })
  const connect = () => new SimSqlConnection(cluster.nodes, cluster.gateway)
  const create = 'CREATE TABLE IF NOT EXISTS t (id INT PRIMARY KEY)'
  const changes = [create, `DROP USER ${BOB}`, 'BEGIN; ALTER TABLE t ADD COLUMN n INT; COMMIT']
  const resume = cluster.stall(2)
  for (const text of [...changes, ...changes, 'DROP USER IF EXISTS nobody', 'DROP STORAGE IF EXISTS none']) {
    const { error, effect } = keyed(text)
    assert.match(JSON.stringify(error), /"SHARD_BEHIND".*"shard 2 did not confirm/, text)
    assert.equal(effect, 'applied')
  }
  assert.equal(cluster.send(`BEGIN; ${create}; ROLLBACK; INSERT INTO t VALUES (1, 1)`), 'ok')
  assert.equal(cluster.sendAs(ANN, 'DELETE FROM notes'), 'ok')

  const connection = connect()
  assert.equal(
    connection.run(`BEGIN; ${create}; ROLLBACK; DO $$ BEGIN DELETE FROM t; END $$`),
    'BEGIN,CREATE TABLE,ROLLBACK,DO',
  )
  assert.equal(connection.run(`BEGIN; ${create}`), 'BEGIN,CREATE TABLE')
  assert.equal(connection.run('COMMIT'), 'FATAL 08007')
  assert.match(String(connection.result?.error?.detail), /shard 2/)
  for (const text of [create, `${create}; SELECT 1`, `DO $$ BEGIN ${create}; END $$`])
    assert.equal(connect().run(text), 'FATAL 08007', text)

  resume()
  for (const text of changes) {
    const { error, isReplay } = keyed(text)
    assert.deepEqual([error, isReplay], [null, true], text)
  }
})

test('M9: a revoked client is closed after the answers to all its waits, and cannot prolong them', () => {
  const cluster = new TaskCluster()
  const { nodes, gateway } = cluster
  cluster.stall(2)
  cluster.send('CREATE NAMESPACE late')
  const sinceMs = nodes.world.nowMs
  const answers = nodes.ask<number>(gateway, (node, done) => {
    const options = optionsOf(gateway, node)
    let count = 0
    for (const deadlineMs of [options.deadlineMs + 60_000, 0])
      node.awaitShards({ ...options, deadlineMs }, () => count++)
    afterCatalogWait(options.session, () => done(count))
  })
  assert.deepEqual([answers, Math.round((nodes.world.nowMs - sinceMs) / 1_000)], [2, 1])
})

test('M11, F16: the export of a table with gateway expressions loads into shards', () => {
  const cluster = new TaskCluster(ONE_NODE)
  cluster.dialect = 'postgres'
  cluster.rows(`BEGIN; DROP TABLE notes;
    CREATE TABLE notes (id int PRIMARY KEY, text text, day date CHECK (day < CURRENT_DATE)) WITH (TYPE = 'USER');
    CREATE UNIQUE INDEX ON notes ((text ~ 'a')); COMMIT`)
  const ddl = new SchemaDdl(must(cluster.gateway.node, 'node').engine.tables.definitions)
  const objects = [ddl.table(notesOf(cluster)), ...ddl.lateChecks(notesOf(cluster))]
  for (const text of ['DROP TABLE notes', ...objects.flatMap(({ statements }) => statements)])
    assert.equal(cluster.send(text), 'ok', text)
  assert.match(cluster.message("INSERT INTO notes VALUES (1, 'a'), (2, 'aa')"), /duplicate key/)
  assert.match(cluster.message("INSERT INTO notes VALUES (1, 'a', '9000-01-01')"), /notes_day_check/)
})

test('M11: a sharded table counts as nonempty, unless the transaction has created or truncated it', () => {
  const cluster = new TaskCluster(ONE_NODE)
  const required = 'ALTER TABLE notes ADD COLUMN n INT NOT NULL'
  for (const truncation of ['SELECT 1', 'TRUNCATE notes']) {
    cluster.rows(truncation)
    assert.match(cluster.message(required), /sharded table default.notes counts as having rows.*NOT NULL/)
    assert.equal(cluster.send('ALTER TABLE notes MODIFY COLUMN text INT'), 'SHARDED_TABLE_ROWS')
    assert.equal(cluster.send('ALTER TABLE notes DROP COLUMN none'), 'COLUMN_NOT_FOUND')
    cluster.dialect = 'postgres'
    for (const action of ['ALTER text TYPE int USING 1', 'ADD n serial', 'ADD r float8 DEFAULT random()'])
      assert.equal(cluster.send(`ALTER TABLE notes ${action}`), 'SHARDED_TABLE_ROWS', action)
    for (const action of [
      'ADD UNIQUE (text)',
      'ADD CHECK (id > 1)',
      'ALTER text SET NOT NULL',
      'ADD FOREIGN KEY (id) REFERENCES notes',
    ])
      assert.equal(cluster.send(`BEGIN; ALTER TABLE notes ${action}; COMMIT`), 'SHARDED_VALIDATION', action)
    cluster.dialect = 'classic'
  }
  cluster.sendAs(BOB, "INSERT INTO notes VALUES (1, 'x')")
  cluster.rows('ALTER TABLE notes ADD COLUMN d INT DEFAULT 7')
  assert.deepEqual(cluster.rows(`EXECUTE AS USER '${BOB}' (SELECT d FROM notes)`), [[7]])
  cluster.rows(`BEGIN; TRUNCATE notes; ${required}; CREATE INDEX ON notes (n);
    CREATE USER TABLE more (id INT PRIMARY KEY, n INT); CREATE INDEX ON more (n); COMMIT`)
  assert.deepEqual(stored(cluster, 2), [])
})

test('M12: a row in any shard fails a validation, with the error of an unsharded cluster', () => {
  const [sharded, unsharded] = [2, 0].map((shards) => {
    const cluster = new TaskCluster({ ...ONE_NODE, params: { shards } })
    const actions = [
      'ADD UNIQUE (text)',
      'ADD CHECK (id < 2)',
      'ALTER text SET NOT NULL',
      'ADD FOREIGN KEY (up) REFERENCES notes',
    ]
    const connection = new SimSqlConnection(cluster.nodes, cluster.gateway)
    cluster.rows('ALTER TABLE notes ADD COLUMN up INT')
    const errors = [ANN, BOB].flatMap((user) => {
      cluster.sendAs(user, "INSERT INTO notes VALUES (2, 'first', 9), (3, NULL, NULL)")
      const own = actions.map((action) => {
        assert.match(connection.run(`ALTER TABLE notes ${action}`), /^ERROR 23/)
        return connection.result?.error
      })
      cluster.sendAs(user, 'DELETE FROM notes WHERE id > 1')
      return own
    })
    for (const action of actions) assert.equal(connection.run(`ALTER TABLE notes ${action}`), 'ALTER TABLE')
    cluster.settle()
    assert.deepEqual(cluster.rows('CHECK DATABASE'), [])
    return errors
  })
  assert.deepEqual(sharded, unsharded)
})

test('M12: an index is built and removed only when every shard has done its part, across restarts', () => {
  const cluster = new TaskCluster()
  cluster.stall(2)
  const job = cluster.start('CREATE UNIQUE INDEX by_text ON notes (text)')
  assert.deepEqual([cluster.statusOf(job), indexEntries(cluster)], ['running: ', [1, 0]])
  cluster.restartFromCheckpoints()
  assert.deepEqual([cluster.outcomeOf(job), indexEntries(cluster)], ['completed: ', [1, 1]])
  const resume = cluster.stall(2)
  cluster.send('DROP INDEX by_text')
  assert.deepEqual([notesOf(cluster).indexes.length, indexEntries(cluster)], [1, [0, 1]])
  resume()
  cluster.settle()
  assert.deepEqual([notesOf(cluster).indexes.length, indexEntries(cluster)], [0, [0, 0]])
})

test('M8: the end of an index removal aborts no transaction', () => {
  const cluster = new TaskCluster()
  const ann = clientOf(cluster.nodes, ANN)
  cluster.rows('CREATE INDEX by_text ON notes (text)')
  const resume = cluster.stall(2)
  cluster.send('DROP INDEX by_text')
  assert.equal(ann.query("BEGIN; UPDATE notes SET text = 'new'"), 'UPDATE 1')
  resume()
  cluster.settle()
  cluster.rows('CREATE NAMESPACE later')
  assert.equal(ann.query("INSERT INTO notes VALUES (2, 'b'); COMMIT; SELECT text FROM notes"), 'new, b')
  assert.deepEqual([notesOf(cluster).indexes, indexEntries(cluster)], [[], [0, 0]])
})

test('M12: the hidden index of a foreign key is filled in the shards', () => {
  const cluster = new TaskCluster(ONE_NODE)
  cluster.rows(`ALTER TABLE notes ADD COLUMN up INT DEFAULT 1; CREATE INDEX wide ON notes (up, text);
    ALTER TABLE notes ADD FOREIGN KEY (up) REFERENCES notes (id); DROP INDEX wide`)
  cluster.settle()
  assert.deepEqual(
    notesOf(cluster).indexes.map(({ state }) => state),
    ['ready'],
  )
  assert.deepEqual([indexEntries(cluster), cluster.rows('CHECK DATABASE')], [[1, 1], []])
})

test('M12: KILL JOB and DROP TABLE end a task', () => {
  const cluster = new TaskCluster()
  const resume = cluster.stall(2)
  const killed = cluster.start('CREATE INDEX ON notes (text)')
  cluster.send(`KILL JOB '${killed}'`)
  const dropped = cluster.start('ALTER TABLE notes ADD CHECK (id > 0)')
  cluster.send('DROP TABLE notes')
  resume()
  assert.equal(cluster.outcomeOf(killed), 'cancelled: Killed by root')
  assert.equal(cluster.outcomeOf(dropped), 'cancelled: the table was dropped')
})

test('M12: the late result of a killed task does not decide the next one', () => {
  const cluster = new TaskCluster()
  const node = must(cluster.gateway.node, 'node')
  const resume = cluster.stall(2)
  const killed = cluster.start('ALTER TABLE notes ADD CHECK (id < 5)')
  const [task] = node.engine.sharding.tasks.all
  cluster.send(`KILL JOB '${killed}'`)
  // Without its backfill job, shard 1 lists the next task for as long as the test needs.
  const jobs = mock.method(IndexBackfill.prototype, 'run', function* () {})
  const next = cluster.start('ALTER TABLE notes ADD CHECK (id > 0)')
  const late = resultCommand(taskResult(must(task, 'task'), 'failed', 'too late'))
  cluster.nodes.ask(cluster.gateway, ({ groups }, done) => groups.all[1]?.submit(late, done))
  jobs.mock.restore()
  resume()
  assert.equal(cluster.outcomeOf(next), 'completed: ')
})

test("M12: an account outlives its rows, and a purge spares the name's next user", () => {
  const cluster = new TaskCluster()
  const accounts = (name: string): number[] =>
    [0, 1, 2].map(
      (group) => stored(cluster, group, { from: accountKey(name), to: `${accountKey(name)}\0` }).length,
    )
  const resume = cluster.stall(2)
  for (const user of [ANN, BOB]) cluster.send(`DROP USER ${user} PURGE`)
  assert.deepEqual([accounts(ANN), accounts(BOB), stored(cluster, 1)], [[0, 0, 1], [1, 1, 1], []])
  cluster.send(`CREATE USER ${BOB} WITH PASSWORD 'a long password'`)
  resume()
  assert.equal(cluster.sendAs(BOB, "INSERT INTO notes VALUES (2, 'new')"), 'ok')
  cluster.logIn(BOB)
  const { id } = notesOf(cluster)
  cluster.nodes.until('the purge', () => cluster.gateway.node?.engines[2]?.tables.rowsOf(id) === 1)
  assert.deepEqual(cluster.rows('SELECT text FROM notes'), [['new']])
})

test('M2: CHECK DATABASE reads every shard, and finds rows in the wrong group', () => {
  const cluster = new TaskCluster(ONE_NODE)
  const node = must(cluster.gateway.node, 'node')
  for (const { key, value } of stored(cluster, 1)) node.storage.store.put(key, value)
  node.engines[2]?.tables.count(notesOf(cluster).id, 1)
  cluster.rows('CREATE NAMESPACE later')
  assert.deepEqual(
    cluster.rows('CHECK DATABASE').map((row) => row[2]),
    [
      `Rows are stored in a Raft group that they do not belong to: 1, such as a row of the user ${ANN}`,
      'The row count that COUNT(*) uses is 0, but should be 1',
      'The row count that COUNT(*) uses is 2, but should be 1 (in shard 2)',
    ],
  )
})
