/** Tests of write plans, statement by statement. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { toByteString } from '../../lib/bytes.ts'
import { SeededRandom } from '../../lib/random.ts'
import { limits } from '../../protocol/limits.ts'
import { keySuffix, kinds, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { SqlEngine } from '../../testing/engine/sql-engine.ts'
import { checkTable } from '../../testing/engine/table-invariants.ts'
import { extendedTest } from '../../testing/extended.ts'
import { MapStore } from '../../testing/storage/map-store.ts'
import { internalCommands } from '../commands/command-table.ts'
import { encodeBackfill } from './backfill.ts'

type Named = Pick<TableDefinition['columns'][number], 'type'> & { readonly column: number }

const PEOPLE = `CREATE TABLE people (id BIGINT PRIMARY KEY, name TEXT NOT NULL, age INT DEFAULT 7 CHECK (age >= 0),
  seen TIMESTAMP DEFAULT NOW(), ticket BIGINT DEFAULT SNOWFLAKE_ID())`

function people(level?: number): { sql: SqlEngine; table: ReturnType<SqlEngine['create']> } {
  const sql = new SqlEngine(new MapStore(), level)
  return { sql, table: sql.create(PEOPLE) }
}

/** With a unique index on `u`, the second column. */
function withUnique(
  sql: SqlEngine,
  table: TableDefinition,
  state: 'ready' | 'filling' = 'ready',
): TableDefinition {
  const columns = [table.columns[1]?.id as number]
  const index = { id: 1, name: 't_u', columns, isUnique: true, state, problem: '' } as const
  return sql.replace(table.id, { ...table, version: table.version + 1, indexes: [index] })
}

/** An expression that references `age` `count` times. */
function differences(count: number): string {
  const half = count >> 1
  return count === 1 ? 'age' : `(${differences(half)} - ${differences(count - half)})`
}

/** What each statement changed, or the text of the failure. */
function result(outcome: ReturnType<SqlEngine['run']>): number[] | string {
  if (outcome.kind === 'done') return outcome.statements.map(({ count }) => count)
  return outcome.kind === 'failed' ? outcome.failure.message : outcome.kind
}

test('rows are inserted, with defaults, changed and deleted', () => {
  const { sql, table } = people()
  assert.deepEqual(result(sql.run("INSERT INTO people (id, name) VALUES (2, 'Bob'), (1, 'Alice')")), [2])
  assert.deepEqual(result(sql.run('UPDATE people SET age = age + 1 WHERE id = 2')), [1])
  assert.deepEqual(result(sql.run('UPDATE people SET age = 8 WHERE id = 2')), [0])
  assert.deepEqual(result(sql.run('UPDATE people SET age = DEFAULT WHERE age = 8')), [1])
  assert.deepEqual(result(sql.run("DELETE FROM people WHERE name = 'Alice'")), [1])
  assert.deepEqual(
    sql.rows(table).map((row) => row.slice(0, 3)),
    [[2, 'Bob', 7]],
  )
})

test('what breaks a constraint changes nothing, and says which', () => {
  const { sql, table } = people()
  sql.run("INSERT INTO people (id, name) VALUES (1, 'Alice')")
  const cases = [
    [
      "INSERT INTO people (id, name) VALUES (2, 'Bob'), (1, 'x')",
      /Primary key violation: value '1' already exists in column 'id'/,
    ],
    ['INSERT INTO people (id) VALUES (2)', /NOT NULL constraint violation: column 'name'/],
    ['UPDATE people SET name = NULL WHERE id = 1', /NOT NULL constraint violation: column 'name'/],
    ['UPDATE people SET age = -1', /CHECK constraint violation/],
    ['UPDATE people SET age = 1 / (id - 1)', /division by zero/],
    [
      "INSERT INTO people (id, name) VALUES (3, 'a'), (3, 'b') ON CONFLICT (id) DO UPDATE SET age = 1",
      /second time/,
    ],
  ] as const
  for (const [text, expected] of cases) {
    assert.match(String(result(sql.run(text))), expected)
    assert.equal(checkTable(sql.store, table), 1)
  }
})

