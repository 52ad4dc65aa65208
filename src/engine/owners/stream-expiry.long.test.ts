/** Tests that rows of STREAM tables are visible for exactly their TTL, on every read path (Q15). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { kinds, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Value } from '../../sql/types/value.ts'
import { SqlEngine } from '../../testing/engine/sql-engine.ts'
import { checkTable } from '../../testing/engine/table-invariants.ts'
import { extendedTest } from '../../testing/extended.ts'
import { MapStore } from '../../testing/storage/map-store.ts'
import { internalCommands } from '../commands/command-table.ts'
import { changedSinceArgs, decodeChangedSince } from '../tables/changed-since.ts'
import { RowRead } from '../tables/read-rows.ts'
import { dueRange } from './retention-queue.ts'
import { sweep, wasFull } from './sweep.ts'

const MINUTE_MS = 60_000

class Streams extends SqlEngine {
  table: TableDefinition

  constructor(store = new MapStore(), ttlSeconds = 60, columns = 'id INT PRIMARY KEY, n INT, u INT') {
    super(store)
    this.table = this.create(`CREATE STREAM TABLE t (${columns}) WITH (TTL_SECONDS = ${ttlSeconds})`)
    if (!columns.includes('KEY')) return
    const [, n, u] = this.table.columns.map(({ id }) => id) as [number, number, number]
    this.alter({
      indexes: [
        { id: 1, name: 't_u', columns: [u], isUnique: true, state: 'ready', problem: '' },
        { id: 2, name: 't_n', columns: [n], isUnique: false, state: 'ready', problem: '' },
      ],
    })
  }

  alter(changes: Partial<TableDefinition>): void {
    const { id, version } = this.table
    this.table = this.replace(id, { ...this.table, version: version + 1, ...changes })
  }

  set ttlSeconds(ttlSeconds: number) {
    this.alter({ options: { ...this.table.options, ttlSeconds } })
  }

  /** What a query reads at `ms` on this state. 'tick' means that it must wait for the log to reach that time. */
  read(owner: string, ms = this.nowMs): Value[][] | 'tick' {
    const { from, to } = TableKeyspace.of(this.table, owner).range(kinds.row)
    const read = new RowRead({ from, to }, 10_000)
    const outcome = this.engine.executeRead(read.command, ms)
    if (outcome.kind !== 'reply') return 'tick'
    const row = new StoredRow()
    return (read.rows ?? []).map(({ key, value }) => {
      row.set(this.table, key, value)
      return this.table.columns.map(({ id }) => row.at(id))
    })
  }

  /** The number of stored rows of any kind for an owner. */
  stored(owner: string): number {
    const { prefix } = TableKeyspace.of(this.table, owner)
    return this.dump().filter(([key]) => key.startsWith(prefix)).length
  }
}

test('Q15: a row is there until its time is over, and then in nobody’s way', () => {
  const engine = new Streams()
  engine.as('ann', 'INSERT INTO t VALUES (1, 1, 1), (2, 2, 2)')
  const cameMs = engine.nowMs
  engine.nowMs += 20_000
  engine.as('ann', 'INSERT INTO t VALUES (3, 3, 3)')
  engine.as('bob', 'INSERT INTO t VALUES (1, 1, 1)')
  assert.deepEqual(engine.read('ann', cameMs + 59_999), [
    [1, 1, 1],
    [2, 2, 2],
    [3, 3, 3],
  ])
  // R12: no node may report the rows as gone before the log has reached that time.
  assert.equal(engine.read('ann', cameMs + 60_000), 'tick')
  assert.deepEqual(engine.read('bob', cameMs + 60_000), [[1, 1, 1]])
  engine.nowMs = cameMs + 60_000
  engine.engine.beginEntry(engine.nowMs)
  assert.deepEqual(engine.read('ann'), [[3, 3, 3]])
  assert.equal(engine.as('ann', 'DELETE FROM t WHERE id = 1'), 0)
  assert.equal(engine.as('ann', 'DELETE FROM t WHERE n < 3'), 0)
  // Reuse the key of one expired row and the unique value of the other.
  assert.equal(engine.as('ann', 'INSERT INTO t VALUES (1, 5, 2)'), 1)
  assert.equal(engine.as('ann', 'INSERT INTO t VALUES (2, 6, 6) ON CONFLICT DO NOTHING'), 1)
  assert.equal(engine.run('INSERT INTO t VALUES (3, 7, 7)').kind, 'failed')
  assert.deepEqual(engine.read('ann'), [
    [1, 5, 2],
    [2, 6, 6],
    [3, 3, 3],
  ])
  assert.equal(checkTable(engine.store, engine.table, 'ann'), 3)
})

