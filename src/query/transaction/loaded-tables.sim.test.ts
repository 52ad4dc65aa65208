/** The readers of a table that a large transaction has replaced (P23). Its rows are older than the table itself. */

import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { kinds, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { LiveQueryMirror } from '../../testing/live/mirror.ts'
import { exportedRows, exportFilesIn, settleFlushes } from '../../testing/node-sim/export-files.ts'
import { optionsOf, SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { runSql } from '../../testing/node-sim/sql-client.ts'
import { LOW_ROW_LIMIT, lowerRowLimit } from '../../testing/node-sim/transactions/row-limit.ts'
import { orThrow } from '../../testing/or-throw.ts'
import { SimSqlConnection } from '../../testing/postgres/sim-connection.ts'

// Other test files share this process, and are loaded before any test runs.
let restoreLimit = (): void => {}
before(() => {
  restoreLimit = lowerRowLimit()
})
after(() => restoreLimit())

const ROWS = 2 * LOW_ROW_LIMIT
const LOAD = `TRUNCATE t; INSERT INTO t SELECT n, 'new' FROM generate_series(1, ${ROWS}) n`

function setUp(key = 'PRIMARY KEY') {
  const cluster = new SmallCluster({ names: ['n1'] })
  const connect = () => {
    const client = new SimSqlConnection(cluster, cluster.leader)
    return (text: string): string => {
      const answer = client.run(text)
      assert.doesNotMatch(answer, /^(ERROR|FATAL)/, text)
      return answer
    }
  }
  const run = connect()
  run(`CREATE TABLE t (id int ${key}, v text); INSERT INTO t VALUES (0, 'old')`)
  return { cluster, run, connect }
}

/** Subscribes, or resumes at the mirror's checkpoint, and returns a function that disconnects. */
function subscribe(cluster: SmallCluster, mirror: LiveQueryMirror, sql = 'SELECT id, v FROM default.t') {
  const machine = cluster.leader
  const request = { id: 's', connection: 'c', sql, from: mirror.checkpoint, lastRows: null, batchRows: 5 }
  mirror.resume()
  const subscription = cluster.ask<{ close(): void }>(machine, (node, answer) =>
    answer(node.live.open(request, optionsOf(machine, node), mirror)),
  )
  cluster.until('the rows', () => mirror.isComplete || mirror.error !== null)
  return () => subscription.close()
}

const rowsOf = (mirror: LiveQueryMirror): string =>
  [...mirror.rows.values()]
    .sort((a, b) => Number(a[0]) - Number(b[0]))
    .map((row) => row.slice(0, 2))
    .join(';')

test('Q13, P23: a live query sees no staged row, ends at the commit, and then follows the new table', () => {
  const { cluster, run } = setUp()
  const mirror = new LiveQueryMirror()
  subscribe(cluster, mirror)
  run(`BEGIN; ${LOAD}; UPDATE t SET v = 'newer' WHERE id < 3`)
  assert.equal(rowsOf(mirror), '0,old')
  run('COMMIT')
  cluster.until('the end of the query', () => mirror.error?.code === 'RESUME_TOO_OLD')
  const disconnect = subscribe(cluster, mirror)
  assert.equal(rowsOf(mirror), run('SELECT * FROM t ORDER BY id'))
  run('DELETE FROM t WHERE id = 1')
  cluster.until('the change', () => mirror.changes.length === 1)
  disconnect()
  run("DELETE FROM t WHERE id = 2; UPDATE t SET v = 'last' WHERE id = 3")
  subscribe(cluster, mirror)
  assert.deepEqual(mirror.calls.slice(-3), ['delete', 'update', 'settled'])
  assert.equal(rowsOf(mirror), run('SELECT * FROM t ORDER BY id'))
})

test('L13: a load does not end the live queries of its table, unless they have begun after its first rows', () => {
  const { cluster, run } = setUp()
  const fill = (table: string): string =>
    `INSERT INTO ${table} SELECT n, 'new' FROM generate_series(1, ${ROWS}) n`
  const idOf = (table: string): string => run(`SELECT relfilenode FROM pg_class WHERE relname = '${table}'`)
  const [early, late, emptied] = [new LiveQueryMirror(), new LiveQueryMirror(), new LiveQueryMirror()]
  run('CREATE TABLE e (id int PRIMARY KEY, v text)')
  const id = idOf('e')
  subscribe(cluster, early, 'SELECT id, v FROM default.e')
  run(`BEGIN; ${fill('e')}; UPDATE e SET v = 'newer' WHERE id < 3; DELETE FROM e WHERE id = 3`)
  subscribe(cluster, late, 'SELECT id, v FROM default.e')
  run("COMMIT; INSERT INTO e VALUES (0, 'later')")
  assert.notEqual(idOf('e'), id)
  subscribe(cluster, emptied)
  run('DELETE FROM t')
  run(fill('t'))
  cluster.pass(100)
  assert.deepEqual([early.error, emptied.error, late.error?.code], [null, null, 'RESUME_TOO_OLD'])
  assert.deepEqual(
    [early, emptied].map(rowsOf),
    ['e', 't'].map((table) => run(`TABLE ${table} ORDER BY id`)),
  )
})

for (const first of ['SELECT 1', 'DROP TABLE t; CREATE TABLE t (id int PRIMARY KEY, v text)']) {
  test(`Q14, P23: a copy from just before the commit cannot resume after ${first} and a load`, () => {
    const { cluster, run } = setUp()
    const mirror = new LiveQueryMirror()
    run(`BEGIN; ${first}; ${LOAD}`)
    subscribe(cluster, mirror)()
    assert.equal(rowsOf(mirror), '0,old')
    run('COMMIT')
    subscribe(cluster, mirror)
    assert.equal(mirror.error?.code, 'RESUME_TOO_OLD')
  })
}

test('Q14: a copy of a dropped table cannot resume in a new table of the same name', () => {
  const { cluster, run } = setUp()
  const mirror = new LiveQueryMirror()
  subscribe(cluster, mirror)()
  run('DROP TABLE t')
  run('CREATE TABLE t (id int PRIMARY KEY, v text)')
  subscribe(cluster, mirror)
  assert.equal(mirror.error?.code, 'RESUME_TOO_OLD')
})

test('P23: a load waits for an index that is being built, and then fills it', () => {
  const { cluster, run } = setUp()
  const builder = new SimSqlConnection(cluster, cluster.leader)
  const { tables } = must(cluster.leader.node, 'node').engine
  builder.send('CREATE INDEX CONCURRENTLY ON t (v)')
  cluster.until('the job', () => tables.definitions.table('default', 't')?.pending !== undefined)
  run(LOAD)
  assert.equal(builder.wait(), 'CREATE INDEX')
  assert.equal(run("SELECT count(*) FROM t WHERE v = 'new'"), `${ROWS}`)
})

test('P23: _seq is unique, rises with the load, and finds its rows', () => {
  const { run } = setUp('')
  const before = run('SELECT max(_seq) FROM t')
  run(`BEGIN; ${LOAD}; UPDATE t SET v = 'newer' WHERE id = 5`)
  assert.equal(run(`SELECT count(*) FROM t WHERE _seq > ${before}`), `${ROWS}`)
  run('COMMIT')
  assert.equal(run(`SELECT count(DISTINCT _seq) FROM t WHERE _seq > ${before}`), `${ROWS}`)
  assert.equal(run('SELECT id FROM t ORDER BY _seq DESC LIMIT 2'), `5;${ROWS}`)
  const loaded = run('SELECT max(_seq) FROM t')
  run("INSERT INTO t VALUES (-1, 'later')")
  assert.equal(run(`SELECT id FROM t WHERE _seq > ${loaded}`), '-1')
  assert.equal(run(`SELECT id FROM t OFFSET ${ROWS - 1}`), `${ROWS};-1`)
})

for (const key of ['PRIMARY KEY', '']) {
  test(`P23: Parquet export has no staged row, and starts over ${key ? 'with' : 'without'} a key`, async () => {
    const { cluster, run } = setUp(key)
    const exported = async (): Promise<string> => {
      runSql(cluster, cluster.leader, 'STORAGE FLUSH TABLE default.t')
      settleFlushes(cluster, (machine) => exportFilesIn(machine, 'default/t').join())
      cluster.pass(2_000)
      return (await exportedRows(cluster.leader, 'default/t', 'v')).join(';')
    }
    run(`BEGIN; ${LOAD}; DELETE FROM t WHERE id = 2`)
    assert.equal(await exported(), '0,old')
    run('COMMIT')
    assert.equal(await exported(), run('SELECT * FROM t ORDER BY id'))
    run("UPDATE t SET v = 'newer' WHERE id = 1; INSERT INTO t VALUES (100, 'later')")
    assert.equal(await exported(), run('SELECT * FROM t ORDER BY id'))
  })
}

test('P23: tombstone GC removes the deletions that follow a load', () => {
  const { cluster, run } = setUp()
  runSql(cluster, cluster.leader, 'ALTER TABLE default.t SET (DELETED_RETENTION_HOURS = 0)')
  run(`${LOAD}; DELETE FROM t WHERE id = 1`)
  run('DELETE FROM t WHERE id = 2')
  const { engine, storage } = must(cluster.leader.node, 'node')
  const table = must(engine.tables.definitions.table('default', 't'), 'table')
  const { from, to } = TableKeyspace.of(table, '').range(kinds.deleted)
  const tombstones = (): number =>
    cluster.ask(cluster.leader, (_node, answer) =>
      storage.store.fetchRange(
        from,
        to,
        ROWS,
        orThrow((rows) => answer(rows.length)),
      ),
    )
  assert.equal(tombstones(), 1)
  cluster.pass(61_000)
  assert.equal(tombstones(), 0)
  assert.equal(run('SELECT count(*) FROM t WHERE _seq > 0'), `${ROWS - 2}`)
})
