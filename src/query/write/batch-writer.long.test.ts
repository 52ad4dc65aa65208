/** The batch writer against TableRows (L2): on generated tables, both must leave the same records, totals and locks. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PROVISIONAL_SEQ } from '../../engine/layers/layer-format.ts'
import { type LockRequest, modeCovers } from '../../engine/locks/lock-request.ts'
import { BatchWriter } from '../../engine/write-plans/batch-writer.ts'
import type { WriteSet } from '../../engine/write-plans/write-set.ts'
import { toByteString } from '../../lib/bytes.ts'
import { SeededRandom } from '../../lib/random.ts'
import { encodeKey } from '../../sql/rows/key-codec.ts'
import { bornOf, setSeq } from '../../sql/rows/row-codec.ts'
import { kindAt, kinds, tableRange } from '../../sql/rows/storage-keys.ts'
import { sized } from '../../testing/extended.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { intercept } from '../../testing/patch.ts'
import { LocalSession, runAll } from '../../testing/postgres/local-session.ts'
import { pick } from '../../testing/random-choice.ts'
import { Holder } from '../locks/holder.ts'
import { Transaction } from '../transaction/state/transaction.ts'

/** By type: a value that differs for each integer `#`, in the form in which it is written. */
const VALUES: Record<string, string> = {
  int: '#',
  bigint: '(#) * 10000000000',
  text: "repeat('é', abs(#) % 50) || (#)",
  'varchar(30)': "'v' || (#)",
  'text COLLATE "en-x-icu"': "'Ab' || (#)",
  numeric: 'round((#) * 1.5, abs(#) % 3 + 1)',
  'numeric(12, 2)': '(#) / 4.0',
  float8: '(#) / 8.0',
  uuid: 'md5((#)::text)::uuid',
  timestamptz: 'to_timestamp(#)',
  bytea: "convert_to((#)::text, 'utf8')",
  jsonb: "jsonb_build_object('n', #)",
  'int[]': 'ARRAY[#, NULL]',
}
const SCHEMA_CHANGES = [
  'ALTER TABLE t ALTER k TYPE bigint',
  'CREATE INDEX ON t (a)',
  'CREATE INDEX ON t (b DESC NULLS LAST, a)',
  'CREATE UNIQUE INDEX ON t (c)',
  'CREATE UNIQUE INDEX ON t (k, id) NULLS NOT DISTINCT',
  'CREATE INDEX ON t ((k + 1)) WHERE a IS NOT NULL',
  'CREATE INDEX ON t USING gin ((ARRAY[k]))',
  'ALTER TABLE t ADD CHECK (k < 40)',
  'ALTER TABLE t ADD FOREIGN KEY (k) REFERENCES parent',
  'ALTER TABLE t ADD FOREIGN KEY (k) REFERENCES parent (u) DEFERRABLE INITIALLY DEFERRED',
  'ALTER TABLE t ADD g int GENERATED ALWAYS AS (k * 2) STORED; CREATE INDEX ON t (g)',
  "ALTER TABLE t ADD later text DEFAULT 'x'",
  'ALTER TABLE t DROP spare',
]
const PROVISIONAL_KEYS = encodeKey([{ kind: 'bigint' }], [PROVISIONAL_SEQ]).slice(0, 4)

