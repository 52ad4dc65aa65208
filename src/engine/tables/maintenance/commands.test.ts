/** Tests of flush jobs at apply time: which node writes which file, and which files are committed. */

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { readU64 } from '../../../lib/bytes.ts'
import { TableKeyspace } from '../../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../../sql/schema/definition.ts'
import { encodeSchemaChange, type SchemaChange } from '../../../sql/schema/schema-change.ts'
import { EngineClient } from '../../../testing/engine/engine-client.ts'
import { tableOf } from '../../../testing/sql/tables.ts'
import { internalCommands } from '../../commands/command-table.ts'
import { encodeStorageChange, type StorageChange } from './commands.ts'
import { type ExportDirectory, OUTDATED, type TableJob } from './definitions.ts'
import { ALL_REMAIN, decodeFile, type ExportFileInfo, encodeStep, type JobStep } from './job-steps.ts'

const STATS = {
  bytes: 9,
  checksum: 8,
  rows: 7,
  lowestSeq: 1,
  highestSeq: 6,
  schemaVersion: 1,
  createdMs: 5,
  stats: '{}',
}
const APP = { name: 'app', revision: 1, createdMs: 0, options: {}, isPlain: false }

class Flushes {
  readonly client = new EngineClient()
  readonly id: number

  constructor() {
    this.change({ namespaces: [{ name: 'app', before: 0, after: APP }] })
    const after = tableOf([{}], { id: 0 })
    this.change({ tables: [{ id: 0, before: 0, after, isEmptied: false, isEmpty: false }] })
    this.id = this.tables.definitions.table('app', 't')?.id ?? 0
    this.writeRows()
  }

  get tables() {
    return this.client.engine.tables
  }

  get job(): TableJob {
    return this.tables.maintenance.jobs.at(-1) as TableJob
  }

  get archive(): ExportDirectory {
    return this.tables.maintenance.directoryOf(this.id) as ExportDirectory
  }

  writeRows(): void {
    this.tables.count(this.id, 1)
    this.tables.commit()
  }

  change(change: Partial<SchemaChange>): void {
    const bytes = encodeSchemaChange({ namespaces: [], tables: [], ...change })
    assert.equal(this.write('changeSchema', bytes), 1)
  }

  step(step: JobStep): number {
    return this.write('stepJob', encodeStep(step))
  }

  /** Starts a flush and returns the job's number. */
  begin(): number {
    const ids = Buffer.alloc(4)
    ids.writeUInt32LE(this.id)
    const reply = this.client.write({ code: internalCommands.beginFlushes.code, database: 0, args: [ids] })
    return readU64(reply, reply.indexOf('\n') + 1)
  }

  /** The last step, once everything is written. */
  end(): number {
    return this.step({ kind: 'end', job: this.job.number, file: -1, state: 'completed', message: '' })
  }

  take(node: string): number {
    return this.step({ kind: 'take', job: this.job.number, node, folder: 'app/t' })
  }

  enter(number: number, changes = -1): number {
    const file: ExportFileInfo = { ...STATS, number }
    return this.step({
      kind: 'enter',
      job: this.job.number,
      file,
      seq: 6,
      changes,
      holders: ['a', 'b'],
      left: ALL_REMAIN,
    })
  }

  write(name: 'changeSchema' | 'stepJob' | 'changeStorage', bytes: Buffer): number {
    return Number(this.client.internal(name, bytes).slice(1, 2))
  }
}

