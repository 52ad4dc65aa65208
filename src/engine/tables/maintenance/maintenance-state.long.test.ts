/** Tests of the replicated maintenance state: rollback, save and load, and its limits. */

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { ByteReader } from '../../../lib/byte-reader.ts'
import { ByteWriter } from '../../../lib/byte-writer.ts'
import { SeededRandom } from '../../../lib/random.ts'
import { limits } from '../../../protocol/limits.ts'
import { tableOf } from '../../../testing/sql/tables.ts'
import { type ExportDirectory, jobId, jobNumber, type TableJob } from './definitions.ts'
import { MaintenanceState } from './maintenance-state.ts'

const NOW_MS = 1_790_000_000_000

function saved(maintenance: MaintenanceState): Buffer {
  const writer = new ByteWriter()
  maintenance.save(writer)
  return Buffer.from(writer.finish())
}

function loaded(bytes: Buffer): MaintenanceState {
  const maintenance = new MaintenanceState()
  const reader = new ByteReader(bytes)
  maintenance.load(reader)
  reader.end()
  return maintenance
}

function flushOf(maintenance: MaintenanceState, tableId: number): TableJob {
  const job = {
    kind: 'flush',
    state: 'queued',
    tableId,
    namespace: 'app',
    table: `t${tableId}`,
    folder: '',
  } as const
  return maintenance.addJob(job, NOW_MS)
}

function archiveOf(tableId: number): ExportDirectory {
  const numbers = {
    version: 1,
    first: 0,
    next: 3,
    files: 2,
    rows: 5,
    seq: 9,
    changes: 4,
    createdMs: NOW_MS,
    updatedMs: NOW_MS,
  }
  return { ...numbers, folder: `app/t${tableId}`, storage: 'local', tableId }
}

/** Makes one of the changes that commands can make. */
function change(maintenance: MaintenanceState, random: SeededRandom, nowMs: number): void {
  const tableId = 1 + random.below(8)
  const flush = maintenance.flushOf(tableId)
  const hasNext = maintenance.lastFlushOf(tableId)?.number !== flush?.number
  const step = random.below(6)
  if (step === 0) maintenance.putDirectory(archiveOf(tableId))
  else if (step === 1 && !hasNext) flushOf(maintenance, tableId)
  else if (step === 2 && flush !== null) maintenance.putJob({ ...flush, state: 'completed' }, nowMs)
  else if (step === 5 && flush !== null) maintenance.putJob({ ...flush, state: 'running', changes: 7 }, nowMs)
  else if (step === 3) maintenance.release(tableOf([{}], { id: tableId, name: `t${tableId}` }), nowMs)
  else {
    const [local] = maintenance.storages
    if (local !== undefined) maintenance.putStorage({ ...local, name: `s${tableId}` })
  }
}

describe('storages, jobs and folders', () => {
  test('are as before when a command is taken back, and after they were saved', () => {
    const random = new SeededRandom(5)
    const maintenance = new MaintenanceState()
    maintenance.begin(NOW_MS)
    for (let i = 0; i < 400; i++) {
      const before = saved(maintenance)
      for (let left = random.below(4); left >= 0; left--) change(maintenance, random, NOW_MS + i)
      if (random.below(2) === 0) {
        maintenance.rollBack()
        assert.deepEqual(saved(maintenance), before)
      } else maintenance.commit()
      const copy = loaded(saved(maintenance))
      assert.deepEqual(saved(copy), saved(maintenance))
      for (let id = 1; id <= 8; id++) {
        assert.deepEqual(copy.flushOf(id), maintenance.flushOf(id))
        assert.deepEqual(copy.lastFlushOf(id), maintenance.lastFlushOf(id))
        assert.deepEqual(copy.directoryOf(id), maintenance.directoryOf(id))
      }
    }
  })

  test('keep the newest jobs that are over, and every flush that is not', () => {
    const maintenance = new MaintenanceState()
    const waiting = flushOf(maintenance, 1)
    for (let i = 0; i < limits.sqlJobs + 500; i++) {
      maintenance.putJob({ ...flushOf(maintenance, 2), state: 'completed' }, NOW_MS)
      maintenance.commit()
    }
    assert.ok(maintenance.jobs.length <= limits.sqlJobs + 2)
    assert.equal(maintenance.jobs[0]?.number, waiting.number)
    assert.equal(maintenance.nextFlush?.number, waiting.number)
  })

  test('give jobs ids of twelve digits that grow, also within a millisecond', () => {
    const maintenance = new MaintenanceState()
    const ids = Array.from({ length: 40 }, (_, i) => jobId(flushOf(maintenance, i + 1)))
    assert.deepEqual([...ids].sort(), ids)
    assert.ok(ids.every((id) => /^FL-[0-9a-f]{12}$/.test(id) && maintenance.job(jobNumber(id)) !== null))
    assert.equal(jobNumber('FL-1'), -1)
  })

  test('let go of a dropped table, whose numbers of files go on', () => {
    const maintenance = new MaintenanceState()
    maintenance.putDirectory(archiveOf(1))
    flushOf(maintenance, 1)
    maintenance.release(tableOf([{}], { id: 1 }), NOW_MS)
    assert.deepEqual([maintenance.directoryOf(1), maintenance.flushOf(1)], [null, null])
    const { tableId, first, next } = maintenance.directory('app/t1') as ExportDirectory
    assert.deepEqual([tableId, first, next], [0, 3, 3])
    assert.match(maintenance.cleanupOf(1), /^CL-/)
  })
})
