/** Tests of user purge: a dropped user's data is removed when it is due, and no other user's data is. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import { ownerAt, tableRange } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { SqlEngine } from '../../testing/engine/sql-engine.ts'
import { checkTable } from '../../testing/engine/table-invariants.ts'
import { MapStore } from '../../testing/storage/map-store.ts'
import { internalCommands } from '../commands/command-table.ts'
import { ALL_REMAIN, encodeStep, type JobStep } from '../tables/maintenance/job-steps.ts'
import { OwnerRecords, ownerOfRecord, ownerPart, readCounts } from '../tables/maintenance/owner-records.ts'
import { type Account, accountKey, decodeAccount, newAccount, ownerOf } from './account.ts'
import { accountChange } from './commands.ts'
import { duePurgesRange, RESTORABLE_MS } from './user-purge.ts'

const { changeAccount, purgeUser, stepJob, sweep } = internalCommands
const TABLE = '(id INT PRIMARY KEY, u INT, v TEXT)'

class Users extends SqlEngine {
  readonly tables: readonly TableDefinition[]
  /** The stamps of the log entries. */
  readonly stamps: number[] = []

  constructor(store = new MapStore()) {
    super(store)
    this.tables = ['a', 'b'].map((name) => this.create(`CREATE USER TABLE ${name} ${TABLE}`))
    this.create(`CREATE TABLE shared ${TABLE}`)
  }

  override write(code: number, args: readonly Buffer[]): string {
    const reply = super.write(code, args)
    this.stamps.push(this.nowMs)
    return reply
  }

  account(name: string): Account | null {
    const row = this.store.get(accountKey(name))
    return row === null ? null : decodeAccount(name, row)
  }

  change(name: string, edit: (before: Account | null) => Account): void {
    const before = this.account(name)
    const args = accountChange(before?.revision ?? 0, edit(before))
    assert.equal(this.write(changeAccount.code, args), ':1\r\n')
  }

  add(name: string): void {
    this.change(name, (before) => newAccount(name, before))
    this.owner = ownerOf(must(this.account(name), 'account'))
  }

  drop(name: string, isErased = false): void {
    this.change(name, (before) => ({ ...must(before, 'account'), droppedMs: 1, isErased }))
  }

  restore(name: string): void {
    this.change(name, (before) => ({ ...must(before, 'account'), droppedMs: 0 }))
  }

  fill(owner: string, count = 3): void {
    this.owner = owner
    const rows = Array.from({ length: count }, (_none, id) => `(${id}, ${id}, 'x')`).join()
    for (const table of ['a', 'b']) {
      assert.equal(this.run(`INSERT INTO ${table} VALUES ${rows}`).kind, 'done')
      assert.equal(this.run(`DELETE FROM ${table} WHERE id = 1`).kind, 'done')
    }
  }

  /** Runs purge commands as the leader would, until nothing is due. */
  eraseDue(): number {
    for (let commands = 0; ; commands++) {
      const { from, to } = duePurgesRange(this.nowMs)
      const [entry] = this.store.range(from, to, 1)
      if (entry === undefined) return commands
      const removed = this.write(purgeUser.code, [Buffer.from(entry.key, 'latin1')])
      assert.ok(Number(removed.slice(1)) <= 250, removed)
    }
  }

  /** Starts a flush of the owner's rows in `a`. The returned function commits the file and ends the flush. */
  flush(owner: string): () => void {
    const { maintenance, lastSeq } = this.engine.tables
    const { id } = must(this.tables[0], 'table')
    this.beginFlush(id)
    const { number: job } = must(maintenance.flushOf(id), 'flush')
    const step = (one: JobStep): string => this.write(stepJob.code, [encodeStep(one)])
    step({ kind: 'take', job, node: 'n', folder: 'a/{userId}' })
    const number = must(maintenance.job(job), 'flush').file
    const records = new OwnerRecords(id)
    const { rows, unwritten } = readCounts(this.store.get(records.counts(ownerPart(owner))))
    const facts = { bytes: 9, checksum: 8, lowestSeq: 1, schemaVersion: 1, createdMs: 5, stats: '{}' }
    const file = { ...facts, number, rows, highestSeq: lastSeq }
    const one = { owner, before: 0, unwritten, file, seq: lastSeq, isAll: true, left: ALL_REMAIN }
    const changes = this.engine.tables.changesOf(id)
    return () => {
      assert.equal(
        step({ kind: 'owners', job, file: number, changes, holders: ['n'], owners: [one] }),
        ':1\r\n',
      )
      step({ kind: 'end', job, file: -1, state: 'completed', message: '' })
    }
  }

  /** The number of committed files of `a`. */
  get files(): number {
    return this.engine.tables.maintenance.directoryOf(must(this.tables[0], 'table').id)?.files ?? 0
  }

  /** The owners that have any kind of row in the tables. */
  get owners(): readonly string[] {
    const rows = this.tables.flatMap(({ id }) => {
      const { from, to } = tableRange(id)
      return this.store.range(from, to, Number.POSITIVE_INFINITY)
    })
    // The records of an owner's files are stored under an empty owner.
    return [...new Set(rows.map(({ key }) => ownerAt(key) || ownerOfRecord(key)))].sort()
  }

  check(): void {
    const { owners } = this
    for (const table of this.tables) {
      const rows = owners.map((owner) => checkTable(this.store, table, owner))
      assert.equal(
        rows.reduce((sum, count) => sum + count, 0),
        this.engine.tables.rowsOf(table.id),
      )
    }
  }
}