test('Q15: what has expired is removed, the oldest first, and leaves nothing', () => {
  for (const columns of ['id INT PRIMARY KEY, n INT, u INT', 'id INT, n INT']) {
    const engine = new Streams(new MapStore(), 60, columns)
    const values = (from: number, rows: number): string =>
      Array.from(
        { length: rows },
        (_none, i) => `(${from + i}, ${i}${columns.includes('u') ? `, ${from + i}` : ''})`,
      ).join()
    engine.as('ann', `INSERT INTO t VALUES ${values(0, 2_500)}`)
    engine.as('ann', 'DELETE FROM t WHERE id < 100')
    engine.as('bob', `INSERT INTO t VALUES ${values(0, 1)}`)
    assert.equal(engine.sweepAll(), 0)
    engine.nowMs += MINUTE_MS + 10_000
    engine.as('ann', `INSERT INTO t VALUES ${values(5_000, 3)}`)
    engine.nowMs += MINUTE_MS - 5_000
    const commands = engine.sweepAll()
    assert(commands >= 3 && commands < 6, `${commands} commands`)
    assert.equal(engine.engine.tables.rowsOf(engine.table.id), 3)
    assert.equal(checkTable(engine.store, engine.table, 'ann'), 3)
    assert.equal(engine.stored('bob'), 0)
    engine.nowMs += 2 * MINUTE_MS
    engine.sweepAll()
    assert.equal(engine.stored('ann'), 0)
    engine.nowMs += 1_000 * MINUTE_MS
    assert.equal(engine.sweepAll(), 0, 'nothing is left to do')
  }
})

test('one command reads no more than some megabytes of expired rows, whoever had them', () => {
  const engine = new Streams(new MapStore(), 60, 'id INT PRIMARY KEY, n INT, u INT, v TEXT')
  const text = 'x'.repeat(500_000)
  for (let i = 0; i < 40; i++) engine.as(`user${i}`, `INSERT INTO t VALUES (1, 1, 1, '${text}')`)
  engine.nowMs += 3 * MINUTE_MS
  const { from, to } = dueRange(engine.nowMs)
  const due = engine.store.range(from, to, 1_000).map(({ key }) => Buffer.from(key, 'latin1'))
  assert.equal(due.length, 40)
  const reply = engine.write(sweep.code, due)
  assert.equal(wasFull(Buffer.from(reply)), true)
  const left = engine.engine.tables.rowsOf(engine.table.id)
  assert(left > 25 && left < 40, `${left} rows are left`)
  engine.sweepAll()
  assert.equal(engine.engine.tables.rowsOf(engine.table.id), 0)
})

test('a longer time brings no row back, and a shorter one counts at once', () => {
  const engine = new Streams()
  engine.as('ann', 'INSERT INTO t VALUES (1, 1, 1)')
  engine.nowMs += MINUTE_MS
  engine.as('ann', 'INSERT INTO t VALUES (2, 2, 2)')
  engine.ttlSeconds = 1_000
  assert.deepEqual(engine.read('ann'), [[2, 2, 2]])
  engine.nowMs += 10 * MINUTE_MS
  engine.as('ann', 'INSERT INTO t VALUES (3, 3, 3)')
  assert.deepEqual(engine.read('ann'), [
    [2, 2, 2],
    [3, 3, 3],
  ])
  engine.ttlSeconds = 5
  assert.deepEqual(engine.read('ann'), [[3, 3, 3]])
  engine.ttlSeconds = 1_000
  assert.deepEqual(engine.read('ann'), [[3, 3, 3]])
})

test('Q14: whoever comes back is told what is there and what was deleted, however long he was away', () => {
  const engine = new Streams()
  const since = (seq: number): [number, boolean][] => {
    const args = changedSinceArgs(engine.table.id, 'ann', seq)
    const command = { spec: internalCommands.changedSince, database: 0, args }
    const outcome = engine.engine.executeRead(command, engine.nowMs)
    assert(outcome.kind === 'reply')
    const changed = decodeChangedSince(outcome.reply)
    assert(changed !== null && changed.floorSeq <= seq)
    return changed.rows.map(({ storageKey, isDeletion }) => [
      storageKey.charCodeAt(storageKey.length - 1),
      isDeletion,
    ])
  }
  engine.as('ann', 'INSERT INTO t VALUES (1, 1, 1), (2, 2, 2)')
  const { lastSeq } = engine.engine.tables
  engine.nowMs += MINUTE_MS / 2
  engine.as('ann', 'DELETE FROM t WHERE id = 1')
  engine.as('ann', 'INSERT INTO t VALUES (3, 3, 3)')
  assert.deepEqual(since(lastSeq), [
    [1, true],
    [3, false],
  ])
  engine.nowMs += MINUTE_MS - 100
  engine.engine.beginEntry(engine.nowMs)
  engine.sweepAll()
  assert.deepEqual(since(lastSeq), [
    [1, true],
    [3, false],
  ])
  engine.nowMs += 3 * MINUTE_MS
  engine.as('ann', 'INSERT INTO t VALUES (4, 4, 4)')
  engine.sweepAll()
  assert.deepEqual(since(lastSeq), [[4, false]])
})

