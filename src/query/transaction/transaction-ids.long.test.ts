/** Transaction ids and system columns on every route of a write. The rest is in postgres/scripts/. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KvEngine } from '../../engine/engine.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { lowerLimits, lowerRowLimit } from '../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession, runAll } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { MapStore } from '../../testing/storage/map-store.ts'

async function open(node = new SqlNode({ clock: realClock })): Promise<LocalSession> {
  const session = new LocalSession(node.withBackfill())
  const tables = `
    CREATE TABLE t (id int PRIMARY KEY, n int, note text);
    CREATE TABLE child (id int REFERENCES t ON UPDATE CASCADE, n int)`
  const rows =
    "INSERT INTO t VALUES (1, 0, 'a'), (2, 0, NULL), (3, 0, 'c'); INSERT INTO child VALUES (1, 0), (2, 0)"
  assert.equal(await runAll(session, tables, rows), '')
  return session
}

const LOAD = "INSERT INTO t SELECT n, 1, 'x' FROM generate_series(10, 49) n"
/** Each leaves n = 1 in the rows that it writes. */
const WRITES = [
  ["INSERT INTO t VALUES (4, 1, 'd')"],
  ['INSERT INTO t SELECT id + 100, 1, note FROM t WHERE id IN (SELECT id FROM child)'],
  ['UPDATE t SET n = 1 WHERE id = 2'],
  ['INSERT INTO t VALUES (1, 1), (5, 1) ON CONFLICT (id) DO UPDATE SET n = 1'],
  ['MERGE INTO t USING child c ON t.id = c.id WHEN MATCHED THEN UPDATE SET n = 1'],
  [LOAD],
  [LOAD, 'UPDATE t SET n = 0', 'UPDATE t SET n = 1, id = id + 1 WHERE id > 20'],
  ['UPDATE child SET n = 1 WHERE id = 1', 'UPDATE t SET id = 7, n = 1 WHERE id = 1'],
  ['UPDATE t SET n = 1 WHERE id = 3', "CREATE INDEX ON t USING gin (to_tsvector('english', note))"],
]
const LIMITS: Readonly<Record<string, () => () => void>> = {
  'one command': () => () => {},
  'a layer': () => lowerLimits({ sqlLayerCost: 0, sqlLayerBlockBytes: 60 }),
  'batches and private tables': lowerRowLimit,
}
const ROWS = '(SELECT xmin, n FROM t UNION ALL SELECT xmin, n FROM child) s'

for (const [name, lower] of Object.entries(LIMITS)) {
  test(`D22: exactly the rows that a transaction writes have its id, with ${name}`, async (t) => {
    t.after(lower())
    for (const writes of WRITES) {
      for (const isInBlock of [true, false]) {
        if (!isInBlock && writes.length > 1) continue
        const session = await open()
        const before = Number(await runAll(session, 'SELECT txid_current()'))
        const id = isInBlock
          ? await runAll(session, 'BEGIN', ...writes, 'SELECT txid_current_if_assigned()')
          : null
        const wrong = `SELECT count(*) FROM ${ROWS} WHERE n = 1 AND xmin <> ${id}`
        if (isInBlock) assert.equal(await runAll(session, wrong), '0', `${writes}`)
        assert.equal(await runAll(session, ...(isInBlock ? ['COMMIT'] : writes)), '')
        const ids = await runAll(session, `SELECT DISTINCT xmin::text FROM ${ROWS} WHERE n = 1`)
        assert.ok(Number(ids) > before && ids === (id ?? ids), `${writes}: ${ids} after ${before}`)
        const others = `SELECT count(*) FROM ${ROWS} WHERE n = 0 AND xmin::text::int NOT BETWEEN 3 AND ${before}`
        if (!writes.includes('UPDATE t SET n = 0'))
          assert.equal(await runAll(session, others), '0', `${writes}`)
        const next = Number(await runAll(session, 'SELECT txid_current()')) + 1
        assert.equal(await runAll(session, 'SELECT pg_current_snapshot()'), `${next}:${next}:`)
      }
    }
  })
}

test('D22: a trailer follows xmin, and both stay readable', async () => {
  const session = await open()
  const before = await runAll(session, 'SELECT xmin FROM t')
  const search = "SELECT id FROM t WHERE to_tsvector('simple', note) @@ 'c'"
  assert.equal(
    await runAll(session, "CREATE INDEX ON t USING gin (to_tsvector('simple', note))", search),
    '3',
  )
  assert.equal(await runAll(session, 'SELECT xmin FROM t'), before)
})

test('D21: the saved state has the counter and the open ids, and a restore skips ahead', async (t) => {
  const node = new SqlNode({ clock: realClock })
  const { engine } = node.executor
  const session = await open(node)
  // An open transaction renews its lease, which would keep the process alive.
  t.after(() => runAll(session, 'ROLLBACK'))
  const id = Number(await runAll(session, 'BEGIN', 'SELECT txid_current()'))
  const copy = new KvEngine(new MapStore())
  copy.load(engine.save())
  assert.deepEqual([[...copy.locks.transactionIds], copy.tables.nextTransactionId], [[id], id + 1])
  copy.beginAfterRestore(Date.now(), Date.now())
  assert.deepEqual([copy.locks.transactionIds.size, copy.tables.nextTransactionId > 2 ** 40], [0, true])
})

test('D21: no id has the low bits of a special one', () => {
  const { tables } = new KvEngine(new MapStore())
  assert.equal(tables.takeTransactionId(), 3)
  // The first `_seq` of this millisecond is 2^32.
  tables.skipTransactionIds(tables.timeOf(2 ** 32))
  assert.equal(tables.takeTransactionId(), 2 ** 32 + 3)
})

test('D23: xmax tells an update from an insert, also with triggers and partitions', async () => {
  const session = await open()
  const setup = `
    CREATE TABLE parted (id int PRIMARY KEY, n int) PARTITION BY LIST (id);
    CREATE TABLE rest PARTITION OF parted DEFAULT; INSERT INTO parted VALUES (1, 0);
    CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
    CREATE TRIGGER pass BEFORE INSERT OR UPDATE ON t FOR EACH ROW EXECUTE FUNCTION pass()`
  assert.equal(await runAll(session, setup), '')
  for (const table of ['t', 'parted']) {
    const upsert = `INSERT INTO ${table} VALUES (1), (9) ON CONFLICT (id) DO UPDATE SET n = 1`
    assert.equal(
      await runAll(session, `${upsert} RETURNING xmax = 0, xmin = pg_current_xact_id()::xid`),
      'f,t t,t',
    )
  }
})

test('D24: rows are looked up by their ctid, and those of another table never match', async () => {
  const session = await open()
  const rows =
    'INSERT INTO t SELECT generate_series(10, 2000); INSERT INTO child SELECT generate_series(10, 2000)'
  assert.equal(await runAll(session, rows), '')
  for (const table of ['t', 'child']) {
    const chosen = `SELECT ctid FROM ${table} LIMIT 1`
    for (const test of [`IN (${chosen})`, `= (${chosen})`, `= ANY (ARRAY(${chosen}))`]) {
      const plan = await runAll(session, `EXPLAIN ANALYZE UPDATE ${table} SET n = 1 WHERE ctid ${test}`)
      assert.match(plan, /Changed 1 row, read 2 rows/)
    }
  }
  const twins =
    'CREATE TABLE twin (id int PRIMARY KEY); INSERT INTO twin VALUES (5); INSERT INTO t VALUES (5)'
  assert.equal(await runAll(session, twins, 'SELECT id FROM t WHERE ctid IN (SELECT ctid FROM twin)'), '')
})