test('what a dropped user leaves goes after 30 days, and nothing of others, on every replica alike', () => {
  const engine = new Users()
  const others = ['al', 'anna', 'ann\x7f', 'bob']
  for (const name of ['ann', ...others]) {
    engine.add(name)
    engine.fill(name)
  }
  engine.drop('ann')
  engine.nowMs += RESTORABLE_MS - 10
  assert.equal(engine.eraseDue(), 0)
  assert.deepEqual(engine.owners, ['al', 'ann', 'anna', 'ann\x7f', 'bob'])
  engine.nowMs += 10
  assert.ok(engine.eraseDue() > 0)
  assert.deepEqual(engine.owners, others)
  engine.check()
  assert.equal(engine.account('ann'), null)
  assert.equal(engine.store.range('', null, 1_000).filter(({ key }) => /ann(?!a|\x7f)/.test(key)).length, 0)
  const replica = new SqlEngine(new MapStore({ random: new SeededRandom(1), missShare: 0.3 }))
  engine.log.forEach(({ code, args }, at) => {
    replica.nowMs = (engine.stamps[at] as number) - 1
    replica.write(code, args)
  })
  assert.deepEqual(replica.dump(), engine.dump())
})

test('a table whose owners went before its first flush has one, and is up to date then', () => {
  const engine = new Users()
  engine.add('ann')
  engine.fill('ann')
  engine.drop('ann', true)
  engine.eraseDue()
  const { id } = must(engine.tables[0] ?? null, 'table')
  engine.beginFlush(id)
  assert.equal(engine.engine.tables.maintenance.flushOf(id)?.state, 'queued')
})

test('who is restored in time keeps all, and has as much time again when he is dropped again', () => {
  const engine = new Users()
  engine.add('ann')
  engine.fill('ann')
  engine.drop('ann')
  engine.nowMs += RESTORABLE_MS / 2
  engine.restore('ann')
  engine.nowMs += RESTORABLE_MS / 2
  assert.equal(engine.eraseDue(), 1)
  engine.drop('ann')
  engine.nowMs += RESTORABLE_MS - 10
  assert.equal(engine.eraseDue(), 0)
  assert.deepEqual(engine.owners, ['ann'])
  engine.check()
  engine.nowMs += 10
  engine.eraseDue()
  assert.deepEqual([engine.owners, engine.account('ann')], [[], null])
})

test('who gets the name of a dropped user has his own rows, before and after those of the other are erased', () => {
  const engine = new Users()
  engine.add('ann')
  engine.fill('ann')
  engine.drop('ann')
  engine.add('ann')
  const { owner } = engine
  engine.fill(owner)
  assert.deepEqual(engine.owners, ['ann', owner])
  engine.nowMs += RESTORABLE_MS
  engine.eraseDue()
  assert.deepEqual(engine.owners, [owner])
  engine.check()
  // Dropped permanently, while her predecessor is not yet due.
  engine.drop('ann')
  engine.add('ann')
  engine.fill(engine.owner)
  engine.drop('ann', true)
  assert.ok(engine.eraseDue() > 0)
  assert.deepEqual([engine.owners, engine.account('ann')], [[], null])
  engine.add('ann')
  assert.equal(engine.owner, 'ann')
  engine.fill('ann')
  engine.nowMs += RESTORABLE_MS
  engine.eraseDue()
  assert.deepEqual(engine.owners, ['ann'])
  engine.check()
})