test('Q1: statements that differ in their values only have the same template', () => {
  const { sql } = people()
  const templateOf = (text: string): string => {
    sql.run(text)
    return toByteString(sql.log.at(-1)?.args[1] as Buffer)
  }
  assert.equal(
    templateOf("INSERT INTO people (id, name) VALUES (1, 'a')"),
    templateOf("INSERT INTO people (id, name) VALUES (20, 'bcd'), (3, 'e')"),
  )
  assert.equal(
    templateOf('UPDATE people SET age = age + 1 WHERE id = 2'),
    templateOf('UPDATE people SET age = age + 5 WHERE id = 1'),
  )
})

test('Q7: all statements of a write have one NOW(), and ids grow in the order of the log', () => {
  const { sql, table } = people()
  sql.run(
    "INSERT INTO people (id, name) VALUES (1, 'a'), (2, 'b'); INSERT INTO people (id, name) VALUES (3, 'c')",
  )
  sql.run("INSERT INTO people (id, name) VALUES (4, 'd')")
  const rows = sql.rows(table)
  const [first, second, third, last] = rows.map((row) => row[3])
  assert.deepEqual([second, third], [first, first])
  assert.equal(first, (sql.nowMs - 1) * 1000)
  assert.equal(last, sql.nowMs * 1000)
  const ids = rows.map((row) => row[4] as number)
  assert.deepEqual(
    ids,
    [...new Set(ids)].sort((a, b) => a - b),
  )
})

test('Q8: a write that would change too many rows changes none, and says how many', () => {
  const { sql, table } = people()
  const half = limits.sqlChangedRows / 2 + 1
  const rows = Array.from({ length: half }, (_none, id) => `(${id}, 'x')`)
  assert.deepEqual(result(sql.run(`INSERT INTO people (id, name) VALUES ${rows.join()}`)), [half])
  const text = `UPDATE people SET age = 1; UPDATE people SET age = 2`
  assert.match(
    String(result(sql.run(text))),
    new RegExp(`would change ${2 * half} rows; the maximum is 5000`),
  )
  assert.equal(sql.rows(table)[0]?.[2], 7)
})

test('a write that is rolled back says what it did, and has done nothing', () => {
  const { sql, table } = people()
  const outcome = sql.prepare(
    "INSERT INTO people (id, name) VALUES (1, 'a'); DELETE FROM people",
    [],
    false,
  )()
  assert.deepEqual(result(outcome), [1, 1])
  assert.equal(checkTable(sql.store, table), 0)
  assert.equal(sql.engine.tables.changesOf(table.id), 0)
})

test('Q10: what was computed from a table is computed again when a row of it has changed', () => {
  const { sql, table } = people()
  const [id, name] = table.columns.map((column) => ({ column: column.id, type: column.type })) as [
    Named,
    Named,
  ]
  const form = [id, name].map(({ column, type }, index) => ({
    column,
    value: { kind: 'value', type, index } as const,
  }))
  const basis = { table: table.id, version: table.version }
  const template = { kind: 'insert', ...basis, forms: [form], conflict: null, source: null, basis } as const
  const computed = (key: number): ReturnType<SqlEngine['send']> => {
    const found = { seq: 0, changes: 1 }
    return sql.send([
      { template, inputs: { values: [], rows: [{ form: 0, values: [key, 'x'] }], keys: [], found } },
    ])
  }
  sql.run("INSERT INTO people (id, name) VALUES (1, 'a')")
  assert.deepEqual(result(computed(2)), [1])
  assert.equal(result(computed(3)), 'search')
  assert.equal(checkTable(sql.store, table), 2)
})

test('an empty text is a key like any other, in unique indexes, too', () => {
  const sql = new SqlEngine()
  const table = withUnique(sql, sql.create('CREATE TABLE t (k TEXT PRIMARY KEY, u INT)'))
  assert.deepEqual(result(sql.run("INSERT INTO t VALUES ('a', 1)")), [1])
  assert.match(String(result(sql.run("INSERT INTO t VALUES ('', 1)"))), /Unique constraint violation/)
  assert.deepEqual(result(sql.run("INSERT INTO t VALUES ('', 2)")), [1])
  assert.match(String(result(sql.run("INSERT INTO t VALUES ('b', 2)"))), /Unique constraint violation/)
  const upsert = "INSERT INTO t VALUES ('b', 2) ON CONFLICT (u) DO UPDATE SET u = 3"
  assert.deepEqual(result(sql.run(upsert)), [1])
  assert.deepEqual(sql.rows(table), [
    ['', 3],
    ['a', 1],
  ])
  assert.equal(checkTable(sql.store, table), 2)
})

