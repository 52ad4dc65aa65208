/** Tests of index backfill, constraint validation and tombstone GC. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { costLimitReply } from '../../engine/state/abort.ts'
import { must } from '../../lib/assert.ts'
import { LeaderJobRunner } from '../../replica/leader/job-runner.ts'
import { alteredTable } from '../../sql/ddl/alter-table.ts'
import { parse } from '../../sql/parser/parse.ts'
import { kinds, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { encodeSchemaChange } from '../../sql/schema/schema-change.ts'
import { SqlEngine } from '../../testing/engine/sql-engine.ts'
import { checkTable } from '../../testing/engine/table-invariants.ts'
import { runLeaderJobs } from '../../testing/leader-jobs.ts'
import { leaderJobs } from './leader-jobs.ts'
import { TombstoneGc } from './tombstone-gc.ts'

const ROWS = 2_500
const HOUR_MS = 60 * 60 * 1000

class Leader {
  readonly sql = new SqlEngine()
  #nowMs = 0
  #runner = this.#newRunner()
  /** The number of commands so far. */
  proposed = 0
  /** Leaders change unless this is set. */
  isStable = false

  /** Runs until `isDone`. Every seventh command is refused, and the leader changes after every eleventh. */
  run(isDone: () => boolean, between: () => void = () => {}): void {
    for (let i = 0; !isDone(); i++) {
      assert.ok(i < 10_000, 'It does not come to an end')
      this.#nowMs += 1_000
      this.#runner.tick(this.#nowMs)
      between()
    }
  }

  #newRunner(): ReturnType<typeof runLeaderJobs> {
    const { engine, store } = this.sql
    return runLeaderJobs(leaderJobs(engine), store, {
      leaderTimeMs: () => this.sql.nowMs,
      submit: ({ code, args }, done) => {
        this.proposed++
        if (this.proposed % 7 === 0) return done({ reply: Buffer.alloc(0), error: 'NO_LEADER' })
        const reply = Buffer.from(this.sql.write(code, args), 'latin1')
        if (this.proposed % 11 === 0 && !this.isStable) this.#runner = this.#newRunner()
        else done({ reply, error: null })
      },
    })
  }
}

/** 2 500 rows, and an index on `a` that does not contain them yet. */
function withIndex(leader: Leader, isUnique: boolean): TableDefinition {
  const { sql } = leader
  const table = sql.create('CREATE TABLE t (id BIGINT PRIMARY KEY, a INT)')
  const rows = Array.from({ length: ROWS }, (_none, id) => `(${id}, ${id})`)
  sql.run(`INSERT INTO t VALUES ${rows.join()}`)
  const column = must(table.columns[1], 'column').id
  const index = { id: 1, name: 'i', columns: [column], isUnique, state: 'filling', problem: '' } as const
  return sql.replace(table.id, { ...table, version: table.version + 1, indexes: [index] })
}

function currentTable({ sql }: Leader, { id }: TableDefinition): TableDefinition {
  return must(sql.engine.tables.definitions.tableById(id), 'table')
}

test('an index fills while rows change, and is ready then', () => {
  const leader = new Leader()
  const table = withIndex(leader, true)
  let next = 0
  leader.run(
    () => currentTable(leader, table).indexes[0]?.state === 'ready',
    () => {
      next = (next + 7) % ROWS
      leader.sql.run(`UPDATE t SET a = a + 10000 WHERE id = ${next}; DELETE FROM t WHERE id = ${next + 1}`)
    },
  )
  checkTable(leader.sql.store, currentTable(leader, table))
})

test('a row that breaks a unique index ends its filling, and is named', () => {
  const leader = new Leader()
  const table = withIndex(leader, true)
  const { sql } = leader
  // The uniqueness check of a write does not see rows that are not in the index yet.
  sql.run('UPDATE t SET a = 2000 WHERE id = 3')
  leader.run(() => currentTable(leader, table).indexes[0]?.state === 'failed')
  assert.match(
    currentTable(leader, table).indexes[0]?.problem ?? '',
    /value '2000' already exists in column 'a'/,
  )
  sql.run('INSERT INTO t VALUES (9999, 2000)')
  assert.equal(sql.engine.tables.rowsOf(table.id), ROWS + 1)
})

