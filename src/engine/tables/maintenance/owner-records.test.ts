/** Tests that the per-owner export metadata of a USER table always agrees with the owners' rows. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../../lib/assert.ts'
import { SeededRandom } from '../../../lib/random.ts'
import { kinds, TableKeyspace } from '../../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../../sql/schema/definition.ts'
import { SqlEngine } from '../../../testing/engine/sql-engine.ts'
import { internalCommands } from '../../commands/command-table.ts'
import { ALL_REMAIN, type ExportFileInfo, encodeStep, type JobStep, type OwnerStep } from './job-steps.ts'
import { OwnerRecords, ownerOfRecord, ownerPart, readCounts, readOwnerDirectory } from './owner-records.ts'

const USERS = ['ann', 'bob', 'ann2', 'a\0b']
const FACTS = { bytes: 9, checksum: 8, lowestSeq: 1, schemaVersion: 1, createdMs: 5, stats: '{}' }

class Owners extends SqlEngine {
  readonly table: TableDefinition
  readonly records: OwnerRecords

  constructor() {
    super()
    this.store.missShare = 0.3
    this.table = this.create("CREATE USER TABLE t (id INT PRIMARY KEY, n INT) WITH (FLUSH_POLICY = 'rows:5')")
    this.records = new OwnerRecords(this.table.id)
  }

  get(storageKey: string): Buffer | null {
    return new Map(this.dump()).has(storageKey)
      ? Buffer.from(new Map(this.dump()).get(storageKey) ?? '', 'latin1')
      : null
  }

  /** The owners in one of the lists. */
  list(kind: 'unwritten' | 'due' | 'folder'): string[] {
    const { from, to } = this.records.range(kind)
    const keys = this.dump().map(([key]) => key)
    return keys.filter((key) => key >= from && key < to).map(ownerOfRecord)
  }

  countsOf(owner: string): { readonly rows: number; readonly unwritten: number } {
    return readCounts(this.get(this.records.counts(ownerPart(owner))))
  }

  step(step: JobStep): string {
    return this.write(internalCommands.stepJob.code, [encodeStep(step)])
  }

  /** A step with a file of all the owner's current rows. */
  stepOf(owner: string, number: number): OwnerStep {
    const { rows, unwritten } = this.countsOf(owner)
    const seq = this.engine.tables.lastSeq
    const file: ExportFileInfo = { ...FACTS, number, rows, highestSeq: seq }
    const before = readOwnerDirectory(this.get(this.records.folder(ownerPart(owner))))?.seq ?? 0
    return { owner, before, unwritten, file, seq, isAll: true, left: ALL_REMAIN }
  }
}

test('counts and lists follow the rows, also behind misses', () => {
  const owners = new Owners()
  const random = new SeededRandom(9)
  const changes = new Map(USERS.map((user) => [user, 0]))
  for (let i = 0; i < 120; i++) {
    const user = USERS[random.below(USERS.length)] as string
    const id = random.below(6)
    const before = owners.engine.tables.changesOf(owners.table.id)
    const texts = [
      `INSERT INTO t VALUES (${id}, 1), (${id + 10}, 1) ON CONFLICT DO NOTHING`,
      `DELETE FROM t WHERE id = ${id}`,
      `UPDATE t SET n = ${i} WHERE id < ${id}`,
    ]
    owners.as(user, texts[random.below(3)] as string)
    changes.set(user, (changes.get(user) ?? 0) + owners.engine.tables.changesOf(owners.table.id) - before)
    const { from, to } = TableKeyspace.of(owners.table, user).range(kinds.row)
    const rows = owners.dump().filter(([key]) => key >= from && key < to).length
    assert.deepEqual(owners.countsOf(user), { rows, unwritten: changes.get(user) })
  }
  const changed = [...changes].filter(([, count]) => count > 0).map(([user]) => user)
  assert.deepEqual(owners.list('unwritten').sort(), changed.sort())
  const due = [...changes].filter(([, count]) => count >= 5).map(([user]) => user)
  assert.deepEqual(owners.list('due').sort(), due.sort())
})

test('a file counts only for who still has what it was made of', () => {
  const owners = new Owners()
  for (const user of USERS) owners.as(user, 'INSERT INTO t VALUES (1, 1), (2, 2)')
  const job = owners.beginFlush(owners.table.id)
  owners.step({ kind: 'take', job, node: 'a', folder: 'default/t/{userId}' })
  const enter = (file: number, steps: readonly OwnerStep[], changes: number): string =>
    owners.step({ kind: 'owners', job, file, changes, holders: ['a'], owners: steps })
  const steps = USERS.map((user) => owners.stepOf(user, 0))
  owners.as('ann', 'INSERT INTO t VALUES (3, 3)')
  assert.equal(enter(1, steps, -1), ':0\r\n', 'of another number')
  const [first, ...others] = steps as [OwnerStep, ...OwnerStep[]]
  assert.equal(enter(0, [first], -1), ':1\r\n')
  assert.deepEqual(owners.countsOf('ann'), { rows: 3, unwritten: 1 })
  assert.deepEqual(owners.list('unwritten'), [...USERS].sort())
  // The owner's directory is ahead of the step, so nodes must delete the file.
  const { changedDirectories } = owners.engine.tables.maintenance
  changedDirectories.take()
  assert.equal(enter(1, [{ ...first, unwritten: 0 }], -1), ':1\r\n')
  assert.deepEqual(
    [...changedDirectories.take().values()].flatMap((names) => [...names]),
    ['ann'],
  )
  const later = others.map((step) => ({ ...step, file: { ...(step.file as ExportFileInfo), number: 2 } }))
  assert.equal(enter(2, later, owners.engine.tables.changesOf(owners.table.id)), ':1\r\n')
  assert.deepEqual(owners.list('unwritten'), ['ann'])
  const { files, rows } = owners.engine.tables.maintenance.directoryOf(owners.table.id) ?? {
    files: 0,
    rows: 0,
  }
  assert.deepEqual([files, rows], [USERS.length, 2 * USERS.length])
  const last = owners.engine.tables.maintenance.job(job)
  assert.deepEqual([last?.files, last?.rows, last?.file], [4, 8, -1])
})

test('who is due is judged by the policy as it is', () => {
  const owners = new Owners()
  const alter = (flushRows: number): void => {
    const table = must(owners.engine.tables.definitions.tableById(owners.table.id), 'table')
    const options = { ...table.options, flushRows }
    owners.replace(table.id, { ...table, version: table.version + 1, options })
  }
  owners.as('ann', 'INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)')
  assert.deepEqual(owners.list('due'), [])
  alter(2)
  owners.as('ann', 'INSERT INTO t VALUES (4, 4)')
  assert.deepEqual(owners.list('due'), ['ann'])
  alter(100)
  const job = owners.beginFlush(owners.table.id)
  owners.step({ kind: 'take', job, node: 'a', folder: 'default/t/{userId}' })
  const step = { kind: 'owners', job, file: 0, changes: -1, holders: ['a'] } as const
  assert.equal(owners.step({ ...step, owners: [owners.stepOf('ann', 0)] }), ':1\r\n')
  assert.deepEqual([owners.list('due'), owners.list('unwritten')], [[], []])
})