function generate(random: SeededRandom): { setup: string[]; statement: () => string } {
  const types = ['a', 'b', 'c'].map(() => pick(random, Object.keys(VALUES)))
  const valueAt = (at: number, of: string): string =>
    VALUES[types[at] as string]?.replaceAll('#', of) as string
  const orNull = (at: number, of: string): string => `CASE WHEN (${of}) % 7 > 0 THEN ${valueAt(at, of)} END`
  const key = pick(random, [
    ', PRIMARY KEY (id)',
    ', PRIMARY KEY (id)',
    `, PRIMARY KEY (${types[1] === 'jsonb' ? 'k' : 'b'}, id)`,
    '',
  ])
  const insert = (from: number, modulus = 30): string =>
    `INSERT INTO t (id, k, a, b, c)
     SELECT n, n % ${modulus}, ${orNull(0, 'n % 20')}, ${valueAt(1, 'n')}, ${orNull(2, 'n')}
     FROM generate_series(${from}, ${from + 79}) n`
  const setup = [
    'CREATE TABLE parent (id int PRIMARY KEY, u int UNIQUE)',
    'INSERT INTO parent SELECT n, n FROM generate_series(0, 34) n',
    `CREATE TABLE t (id int, spare text DEFAULT 's', k int NOT NULL,
       a ${types[0]}, b ${types[1]}, c ${types[2]}${key})`,
    insert(1),
    insert(161),
    ...SCHEMA_CHANGES.filter(() => random.below(3) === 0),
  ]
  if (key.endsWith('(id)') && random.below(3) === 0)
    setup.push(
      'CREATE TABLE child (t int REFERENCES t ON DELETE CASCADE); INSERT INTO child SELECT id FROM t',
    )
  const statement = (): string => {
    const where = pick(random, ['true', 'id % 2 = 0', 'id > 40', 'id < 130'])
    const assignments = [
      `a = ${orNull(0, 'id + 3')}`,
      `b = ${valueAt(1, 'id % 2 * 1000 + id')}`,
      `c = ${orNull(2, pick(random, ['id + 1000', 'id + 1', 'id', 'least(id, 200)']))}`,
      pick(random, ['k = (k + 1) % 30', 'k = k', 'k = id / 5', 'k = nullif(k, 17)']),
    ].filter(() => random.below(2) === 0)
    return pick(random, [
      insert(pick(random, [1, 81, 100, 300]), pick(random, [30, 30, 50])),
      `DELETE FROM t WHERE ${where}`,
      `UPDATE t SET ${assignments.join() || 'a = NULL'} WHERE ${where}`,
      `UPDATE t SET ${assignments.join() || 'a = a'} FROM generate_series(1, 2) WHERE ${where}`,
    ])
  }
  return { setup, statement }
}

/** Provisional numbers depend on the number of attempts, so only the order of hidden keys is compared. */
function contentsOf(writeSet: WriteSet): unknown[] {
  const hidden = new RegExp(`${RegExp.escape(PROVISIONAL_KEYS)}.{4}$`, 's')
  const ranks = new Map<string, number>()
  const ranked = (text: string): string =>
    text.replace(hidden, (key) => `${ranks.getOrInsert(key, ranks.size)}`)
  return [...writeSet.tableIds].sort().map((table) => {
    const records = [...writeSet.range(tableRange(table).from, null)].map(({ key, value }) => {
      const { replacedSeq, replacedBorn = 0, replacedBytes = 0 } = value
      const bytes = value.bytes && Buffer.from(value.bytes)
      const isRow = kindAt(key) === kinds.row
      if (bytes && isRow) setSeq(bytes, 0, 0, Math.min(bornOf(bytes), PROVISIONAL_SEQ))
      return [ranked(key), bytes && ranked(toByteString(bytes)), replacedSeq, replacedBorn, replacedBytes]
    })
    const { addedRows, changedRows, discardedRows, changedTokens, hasReplaced } = writeSet.writesOf(table)
    return { records, addedRows, changedRows, discardedRows, changedTokens, hasReplaced }
  })
}

/** Runs the statements after a savepoint, so that both writers have one transaction id, and takes them back. */
async function outcomeOf(session: LocalSession, statements: readonly string[]): Promise<unknown> {
  const locks = new Map<string, LockRequest['mode']>()
  let transaction!: Transaction
  const restores = [
    intercept(Holder.prototype, 'lock', ({ original }, call, requests, ...rest) => {
      for (const { name, mode } of requests)
        if (!modeCovers(locks.getOrInsert(name, mode), mode)) locks.set(name, mode)
      original(call, requests, ...rest)
    }),
    intercept(Transaction.prototype, 'privateState', ({ self, original }, ...args) => {
      transaction = self
      return original(...args)
    }),
  ]
  const answers = []
  let contents: unknown[] = []
  for (const sql of statements) {
    const answer = await session.query(sql)
    answers.push(answer)
    if ('error' in answer) break
    contents = contentsOf(transaction.state.writeSet)
  }
  for (const restore of restores) restore()
  assert.equal(await runAll(session, 'ROLLBACK TO s'), '')
  // A statement that fails has locked as many batches as it has reached.
  return { answers, contents, locks: answers.some((answer) => 'error' in answer) ? null : locks }
}

