/** Validation scans and bulk index builds (Q22) on a simulated cluster, with batches of a few entries. */

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { Rows } from '../../engine/state/rows.ts'
import { SeededRandom } from '../../lib/random.ts'
import { RaftGroup } from '../../replica/raft-group.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { JobGate } from '../../testing/migration-sim/job-gate.ts'
import { SmallCluster, type SmallClusterOptions } from '../../testing/node-sim/small-cluster.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { intercept } from '../../testing/patch.ts'
import { SimSqlConnection } from '../../testing/postgres/sim-connection.ts'
import { forceSpilling } from '../../testing/queries/spill-disk.ts'
import { QuerySpillSpace } from '../runtime/temporary-files.ts'
import { ChangedRows } from './changed-rows.ts'

const ROWS = 60
const TABLES = `CREATE TABLE p (id int PRIMARY KEY, name text UNIQUE);
  INSERT INTO p SELECT n, 'é' || n FROM generate_series(0, 9) n;
  CREATE TABLE t (id int PRIMARY KEY, u int, p int, name text, price numeric, tags int[], doc jsonb);
  INSERT INTO t SELECT n, nullif(n * 7 % ${ROWS}, 3), nullif(n % 10, 4), 'é' || n % 10, (n % 9 - 4) / 8.0,
    ARRAY[n % 3, n % 5], jsonb_build_object('a', n % 4) FROM generate_series(1, ${ROWS}) n`
const PARAMS = {
  latencyMs: 0.1,
  syncMs: 0.1,
  memtableBytes: 1 << 20,
  memtableLogBytes: 1 << 20,
  cacheBytes: 1 << 20,
}
const CLEAN = 'CHECK'

function setUp(t: TestContext, options: SmallClusterOptions = { names: ['n1'] }) {
  const gate = new JobGate()
  gate.permits = Number.POSITIVE_INFINITY
  t.after(gate.install(ROWS))
  t.after(lowerLimits({ sqlBackfillRows: 10, sqlEntryBatchBytes: 100 }))
  const counts = { batches: 0, keys: 0 }
  const { storeEntries, backfillIndexes, buildIndex } = internalCommands
  for (const command of [storeEntries, backfillIndexes, buildIndex])
    t.after(
      intercept(command, 'execute', ({ original }, context, args) => {
        if (command === storeEntries) counts.batches++
        else counts.keys += args.length - 1
        return original(context, args)
      }),
    )
  const cluster = new SmallCluster({ params: PARAMS, ...options })
  const machine = cluster.machines.length > 1 ? cluster.follower : cluster.leader
  const [client, other] = [new SimSqlConnection(cluster, machine), new SimSqlConnection(cluster, machine)]
  assert.doesNotMatch(client.run(TABLES), /ERROR/)
  /** Starts a job, and stops it before its first command. */
  const begin = (statement: string): void => {
    gate.permits = 0
    client.send(statement)
    cluster.pass(200)
    assert.equal(client.answer, null)
  }
  const finish = (): string => {
    gate.permits = Number.POSITIVE_INFINITY
    return client.wait()
  }
  const step = (): void => {
    gate.permits = 1
    cluster.until('a step', () => gate.permits === 0 || client.answer !== null)
    cluster.pass(30)
  }
  return { cluster, client, other, counts, gate, begin, step, finish }
}

const CHANGES = [
  'CREATE INDEX ON t (p)',
  'CREATE UNIQUE INDEX ON t (u)',
  'CREATE UNIQUE INDEX ON t (u DESC NULLS LAST) NULLS NOT DISTINCT',
  'CREATE INDEX ON t (name DESC, price NULLS FIRST)',
  'CREATE UNIQUE INDEX ON t (price, (id + 1)) WHERE p > 2',
  'CREATE INDEX ON t (tags, doc)',
  'CREATE INDEX ON t USING gin (tags, doc)',
  'CREATE INDEX ON t USING gin (tags) WHERE id > 7',
  'ALTER TABLE t ADD CHECK (u < 100), ALTER name SET NOT NULL',
  'ALTER TABLE t ADD FOREIGN KEY (p) REFERENCES p, ADD FOREIGN KEY (name) REFERENCES p (name)',
  'ALTER TABLE t ADD extra int DEFAULT 5 CHECK (extra = 5), ADD UNIQUE (extra, id)',
]