test('Q9: what ON CONFLICT looks at is fetched together, whichever way leads to it', () => {
  for (const hasKey of [true, false]) {
    const store = new MapStore({ random: new SeededRandom(1) })
    const sql = new SqlEngine(store)
    const made = sql.create('CREATE TABLE t (k TEXT PRIMARY KEY, u INT)')
    const table = withUnique(sql, hasKey ? made : { ...made, primaryKey: [] })
    const insert = (name: string): string => {
      const rows = Array.from({ length: 100 }, (_none, at) => `('${name}${at}', ${at})`)
      return `INSERT INTO t VALUES ${rows.join()} ON CONFLICT (u) DO UPDATE SET k = excluded.k`
    }
    assert.deepEqual(result(sql.run(insert('a'))), [100])
    const upsert = sql.prepare(insert('b'))
    let fetches = 0
    const fetch = store.fetch.bind(store)
    store.fetch = (...wanted) => {
      fetches++
      fetch(...wanted)
    }
    store.missShare = 1
    assert.deepEqual(result(upsert()), [100])
    assert.ok(fetches < 6, `${fetches} fetches`)
    store.missShare = 0
    assert.equal(checkTable(store, table), 100)
  }
})

test('ON CONFLICT does not rest on an index that is not filled yet', () => {
  const sql = new SqlEngine()
  withUnique(sql, sql.create('CREATE TABLE t (k INT PRIMARY KEY, u INT)'), 'filling')
  assert.throws(() => sql.run('INSERT INTO t VALUES (1, 1) ON CONFLICT (u) DO NOTHING'), {
    code: 'NO_CONSTRAINT',
  })
})

extendedTest('Q8: below the cluster version of the cost meter, steps and rows limit a write', () => {
  const { sql, table } = people(9)
  const rows = Array.from({ length: 1000 }, (_none, id) => `(${id}, 'x')`)
  assert.deepEqual(result(sql.run(`INSERT INTO people (id, name) VALUES ${rows.join()}`)), [1000])
  const cases = [
    ['UPDATE people SET name = REPEAT(name, 100000)', /would write \d{8} bytes; the maximum is 16777216/],
    ['UPDATE people SET age = LENGTH(REPEAT(name, 1000000))', /more than 150000000 steps \(limit sqlSteps\)/],
    [
      `UPDATE people SET age = 7 + 0 * ${differences(40_000)}`,
      /more than 150000000 steps \(limit sqlSteps\)/,
    ],
  ] as const
  for (const [text, expected] of cases) assert.match(String(result(sql.run(text))), expected)
  // This error comes from the engine, and is not an outcome of the write plan.
  const many = Array.from({ length: 70 }, () => 'UPDATE people SET age = 7 WHERE age = 7').join(';')
  assert.throws(() => sql.run(many), /more than 65536 rows/)
  assert.equal(checkTable(sql.store, table), 1000)
})

