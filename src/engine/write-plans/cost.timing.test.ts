/** Tests that the cost meter bounds the CPU time and memory of SQL writes at apply (Q8). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { WriteOutcome } from '../../sql/write-format/outcome.ts'
import { SqlEngine } from '../../testing/engine/sql-engine.ts'
import { MapStore } from '../../testing/storage/map-store.ts'
import { internalCommands } from '../commands/command-table.ts'
import { FIXES_17_LEVEL } from '../history/versions.ts'
import { dueRange } from '../owners/retention-queue.ts'

const list = (length: number, item: (at: number) => string) =>
  Array.from({ length }, (_none, at) => item(at)).join()

function said(outcome: WriteOutcome) {
  return outcome.kind === 'failed' ? outcome.failure.code : outcome.kind
}

function failureOf(outcome: WriteOutcome) {
  assert.ok(outcome.kind === 'failed')
  return outcome.failure
}

function withIndexes(sql: SqlEngine, table: TableDefinition, count: number, position: number) {
  const columns = table.columns.slice(position, position + 1).map(({ id }) => id)
  const index = { columns, isUnique: false, state: 'ready', problem: '' } as const
  const indexes = Array.from({ length: count }, (_none, at) => ({ ...index, id: at + 1, name: `i${at}` }))
  return sql.replace(table.id, { ...table, version: table.version + 1, indexes })
}

function wide(size: number, store = new MapStore()) {
  const sql = new SqlEngine(store)
  const table = sql.create(
    `CREATE TABLE w (id INT PRIMARY KEY, big TEXT, ${list(900, (at) => `c${at} TEXT`)})`,
  )
  assert.equal(said(sql.run(`INSERT INTO w (id, big) VALUES (1, REPEAT('x', ${size}))`)), 'done')
  return { sql, table }
}

test('Q8: a long value that is used many times in one row is refused before the row is built', () => {
  const { sql } = wide(15_000_000)
  const before = sql.dump().length
  const copies = list(900, (at) => `c${at} = big`)
  const columns = list(900, (at) => `c${at}`)
  for (const text of [
    `UPDATE w SET ${copies}`,
    `INSERT INTO w (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET ${copies}`,
    `INSERT INTO w (id, ${columns}) SELECT 2, ${list(900, () => 'big')} FROM w`,
    `UPDATE w SET c0 = CONCAT(${list(900, () => 'big')}) WHERE id = 1`,
  ]) {
    const outcome = sql.run(text)
    assert.equal(said(outcome), 'MEMORY_LIMIT', text.slice(0, 60))
    assert.match(failureOf(outcome).message, /192 MiB .*\(limit commandMemoryBytes\)/)
    assert.equal(failureOf(outcome).form.state, '54000')
  }
  assert.equal(sql.dump().length, before)
})

test('Q8: a row of shared values is refused as soon as it has too many bytes', () => {
  const { sql } = wide(1_000_000)
  const columns = list(900, (at) => `c${at}`)
  const excluded = list(900, (at) => `c${at} = excluded.big`)
  for (const text of [
    `INSERT INTO w (id, big) VALUES (1, $1) ON CONFLICT (id) DO UPDATE SET ${excluded}`,
    `INSERT INTO w (id, ${columns}) VALUES (2, ${list(900, (at) => (at < 20 ? '$1' : 'NULL'))})`,
  ]) {
    const failure = failureOf(sql.run(text, ['y'.repeat(1_000_000)]))
    assert.equal(failure.code, 'TOO_MANY_BYTES')
    assert.ok(Number(failure.values[0]) < 18_000_000, failure.message)
  }
})

test('Q8: values that are no longer needed are not counted, so large rows can be tested and left unchanged', () => {
  const sql = new SqlEngine()
  sql.create('CREATE TABLE t (k INT PRIMARY KEY, s TEXT, short TEXT)')
  for (let k = 0; k < 8; k++) sql.run(`INSERT INTO t VALUES (${k}, REPEAT('x', 7000000), '')`)
  const tests = Array.from({ length: 4 }, (_none, at) => `s || '${at}' <> ''`).join(' AND ')
  assert.equal(
    said(sql.run(`UPDATE t SET s = s, short = LEFT(s, 0) WHERE k IN (${list(8, String)}) AND ${tests}`)),
    'done',
  )
})

test('Q8: work adds up over the statements of a transaction, which is undone whole on every replica', () => {
  const { sql, table } = wide(1_000_000)
  // These are charged for the slowest possible input, but run quickly with this one.
  const updates = (count: number) =>
    Array.from(
      { length: count },
      (_none, at) =>
        `UPDATE w SET c0 = LENGTH(RTRIM(RTRIM(RTRIM(RTRIM(RTRIM(RTRIM(big))))))) + ${at} WHERE id = 1`,
    ).join(';')
  assert.equal(said(sql.run(updates(10))), 'done')
  const outcome = sql.run(updates(15))
  assert.equal(said(outcome), 'CPU_LIMIT')
  assert.equal(sql.rows(table)[0]?.[2], '1000009')

  // Neither misses nor a live query, for which row images are built, change a charge.
  const replica = new SqlEngine(new MapStore({ random: new SeededRandom(1) }))
  replica.store.missShare = 0.5
  replica.engine.wantRows(new Set([table.id]))
  replica.replay(sql)
  assert.deepEqual(replica.dump(), sql.dump())
  assert.deepEqual(replica.run(updates(15)), outcome)
})

test('Q8: index keys are held while they wait to be written', () => {
  const sql = new SqlEngine()
  const table = sql.create("CREATE TABLE t (k INT PRIMARY KEY, s TEXT DEFAULT REPEAT('x', 4000))")
  withIndexes(sql, table, 64, 1)
  assert.equal(said(sql.run(`INSERT INTO t (k) VALUES ${list(5_000, (k) => `(${k})`)}`)), 'MEMORY_LIMIT')
})

test('Q15: one command removes no more expired rows than its bytes allow, even after many small ones', () => {
  const sql = new SqlEngine()
  const made = sql.create('CREATE STREAM TABLE s (k INT PRIMARY KEY, v TEXT) WITH (TTL_SECONDS = 10)')
  const table = withIndexes(sql, made, 1, 0)
  sql.owner = 'root'
  sql.run(`INSERT INTO s VALUES ${list(16, (k) => `(${k}, '')`)}`)
  for (let k = 16; k < 36; k++)
    assert.equal(said(sql.run(`INSERT INTO s VALUES (${k}, REPEAT('x', 1500000))`)), 'done')
  sql.nowMs += 600_000
  const left = []
  for (let command = 0; command < 20 && sql.rows(table).length > 0; command++) {
    const { from, to } = dueRange(sql.nowMs)
    sql.write(
      internalCommands.sweep.code,
      sql.store.range(from, to, 10).map(({ key }) => Buffer.from(key, 'latin1')),
    )
    left.push(sql.rows(table).length)
  }
  assert.deepEqual(left, [17, 14, 11, 8, 5, 2, 0])
})

test('Q8: an UPDATE whose calls alone exceed the limit is refused before its first row', () => {
  for (const level of [FIXES_17_LEVEL - 1, FIXES_17_LEVEL]) {
    const sql = new SqlEngine(new MapStore(), level)
    sql.create('CREATE TABLE t (id INT PRIMARY KEY, a TEXT, n INT)')
    sql.run(`INSERT INTO t (id) VALUES ${list(1_000, (at) => `(${at})`)}`)
    const outcome = sql.run(`UPDATE t SET n = COALESCE(1 / id, ${list(120, () => 'TRY_CAST(a AS INT)')})`)
    assert.equal(said(outcome), level < FIXES_17_LEVEL ? 'DIVISION_BY_ZERO' : 'CPU_LIMIT')
  }
})

test('Q8: a long LIKE pattern that differs for each row takes little time', () => {
  const sql = new SqlEngine()
  sql.create('CREATE TABLE mine (id INT PRIMARY KEY, t TEXT, b BOOLEAN)')
  sql.run(`INSERT INTO mine (id, t) VALUES ${list(25, (at) => `(${at}, '0_%')`)}`)
  const since = process.cpuUsage()
  assert.equal(said(sql.run("UPDATE mine SET b = 'a' LIKE REPEAT(t, 200000)")), 'done')
  const ms = process.cpuUsage(since).user / 1_000
  assert.ok(ms < 2_000, `${ms} ms`)
})