test('after a restore `_seq` is ahead of the time, and rows expire when they should all the same', () => {
  const engine = new Streams()
  engine.as('ann', 'INSERT INTO t VALUES (1, 1, 1)')
  engine.nowMs += 30_000
  engine.engine.beginAfterRestore(engine.nowMs + 3_600_000, engine.nowMs)
  const restored = new Streams(engine.store)
  restored.engine.load(engine.engine.save())
  restored.engine.openSession(1, 1, 'boot')
  restored.nowMs = engine.nowMs
  restored.table = engine.table
  let last = engine.engine.tables.lastSeq
  // Run for some hours, while the time catches up with `_seq`.
  for (let id = 2; id < 60; id++) {
    restored.as('ann', `INSERT INTO t VALUES (${id}, ${id}, ${id})`)
    assert(restored.engine.tables.lastSeq > last)
    last = restored.engine.tables.lastSeq
    const cameMs = restored.nowMs
    restored.engine.beginEntry(cameMs + 59_999)
    const there = restored.read('ann', cameMs + 59_999)
    assert.equal(there.length, 1, `row ${id}`)
    restored.engine.beginEntry(cameMs + 60_000)
    assert.deepEqual(restored.read('ann', cameMs + 60_000), [], `row ${id}`)
    restored.nowMs += 5 * MINUTE_MS
    restored.sweepAll()
  }
})

interface ModelRow {
  readonly n: number
  readonly u: number | null
  readonly cameMs: number
}

extendedTest(
  'Q15: whatever is written, swept or altered, a stream is what its model says, on every replica',
  () => {
    for (let seed = 0; seed < 30; seed++) {
      const random = new SeededRandom(seed)
      const sql = new Streams(new MapStore(), 30)
      const other = new Streams(new MapStore({ random: new SeededRandom(seed), missShare: 0.2 }), 30)
      const models = new Map(['a', 'b'].map((owner) => [owner, new Map<number, ModelRow>()]))
      const pass = (nowMs = sql.engine.stampMs): void => {
        const overMs = nowMs - sql.table.options.ttlSeconds * 1000
        for (const rows of models.values())
          for (const [id, { cameMs }] of rows) if (cameMs <= overMs) rows.delete(id)
      }
      for (let at = 0; at < 150; at++) {
        sql.nowMs += random.below(4) === 0 ? random.below(20_000) : random.below(300)
        const [owner, model] = [...models][random.below(2)] as [string, Map<number, ModelRow>]
        sql.owner = owner
        const kind = random.below(10)
        if (kind === 0) sql.sweepAll()
        else if (kind === 1 && random.below(3) === 0) {
          // The old TTL applies until then.
          pass(sql.nowMs + 1)
          sql.ttlSeconds = 5 + random.below(60)
        } else if (kind < 4) {
          const n = random.below(4)
          const run = sql.prepare(`DELETE FROM t WHERE n = ${n}`)
          const outcome = run()
          pass()
          const found = [...model].filter(([, row]) => row.n === n)
          for (const [id] of found) model.delete(id)
          assert(outcome.kind === 'done')
          assert.equal(outcome.statements[0]?.count, found.length, `seed ${seed}`)
        } else {
          const isNothing = random.below(2) === 0
          const rows = Array.from({ length: 1 + random.below(3) }, () => {
            return {
              id: random.below(12),
              n: random.below(4),
              u: random.below(3) === 0 ? null : random.below(12),
            }
          })
          const text = rows.map(({ id, n, u }) => `(${id}, ${n}, ${u})`).join()
          const outcome = sql.run(`INSERT INTO t VALUES ${text}${isNothing ? ' ON CONFLICT DO NOTHING' : ''}`)
          pass()
          const next = new Map(model)
          let isDone = true
          for (const { id, n, u } of rows) {
            const isTaken = next.has(id) || (u !== null && [...next.values()].some((row) => row.u === u))
            if (isTaken) isDone &&= isNothing
            else next.set(id, { n, u, cameMs: sql.nowMs })
          }
          assert.equal(outcome.kind, isDone ? 'done' : 'failed', `seed ${seed}: ${text}`)
          if (isDone) models.set(owner, next)
        }
        pass()
        for (const [one, rows] of models) {
          const expected = [...rows].sort(([a], [b]) => a - b).map(([id, { n, u }]) => [id, n, u])
          assert.deepEqual(sql.read(one, sql.engine.stampMs), expected, `seed ${seed}, step ${at}`)
        }
      }
      const counts = [...models.keys()].map((owner) => checkTable(sql.store, sql.table, owner))
      assert.equal(
        counts.reduce((sum, count) => sum + count),
        sql.engine.tables.rowsOf(sql.table.id),
      )
      other.replay(sql)
      assert.deepEqual(other.dump(), sql.dump(), `seed ${seed}`)
      assert.deepEqual(other.engine.save(), sql.engine.save())
    }
  },
)