test('a row that breaks a new constraint ends its judgement, and is named', () => {
  const leader = new Leader()
  const { sql } = leader
  const table = sql.create('CREATE TABLE t (id BIGINT PRIMARY KEY, a INT CHECK (a < 10))')
  sql.run('INSERT INTO t VALUES (1, 5), (2, 6), (3, NULL)')
  const stricter = sql.create('CREATE TABLE u (id BIGINT PRIMARY KEY, a INT CHECK (a < 6))')
  const checks = [{ ...must(stricter.checks[0], 'check'), state: 'checking' as const }]
  sql.replace(table.id, { ...table, version: table.version + 1, checks })
  leader.run(() => currentTable(leader, table).checks[0]?.state === 'failed')
  assert.match(currentTable(leader, table).checks[0]?.problem ?? '', /the row of 't' with id = 2 violates/)
})

test('rows of a dropped index go', () => {
  const leader = new Leader()
  const table = withIndex(leader, false)
  leader.run(() => currentTable(leader, table).indexes[0]?.state === 'ready')
  const ready = currentTable(leader, table)
  const indexes = ready.indexes.map((index) => ({ ...index, state: 'dropped' as const }))
  leader.sql.replace(table.id, { ...ready, version: ready.version + 1, indexes })
  leader.run(() => currentTable(leader, table).indexes.length === 0)
  checkTable(leader.sql.store, currentTable(leader, table))
})

test('deletions are forgotten after the time that the table remembers them', () => {
  const leader = new Leader()
  const { sql } = leader
  const table = sql.create('CREATE TABLE t (id BIGINT PRIMARY KEY) WITH (DELETED_RETENTION_HOURS = 2)')
  const remembered = (): number => {
    const { from, to } = TableKeyspace.of(table, '').range(kinds.deleted)
    return sql.store.range(from, to, Number.POSITIVE_INFINITY).length
  }
  const rows = Array.from({ length: ROWS }, (_none, id) => `(${id})`)
  sql.run(`INSERT INTO t VALUES ${rows.join()}`)
  sql.run('DELETE FROM t WHERE id < 1500')
  sql.nowMs += HOUR_MS
  sql.run('DELETE FROM t WHERE id >= 2000; INSERT INTO t VALUES (7)')
  assert.equal(remembered(), 1_999)
  sql.nowMs += HOUR_MS
  leader.run(() => remembered() <= 500)
  assert.equal(remembered(), 500)
  sql.nowMs += HOUR_MS
  leader.run(() => remembered() === 0)
  assert.equal(checkTable(sql.store, table), 501)
})

test('an index over the rows of many users fills, holds for each of them, and goes', () => {
  const leader = new Leader()
  const { sql } = leader
  const table = sql.create('CREATE USER TABLE t (id BIGINT PRIMARY KEY, a INT CHECK (a < 10))')
  const owners = Array.from({ length: 60 }, (_none, at) => `user${at}`)
  for (const owner of owners) {
    sql.owner = owner
    sql.run('INSERT INTO t VALUES (1, 5), (2, 6), (3, NULL); DELETE FROM t WHERE id = 3')
  }
  const column = must(table.columns[1], 'column').id
  const index = {
    id: 1,
    name: 'i',
    columns: [column],
    isUnique: true,
    state: 'filling',
    problem: '',
  } as const
  const before = sql.replace(table.id, { ...table, version: table.version + 1, indexes: [index] })
  leader.run(() => currentTable(leader, table).indexes[0]?.state === 'ready')
  const ready = currentTable(leader, before)
  const counts = owners.map((owner) => checkTable(sql.store, ready, owner))
  assert.deepEqual(new Set(counts), new Set([2]))
  const indexes = ready.indexes.map((one) => ({ ...one, state: 'dropped' as const }))
  sql.replace(table.id, { ...ready, version: ready.version + 1, indexes })
  leader.run(() => currentTable(leader, table).indexes.length === 0)
  for (const owner of owners) checkTable(sql.store, currentTable(leader, table), owner)
  // The error reveals neither the conflicting owner nor the value.
  const bare = currentTable(leader, table)
  const stricter = sql.create('CREATE TABLE u (id BIGINT PRIMARY KEY, a INT CHECK (a < 6))')
  const checks = [{ ...must(stricter.checks[0], 'check'), state: 'checking' as const }]
  sql.replace(table.id, { ...bare, version: bare.version + 1, checks })
  leader.run(() => currentTable(leader, table).checks[0]?.state === 'failed')
  assert.equal(
    currentTable(leader, table).checks[0]?.problem,
    'a row of one of the users violates the constraint',
  )
})

/** Makes an ALTER TABLE the pending change of `table`. */
function beginChange({ sql }: Leader, table: TableDefinition, text: string): void {
  const { statement, literals } = must(parse(text)[0], 'statement')
  assert.ok(statement.kind === 'alter table')
  const making = sql.ddlContext(literals, true)
  const next = { ...table, version: table.version + 1 }
  const after = { ...table, pending: alteredTable(table, next, statement.changes, making).table }
  const tables = [{ id: table.id, before: table.version, after, isEmptied: false, isEmpty: false }]
  const args = [encodeSchemaChange({ namespaces: [], tables })]
  assert.match(sql.write(internalCommands.changeSchema.code, args), /SC-/)
  assert.equal(sql.write(internalCommands.changeSchema.code, args), ':0\r\n', 'one change at a time')
}