test('L2: the batch writer leaves the records, totals, locks and errors that TableRows does', async (t) => {
  const written = { insert: 0, update: 0, delete: 0, none: 0 }
  for (const verb of ['insert', 'update', 'delete'] as const)
    t.after(
      intercept(BatchWriter.prototype, verb, ({ original }, ...args) => {
        const batch = Reflect.apply(original, null, args)
        written[batch === null ? 'none' : verb]++
        return batch
      }),
    )
  for (let seed = 1; seed <= sized(12, 150); seed++) {
    const random = new SeededRandom(seed)
    const { setup, statement } = generate(random)
    const session = new LocalSession()
    const begin = seed % 3 === 0 ? 'BEGIN ISOLATION LEVEL SERIALIZABLE' : 'BEGIN'
    for (const sql of [...setup, begin, 'SELECT pg_current_xact_id()', 'SAVEPOINT s']) {
      const answer = await session.query(sql)
      assert.ok(!('error' in answer), `${sql}: ${JSON.stringify(answer)}`)
    }
    const restore = lowerLimits({ sqlChangedRows: 40, sqlCommitRows: 40 })
    try {
      for (let round = 0; round < 3; round++) {
        const statements = [statement(), statement(), statement()]
        const batched = await outcomeOf(session, statements)
        const enable = intercept(BatchWriter, 'open', () => null)
        const expected = await outcomeOf(session, statements)
        enable()
        assert.deepEqual(batched, expected, `seed ${seed}: ${[...setup, ...statements].join(';\n')}`)
      }
    } finally {
      restore()
    }
  }
  for (const [verb, batches] of Object.entries(written)) assert.ok(batches >= 20, `${verb}: ${batches}`)
})

test('L2: above read committed, a batch fails on a row that has changed since the snapshot', async (t) => {
  const a = new LocalSession()
  const b = new LocalSession(a.node)
  await runAll(
    a,
    'CREATE TABLE t (id int PRIMARY KEY, v int)',
    'INSERT INTO t SELECT generate_series(1, 100), 0',
  )
  t.after(lowerLimits({ sqlChangedRows: 40, sqlCommitRows: 40 }))
  const again = 'INSERT INTO t SELECT generate_series(180, 100, -1)'
  for (const [other, own] of [
    ['UPDATE t SET v = 1 WHERE id = 90', 'UPDATE t SET v = v + 2'],
    ['UPDATE t SET v = 2 WHERE id = 90', 'DELETE FROM t'],
    ['DELETE FROM t WHERE id = 100', again],
  ] as const) {
    await runAll(a, 'BEGIN ISOLATION LEVEL REPEATABLE READ', 'SELECT count(*) FROM t')
    assert.equal(await runAll(b, other), '')
    assert.equal(await runAll(a, own), '40001', own)
    await runAll(a, 'ROLLBACK')
  }
})

test('L2: in `classic`, a batch leaves out the rows that stay the same', async (t) => {
  const { node } = new LocalSession()
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY, v INT)')
  await node.rows(`INSERT INTO t VALUES ${Array.from({ length: 100 }, (_, id) => `(${id}, ${id % 2})`)}`)
  const [[seq]] = (await node.rows('SELECT MAX(_seq) FROM t')) as [[number]]
  t.after(lowerLimits({ sqlChangedRows: 40, sqlCommitRows: 40 }))
  const update = t.mock.method(BatchWriter.prototype, 'update')
  await node.rows('UPDATE t SET v = 1')
  assert.ok(update.mock.calls.some(({ result }) => result?.changedRows))
  assert.deepEqual(await node.rows(`SELECT COUNT(*), SUM(id % 2), MIN(v) FROM t WHERE _seq > ${seq}`), [
    [50, 0, 1],
  ])
})