for (const [how, before, after] of [
  ['a job', '', ''],
  ['a transaction', 'BEGIN; DELETE FROM t WHERE id = 2; UPDATE t SET u = -id WHERE id < 6;', '; COMMIT'],
] as const)
  test(`Q22: ${how} builds and validates without naming a row, also if its sort spills`, (t) => {
    const { client, counts } = setUp(t)
    t.after(forceSpilling(6_000))
    const { mock } = t.mock.method(QuerySpillSpace.prototype, 'read')
    for (const change of CHANGES) assert.doesNotMatch(client.run(before + change + after), /ERROR/, change)
    assert.equal(client.run('CHECK DATABASE'), CLEAN)
    assert.equal(counts.keys, 0)
    assert.ok(counts.batches > 100 && mock.callCount() > 10)
  })

test('Q22: a build with more runs than one merge can read merges them in several passes', (t) => {
  const { client, counts } = setUp(t)
  client.run(`CREATE TABLE many (id int PRIMARY KEY, n int, name text);
    INSERT INTO many SELECT n, n * 7919 % 5, rpad((n * 7919 % 601)::text, 90, 'x') FROM generate_series(1, 600) n`)
  t.after(forceSpilling(6_000))
  t.after(lowerLimits({ sqlEntryBatchBytes: 5_000 }))
  const { mock } = t.mock.method(QuerySpillSpace.prototype, 'write')
  assert.equal(client.run('CREATE UNIQUE INDEX ON many (name)'), 'CREATE INDEX')
  const written = mock.calls.reduce((sum, { arguments: [bytes] }) => sum + bytes.length, 0)
  assert.ok(written > 1.5 * 600 * 110, `${written} bytes`)
  assert.equal(client.run('CREATE INDEX ON many (n)'), 'CREATE INDEX')
  assert.equal(counts.keys, 0)
  assert.equal(client.run('CHECK DATABASE'), CLEAN)
})

test('Q22: a row that violates a change gives the same error as in a small table', (t) => {
  const { client } = setUp(t)
  client.run("UPDATE t SET p = 77, name = repeat('x', 5000), price = NULL, u = 14 WHERE id = 41")
  const errors = (): unknown[] =>
    [
      'CREATE UNIQUE INDEX ON t (u)',
      'CREATE INDEX ON t (name)',
      'CREATE INDEX ON t ((100 / (p - 77)))',
      'ALTER TABLE t ADD CHECK (p < 50)',
      'ALTER TABLE t ALTER price SET NOT NULL',
      'ALTER TABLE t ADD FOREIGN KEY (p) REFERENCES p',
    ].flatMap((change) =>
      [change, `BEGIN; ${change}`].map((text) => {
        assert.match(client.run(text), /ERROR (23|22|54)/, text)
        const { error } = client.result ?? {}
        client.run('ROLLBACK')
        return [error?.code, error?.message, error?.detail]
      }),
    )
  const scanned = errors()
  const restore = lowerLimits({ sqlBackfillRows: ROWS })
  try {
    assert.deepEqual(scanned, errors())
  } finally {
    restore()
  }
  assert.equal(client.run('CHECK DATABASE'), CLEAN)
})

test('F19: a bulk build counts the tokens of a row in all GIN indexes together', (t) => {
  const { client, counts } = setUp(t)
  t.after(lowerLimits({ sqlRowTokens: 55 }))
  client.run('UPDATE t SET tags = ARRAY(SELECT generate_series(1, 20)) WHERE id = 41')
  assert.equal(client.run('CREATE INDEX ON t USING gin (tags)'), 'CREATE INDEX')
  assert.equal(counts.keys, 1)
  assert.equal(client.run('CREATE INDEX ON t USING gin (tags)'), 'ERROR 54000')
  assert.equal(client.run('CHECK DATABASE'), CLEAN)
})

test('Q22: rows that change between the batches end with the right entries', (t) => {
  const { client, other, begin, step, counts } = setUp(t)
  const random = new SeededRandom(7)
  let next = 1_000
  for (const change of CHANGES.slice(0, 8)) {
    begin(change)
    while (client.answer === null) {
      const id = `(SELECT id FROM t ORDER BY id OFFSET ${random.below(ROWS - 10)} LIMIT 1)`
      const writes = [
        `UPDATE t SET u = ${next++}, p = ${random.below(10)}, tags = ARRAY[${random.below(5)}] WHERE id = ${id}`,
        `UPDATE t SET id = ${next++} WHERE id = ${id}`,
        `UPDATE t SET u = u WHERE id = ${id}`,
        `WITH gone AS (DELETE FROM t WHERE id = ${id} RETURNING *) INSERT INTO t
          SELECT ${next++}, u + 10000, p, name, price, tags, doc FROM gone`,
      ]
      assert.doesNotMatch(other.run(writes[random.below(writes.length)] as string), /ERROR/)
      step()
    }
    assert.equal(client.answer, 'CREATE INDEX', change)
    assert.equal(other.run('CHECK DATABASE'), CLEAN, change)
  }
  assert.ok(counts.keys > 0)
})