test('Q8: large rows are not all fetched before it is known that they are too many', () => {
  const store = new MapStore({ random: new SeededRandom(1) })
  const sql = new SqlEngine(store)
  const table = sql.create('CREATE TABLE t (k INT PRIMARY KEY, body TEXT, n INT)')
  const insert = (from: number, to: number, size: number): void => {
    const rows = Array.from({ length: to - from }, (_none, at) => `(${from + at}, REPEAT('x', ${size}), 0)`)
    assert.deepEqual(result(sql.run(`INSERT INTO t VALUES ${rows.join()}`)), [to - from])
  }
  for (let from = 0; from < 100; from += 10) insert(from, from + 10, 1_000_000)
  insert(100, 1100, 10)
  const fetched = new Set<string>()
  let fetches = 0
  const fetch = store.fetch.bind(store)
  store.fetch = (keys, ranges) => {
    fetches++
    for (const key of keys) fetched.add(key)
    fetch(keys, ranges)
  }
  const runUncached = (text: string): unknown => {
    const run = sql.prepare(text)
    fetched.clear()
    fetches = 0
    store.missShare = 1
    const said = result(run())
    store.missShare = 0
    return said
  }
  /** The number of large rows among those that were fetched. */
  const large = (): number => [...fetched].filter((key) => (store.get(key)?.length ?? 0) > 1_000_000).length
  const ids = (from: number, to: number): number[] =>
    Array.from({ length: to - from }, (_none, at) => from + at)
  const update = (from: number, to: number): unknown =>
    runUncached(`UPDATE t SET n = 1 WHERE k IN (${ids(from, to).join()})`)
  const add = (from: number, to: number, rest: string): unknown =>
    runUncached(`INSERT INTO t VALUES ${ids(from, to).map((id) => `(${id}, 'new', 1)`)} ${rest}`)
  const tooMany = /total \d{8} bytes; the maximum is 67108864/
  assert.match(String(update(0, 100)), tooMany)
  assert.ok(large() < 90, `${large()} rows`)
  assert.deepEqual(update(100, 1100), [1000])
  assert.ok(fetches <= 4, `${fetches} fetches`)
  for (const rest of ['ON CONFLICT DO NOTHING', 'ON CONFLICT (k) DO UPDATE SET n = 2']) {
    assert.match(String(add(0, 100, rest)), tooMany)
    assert.ok(large() < 90, `${large()} rows`)
    assert.deepEqual(add(90, 120, rest), [rest.endsWith('2') ? 30 : 0])
  }
  assert.match(String(add(0, 100, '')), /^Primary key violation: value '0' .* \(row 1\)$/)
  assert.ok(large() <= 16, `${large()} rows`)
  assert.deepEqual(add(2000, 3000, ''), [1000])
  assert.ok(fetches <= 12, `${fetches} fetches`)
  assert.equal(checkTable(store, table), 2100)
  // Keys without rows say nothing about the size of other rows.
  const named = [-1, ...ids(0, 70), ...ids(10_000, 14_000)]
  assert.match(String(runUncached(`UPDATE t SET n = 1 WHERE k IN (${named.join()})`)), tooMany)
  assert.ok(fetched.size < 200, `${fetched.size} rows`)
  // All statements of a transaction share one limit, however few rows each of them matches.
  const same = Array.from({ length: 10 }, (_none, at) => {
    return `UPDATE t SET n = n WHERE k IN (${ids(10 * at, 10 * at + 10).join()})`
  })
  assert.match(String(result(sql.run(same.join('; ')))), tooMany)
  assert.deepEqual(result(sql.run(same.slice(0, 6).join('; '))), [0, 0, 0, 0, 0, 0])
  // The leader proposes rows for a backfill without reading them, and proposes fewer if they were too large.
  const columns = [must(table.columns[2], 'n').id]
  const index = { id: 1, name: 't_n', columns, isUnique: false, state: 'filling', problem: '' } as const
  const filling = sql.replace(table.id, { ...table, version: table.version + 1, indexes: [index] })
  const { from, to } = TableKeyspace.of(table, '').range(kinds.row)
  const stored = store.range(from, to, 100).map(({ key }) => keySuffix(key))
  const fill = (count: number): string => {
    const args = encodeBackfill(filling, { kind: 'fill', position: 0 }, stored.slice(0, count))
    return sql.write(internalCommands.backfillIndexes.code, args)
  }
  fetched.clear()
  store.missShare = 1
  assert.match(fill(100), /67108864/)
  assert.ok(large() < 90, `${large()} rows`)
  assert.equal(fill(50), '+OK\r\n')
})

test('R13: a failure is short enough to be told again', () => {
  const sql = new SqlEngine()
  sql.create('CREATE TABLE t (k TEXT PRIMARY KEY)')
  const insert = `INSERT INTO t VALUES (REPEAT(CHR(1), ${limits.sqlKeyBytes}))`
  sql.run(insert)
  assert.match(String(result(sql.run(insert))), /Primary key violation/)
  const { code, args } = sql.log.at(-1) as (typeof sql.log)[number]
  assert.ok(sql.write(code, args).length <= limits.keptReplyBytes)
})