test('much goes some at a time, and a name that is given again meanwhile begins with nothing', () => {
  const engine = new Users()
  engine.add('ann')
  engine.fill('ann', 4_000)
  engine.drop('ann', true)
  const { from, to } = duePurgesRange(engine.nowMs)
  const [entry] = engine.store.range(from, to, 1)
  const args = [Buffer.from(must(entry, 'entry').key, 'latin1')]
  for (let i = 0; i < 24; i++) assert.equal(engine.write(purgeUser.code, args), ':250\r\n')
  engine.add('ann')
  const { owner } = engine
  assert.deepEqual(engine.rows(must(engine.tables[0], 'table')), [])
  engine.fill(owner)
  const commands = engine.eraseDue()
  assert.ok(commands > 20 && commands < 120, `${commands} commands`)
  assert.deepEqual(engine.owners, [owner])
  engine.check()
  assert.ok(engine.account('ann'))
})

test('nothing is written any more for who was dropped', () => {
  const engine = new Users()
  engine.add('ann')
  const late = engine.prepare("INSERT INTO a VALUES (7, 7, 'x')")
  const shared = engine.prepare("INSERT INTO shared VALUES (7, 7, 'x')")
  engine.drop('ann')
  const outcome = late()
  assert.equal(outcome.kind === 'failed' && outcome.failure.message, "User 'ann': was dropped")
  // R2: her account is prefetched with the other keys of the entry.
  const { code, args } = must(engine.log.at(-1), 'command')
  assert.ok(engine.engine.declaredKeys({ code, database: 0, args }).includes(accountKey('ann')))
  assert.equal(shared().kind, 'done')
  engine.add('ann')
  assert.equal(late().kind, 'failed')
  assert.deepEqual(engine.owners, [])
})

test('files of all who had a name go with their rows, wherever a command ends', () => {
  // The rows of the first incarnation come last. A command may reach its limit exactly at the last one.
  for (let rows = 55; rows < 70; rows++) {
    const engine = new Users()
    engine.add('ann')
    engine.fill('ann', 62)
    engine.flush('ann')()
    assert.equal(engine.files, 1)
    engine.drop('ann')
    engine.add('ann')
    engine.fill(engine.owner, rows)
    engine.drop('ann', true)
    engine.eraseDue()
    assert.deepEqual([engine.owners, engine.files], [[], 0], `${rows} rows`)
  }
})

test('files go, too, of who had deleted all before somebody else got the name', () => {
  const engine = new Users()
  engine.add('ann')
  engine.fill('ann')
  engine.flush('ann')()
  for (const table of ['a', 'b']) engine.run(`DELETE FROM ${table}`)
  engine.drop('ann')
  engine.add('ann')
  engine.drop('ann', true)
  engine.eraseDue()
  assert.deepEqual([engine.owners, engine.files, engine.account('ann')], [[], 0, null])
})

test('what a flush has read of an erased user comes to nobody who has his name next', () => {
  const engine = new Users()
  engine.add('ann')
  engine.fill('ann')
  const enter = engine.flush('ann')
  engine.drop('ann', true)
  engine.eraseDue()
  assert.deepEqual(engine.owners, [])
  engine.add('ann')
  engine.fill(engine.owner)
  enter()
  assert.equal(engine.files, 0)
  assert.notEqual(engine.owner, 'ann')
  // Without a flush there is no wait. Otherwise the account is removed soon after the flush ends.
  const end = engine.flush(engine.owner)
  engine.drop('ann', true)
  engine.eraseDue()
  assert.ok(engine.account('ann')?.isErased)
  end()
  engine.nowMs += 60_000
  engine.eraseDue()
  assert.deepEqual([engine.owners, engine.files, engine.account('ann')], [[], 0, null])
})

test('a name that hundreds have had goes as well', () => {
  const engine = new Users()
  const table = engine.create('CREATE USER TABLE c (id INT PRIMARY KEY) WITH (DELETED_RETENTION_HOURS = 0)')
  for (let i = 0; i < 250; i++) {
    engine.add('ann')
    assert.equal(engine.run('INSERT INTO c VALUES (1); DELETE FROM c').kind, 'done')
    engine.drop('ann')
  }
  engine.write(sweep.code, engine.due)
  engine.drop('ann', true)
  engine.eraseDue()
  assert.equal(engine.account('ann'), null)
  const { from: first, to: end } = tableRange(table.id)
  assert.equal(engine.store.range(first, end, 1_000).length, 0)
})