describe('flushes in the log', () => {
  test('are begun once for a table, and not when nothing has changed', () => {
    const flushes = new Flushes()
    const job = flushes.begin()
    assert.ok(job > 0)
    assert.equal(flushes.begin(), job)
    flushes.take('a')
    assert.equal(flushes.begin(), job)
    assert.equal(flushes.enter(0, 1), 1)
    assert.equal(flushes.begin(), job)
    assert.equal(flushes.end(), 1)
    const { state, rows, holders, message } = flushes.job
    assert.deepEqual([state, rows, holders], ['completed', 7, ['a', 'b']])
    assert.equal(message, 'Wrote 7 row(s) to 1 file(s)')
    assert.equal(flushes.begin(), 0)
    flushes.writeRows()
    assert.ok(flushes.begin() > job)
  })

  test('wait for the one under way when it does not write all that is there, one of them for each table', () => {
    const flushes = new Flushes()
    const first = flushes.begin()
    flushes.writeRows()
    assert.equal(flushes.begin(), first)
    flushes.take('a')
    flushes.writeRows()
    const second = flushes.begin()
    assert.ok(second > first)
    flushes.writeRows()
    assert.equal(flushes.begin(), second)
    const { maintenance } = flushes.tables
    assert.deepEqual([maintenance.flushOf(flushes.id)?.number, maintenance.nextFlush?.number], [first, first])
    const end = { kind: 'end', job: first, file: -1, state: 'cancelled', message: '' } as const
    assert.equal(flushes.step(end), 1)
    assert.deepEqual(
      [maintenance.flushOf(flushes.id)?.number, maintenance.lastFlushOf(flushes.id)?.number],
      [second, second],
    )
    flushes.take('a')
    assert.equal(flushes.enter(1, 4), 1)
    assert.equal(flushes.end(), 1)
    assert.deepEqual([maintenance.nextFlush, flushes.begin()], [null, 0])
  })

  test('are wanted again when the columns of the table change, also under a flush', () => {
    const flushes = new Flushes()
    const rename = (name: string): void => {
      const table = flushes.tables.definitions.tableById(flushes.id) as TableDefinition
      const columns = table.columns.map((column) => ({ ...column, name }))
      const after = { ...table, columns }
      flushes.change({
        tables: [{ id: table.id, before: table.version, after, isEmptied: false, isEmpty: false }],
      })
    }
    const flush = (number: number): void => {
      flushes.take('a')
      flushes.enter(number, 1)
      flushes.end()
    }
    flushes.begin()
    flush(0)
    assert.equal(flushes.begin(), 0)
    rename('c1')
    assert.equal(flushes.begin(), 0)
    rename('title')
    assert.equal(flushes.archive.changes, OUTDATED)
    const second = flushes.begin()
    flushes.take('a')
    rename('name')
    const third = flushes.begin()
    assert.ok(second > 0 && third > second)
    const file = { ...STATS, number: 1 }
    const entry = {
      kind: 'enter',
      job: second,
      file,
      seq: 6,
      changes: 1,
      holders: [],
      left: ALL_REMAIN,
    } as const
    assert.equal(flushes.step(entry), 1)
    assert.equal(flushes.step({ kind: 'end', job: second, file: -1, state: 'completed', message: '' }), 1)
    assert.equal(flushes.archive.changes, OUTDATED)
    flush(2)
    assert.deepEqual([flushes.archive.changes, flushes.begin()], [1, 0])
  })

  test('Q17: whoever was replaced enters nothing, and no number is given twice', () => {
    const flushes = new Flushes()
    flushes.begin()
    assert.equal(flushes.take('a'), 1)
    assert.equal(flushes.take('b'), 1)
    assert.equal(flushes.enter(0, 1), 0)
    assert.equal(
      flushes.step({ kind: 'end', job: flushes.job.number, file: 0, state: 'failed', message: '' }),
      0,
    )
    assert.equal(flushes.enter(1), 1)
    assert.deepEqual([flushes.job.node, flushes.job.file, flushes.archive.seq], ['b', 2, 6])
    assert.equal(flushes.enter(2, 1), 1)
    assert.equal(flushes.enter(2, 1), 0)
    const { store } = flushes.client
    const rows = [0, 1, 2].map((number) => store.get(TableKeyspace.ofRecord(flushes.id, '').file(number)))
    assert.deepEqual(
      rows.map((row) => (row === null ? -1 : decodeFile(row).number)),
      [-1, 1, 2],
    )
  })

  test('end with their table, whose numbers go on in the next one of its name', () => {
    const flushes = new Flushes()
    flushes.begin()
    flushes.take('a')
    const before = flushes.tables.definitions.tableById(flushes.id)
    flushes.change({
      tables: [{ id: flushes.id, before: 1, after: before, isEmptied: true, isEmpty: false }],
    })
    assert.deepEqual([flushes.job.kind, flushes.job.state], ['cleanup', 'running'])
    const [flush] = flushes.tables.maintenance.jobs
    assert.equal(flush?.state, 'cancelled')
    const { id } = flushes.tables.definitions.table('app', 't') ?? { id: 0 }
    Object.assign(flushes, { id })
    flushes.writeRows()
    flushes.begin()
    flushes.take('a')
    assert.deepEqual([flushes.archive.folder, flushes.archive.first, flushes.job.file], ['app/t', 1, 1])
  })

  test('go to a folder of their own when another table has the wanted one', () => {
    const flushes = new Flushes()
    const archive = {
      folder: 'app/t',
      storage: 'local',
      tableId: 99,
      version: 1,
      first: 0,
      next: 1,
      seq: 0,
      files: 1,
      rows: 1,
    }
    flushes.tables.maintenance.putDirectory({ ...archive, changes: 0, createdMs: 0, updatedMs: 0 })
    flushes.begin()
    flushes.take('a')
    assert.equal(flushes.archive.folder, 'app/t-2')
  })
})

test('a storage changes when it is what the change was made from, and stays while a table names it', () => {
  const flushes = new Flushes()
  const { maintenance } = flushes.tables
  const apply = (change: StorageChange): number => flushes.write('changeStorage', encodeStorageChange(change))
  const local = maintenance.storage('local')
  assert.ok(local !== null)
  const storage = { ...local, name: 'cold' }
  assert.equal(apply({ storage, isRemoved: false, replacedMs: 0 }), 1)
  assert.equal(apply({ storage, isRemoved: false, replacedMs: 0 }), 0)
  const { updatedMs } = maintenance.storage('COLD') ?? { updatedMs: 0 }
  assert.equal(apply({ storage, isRemoved: true, replacedMs: updatedMs }), 1)
  assert.equal(maintenance.storage('cold'), null)
  assert.equal(apply({ storage: local, isRemoved: true, replacedMs: local.updatedMs }), 0)
})