// The sender reads 2,000 changes at once.
for (const added of [0, 2_000])
  test(`Q22: a row that replicas have left out is indexed, if it changes again after ${added} others`, (t) => {
    const { cluster, other, begin, finish, gate } = setUp(t)
    begin('CREATE INDEX ON t (u)')
    other.run('UPDATE t SET p = 1')
    const held: (() => void)[] = []
    const release = intercept(RaftGroup.prototype, 'readRange', ({ original }, ...args) => {
      held.push(() => original(...args))
    })
    gate.permits = 1
    cluster.until('the batch', () => gate.permits === 0)
    cluster.pass(30)
    release()
    other.run(`INSERT INTO t (id) SELECT 100 + n FROM generate_series(1, ${added}) n`)
    other.run('UPDATE t SET p = 2 WHERE id < 100')
    assert.ok(held.length > 0)
    for (const read of held) cluster.leader.sim.process.schedule(0, 'read', read)
    assert.equal(finish(), 'CREATE INDEX')
    assert.equal(other.run('CHECK DATABASE'), CLEAN)
  })

test('Q22: rows that the scan cannot settle share their commands', (t) => {
  const { client, gate, counts } = setUp(t)
  // These arrays fit into a key, but count as too large for the sort.
  client.run('UPDATE t SET tags = array_fill(id, ARRAY[200])')
  assert.equal(client.run('CREATE INDEX ON t (tags)'), 'CREATE INDEX')
  assert.equal(counts.keys, ROWS)
  assert.ok(gate.steps < ROWS / 4, `${gate.steps} commands`)
  assert.equal(client.run('CHECK DATABASE'), CLEAN)
})

test('Q22: a unique build sees a value that a writer has taken, and not one that a row has given up', (t) => {
  const { other, begin, finish } = setUp(t)
  begin('CREATE UNIQUE INDEX ON t (u)')
  assert.equal(other.run('INSERT INTO t (id, u) VALUES (100, 59)'), 'INSERT 0 1')
  assert.equal(finish(), 'ERROR 23505')
  begin('CREATE UNIQUE INDEX ON t (u)')
  assert.equal(other.run('DELETE FROM t WHERE u = 59 AND id < 100'), 'DELETE 1')
  assert.equal(
    other.run('UPDATE t SET u = -1 WHERE u = 0; INSERT INTO t (id, u) VALUES (101, 0)'),
    'UPDATE 1,INSERT 0 1',
  )
  assert.equal(finish(), 'CREATE INDEX')
  assert.equal(other.run('CHECK DATABASE'), CLEAN)
})

test('Q22: a batch reads a bounded part of the long entries that writers have stored in its range', (t) => {
  const { other, begin, finish } = setUp(t)
  t.after(lowerLimits({ sqlEntryBatchBytes: 10_000 }))
  begin('CREATE UNIQUE INDEX ON t (name, id)')
  const insert = `INSERT INTO t (id, name) SELECT n, rpad('é5', 300) FROM generate_series(101, 4200) n`
  assert.equal(other.run(insert), 'INSERT 0 4100')
  const { mock } = t.mock.method(Rows.prototype, 'range')
  assert.equal(finish(), 'CREATE INDEX')
  const longEntries = mock.calls.flatMap(({ result = [] }) => result).filter(({ key }) => key.length > 300)
  assert.equal(new Set(longEntries.map(({ key }) => key)).size, 4_000)
  assert.equal(other.run('CHECK DATABASE'), CLEAN)
})

test('Q22: a unique build finds a taken value after many others in its range', (t) => {
  const { other, begin, finish } = setUp(t)
  t.after(lowerLimits({ sqlEntryBatchBytes: 10_000 }))
  other.run('UPDATE t SET u = u * 10000')
  begin('CREATE UNIQUE INDEX ON t (u)')
  other.run('INSERT INTO t (id, u) SELECT n, n FROM generate_series(16000, 20000) n')
  assert.equal(finish(), 'ERROR 23505')
})