/** The states of all jobs, once none is running. */
function finishChanges(leader: Leader): string[] {
  const states = () => leader.sql.engine.tables.maintenance.jobs.map(({ state }) => state)
  leader.run(() => !states().includes('running'))
  return states()
}

test('Q18: a pending change survives a restore, and leaves exact indexes whether it commits or not', () => {
  const leader = new Leader()
  leader.isStable = true
  const { sql } = leader
  const table = sql.create('CREATE USER TABLE t (id BIGINT PRIMARY KEY, a INT)')
  const owners = Array.from({ length: 150 }, (_none, at) => `user${at}`)
  for (const owner of owners) {
    sql.owner = owner
    sql.run('INSERT INTO t VALUES (1, 5), (2, 6)')
  }
  const alter = (bound: number) =>
    `ALTER TABLE t ALTER a TYPE DOUBLE, ADD b INT DEFAULT 1, ADD UNIQUE (b, a), ADD CHECK (a < ${bound})`
  for (const [bound, state] of [
    [6, 'failed'],
    [7, 'completed'],
  ] as const) {
    beginChange(leader, currentTable(leader, table), alter(bound))
    sql.engine.tables.beginAfterRestore(sql.nowMs, sql.nowMs)
    sql.engine.load(sql.engine.save())
    sql.run(`INSERT INTO t VALUES (${bound}, ${-bound})`)
    assert.deepEqual(finishChanges(leader), [state])
    leader.run(() => currentTable(leader, table).indexes.every((index) => index.state === 'ready'))
    for (const owner of owners) checkTable(sql.store, currentTable(leader, table), owner)
  }
  assert.equal(currentTable(leader, table).indexes.length, 1)
})

test('expensive rows are validated in short batches that skip no row, while other tables get their turn', () => {
  const leader = new Leader()
  leader.isStable = true
  const { sql } = leader
  const large = sql.create('CREATE TABLE large (id INT PRIMARY KEY, a TEXT)')
  const small = sql.create('CREATE TABLE small (id INT PRIMARY KEY)')
  sql.run(
    `INSERT INTO small VALUES (1); INSERT INTO large VALUES ${Array.from({ length: 40 }, (_, id) => `(${id}, 'x')`)}`,
  )
  beginChange(leader, large, "ALTER TABLE large ADD CHECK (MD5(REPEAT(a, 1000000)) <> '' AND id <> 39)")
  beginChange(leader, small, 'ALTER TABLE small ADD CHECK (id > 0)')
  assert.deepEqual(finishChanges(leader), ['failed', 'completed'])
  const [slow, quick] = sql.engine.tables.maintenance.jobs
  assert.match(slow?.message ?? '', /id = 39 violates/)
  assert.ok(must(quick, 'job').finishedMs < must(slow, 'job').finishedMs)
})

test('a row that no command can validate fails the change instead of being retried for ever', () => {
  const leader = new Leader()
  leader.isStable = true
  const table = leader.sql.create('CREATE TABLE t (id INT PRIMARY KEY, a TEXT)')
  leader.sql.run("INSERT INTO t VALUES (1, 'x'), (2, 'x')")
  beginChange(leader, table, 'ALTER TABLE t ADD CHECK (id > 0)')
  const write = leader.sql.write.bind(leader.sql)
  leader.sql.write = (code, args) =>
    code === internalCommands.backfillIndexes.code
      ? costLimitReply('cpu').toString('latin1')
      : write(code, args)
  assert.deepEqual(finishChanges(leader), ['failed'])
  assert.deepEqual(currentTable(leader, table).checks, [])
})

test('tombstone GC tries each table once a minute, even if none can be read', () => {
  const sql = new SqlEngine()
  for (const name of ['a', 'b']) sql.create(`CREATE TABLE ${name} (id BIGINT PRIMARY KEY)`)
  const runner = new LeaderJobRunner({
    leaderTimeMs: () => sql.nowMs,
    readRange: (_range, _limit, done) => done(new Error('damaged'), []),
    submit: () => assert.fail('nothing is due'),
  })
  runner.add(new TombstoneGc(sql.engine))
  for (let nowMs = 0; nowMs < 90_000; nowMs += 100) runner.tick(nowMs)
  assert.equal(runner.metrics[0]?.failures, 4)
})