test('Q22: an orphan that is deleted after the scan neither fails the key nor hides another one', (t) => {
  const { other, begin, finish } = setUp(t)
  other.run('CREATE INDEX ON t (p); UPDATE t SET p = 77 WHERE id IN (20, 30)')
  for (const [id, answer] of [
    [20, 'ERROR 23503'],
    [30, 'ALTER TABLE'],
  ]) {
    begin('ALTER TABLE t ADD FOREIGN KEY (p) REFERENCES p')
    assert.equal(other.run(`DELETE FROM t WHERE id = ${id}`), 'DELETE 1')
    assert.equal(finish(), answer)
  }
})

test('Q22: the tombstones of a table stay until its build has ended', (t) => {
  const { cluster, client, other, begin, finish } = setUp(t)
  assert.equal(client.run('ALTER TABLE t SET (deleted_retention_hours = 0)'), 'ALTER TABLE')
  begin('CREATE INDEX ON t (u)')
  other.run('DELETE FROM t WHERE id > 5')
  cluster.pass(61_000)
  finish()
  cluster.pass(1_000)
  assert.equal(other.run("SELECT count(*) FROM pg_indexes WHERE tablename = 't'"), '2')
  assert.equal(other.run('CHECK DATABASE'), CLEAN)
})

test('Q22: a new leader builds the index again, over the entries of the old one', (t) => {
  const { cluster, other, begin, step, finish } = setUp(t, {})
  begin('CREATE UNIQUE INDEX ON t (u)')
  for (let i = 0; i < 4; i++) step()
  other.run('UPDATE t SET u = u + 100 WHERE id % 3 = 0')
  cluster.leader.crash()
  assert.equal(finish(), 'CREATE INDEX')
  cluster.startAll()
  for (const machine of cluster.machines)
    assert.equal(new SimSqlConnection(cluster, machine).run('CHECK DATABASE'), CLEAN)
})

test('Q22: a build that cannot spill goes by keys', (t) => {
  const { client, counts } = setUp(t)
  t.after(forceSpilling(6_000))
  t.mock.method(QuerySpillSpace.prototype, 'write', () => {
    throw new SqlFailure('TEMPORARY_DISK_FULL')
  })
  assert.equal(client.run('CREATE INDEX ON t (u)'), 'CREATE INDEX')
  assert.equal(client.run('BEGIN; CREATE INDEX ON t (p); COMMIT'), 'BEGIN,CREATE INDEX,COMMIT')
  assert.deepEqual(counts, { batches: 0, keys: 2 * ROWS })
  assert.equal(client.run('CHECK DATABASE'), CLEAN)
})

test("Q22: a follower's session shows the leader's progress, and its cancel ends the job", (t) => {
  const { cluster, client, other, begin, step, finish } = setUp(t, {})
  const { mock } = t.mock.method(ChangedRows.prototype, 'catchUp')
  begin('CREATE INDEX CONCURRENTLY i ON t (u)')
  cluster.pass(300)
  step()
  const { command, phase, done = 0, total } = client.connection.indexProgress ?? {}
  assert.deepEqual([command, phase, total], ['CREATE INDEX CONCURRENTLY', 'storing', ROWS])
  assert.ok(done > 0 && done < ROWS)
  cluster.follower.sim.process.schedule(0, 'cancel', () => client.connection.cancel())
  assert.equal(client.wait(), 'ERROR 57014')
  assert.equal(client.connection.indexProgress, undefined)
  const batches = mock.callCount()
  finish()
  cluster.pass(1_000)
  assert.equal(mock.callCount(), batches)
  assert.equal(other.run("SELECT status FROM system.jobs WHERE job_type = 'schema'"), 'cancelled')
  assert.equal(other.run('CREATE INDEX i ON t (p)'), 'CREATE INDEX')
  assert.equal(other.run('CHECK DATABASE'), CLEAN)
})

for (const isCanceled of [false, true])
  test(`Q22: a job is cancelled if its connection ends ${isCanceled ? 'after' : 'without'} a cancel`, (t) => {
    const { cluster, client, other, begin, gate } = setUp(t)
    begin('CREATE INDEX ON t (u)')
    cluster.leader.sim.process.schedule(0, 'close', () => {
      if (isCanceled) client.connection.cancel()
      client.connection.close()
    })
    cluster.pass(100)
    gate.permits = Number.POSITIVE_INFINITY
    cluster.pass(1_000)
    assert.equal(other.run("SELECT status FROM system.jobs WHERE job_type = 'schema'"), 'cancelled')
  })
