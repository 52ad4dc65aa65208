/** Tests of the replicated Parquet export state: rollback, save and load, and its limits. */

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { ByteReader } from '../../../lib/byte-reader.ts'
import { ByteWriter } from '../../../lib/byte-writer.ts'
import { SeededRandom } from '../../../lib/random.ts'
import { limits } from '../../../protocol/limits.ts'
import { tableOf } from '../../../testing/sql/tables.ts'
import { type ExportDirectory, jobId, jobNumber, type TableJob } from './definitions.ts'
import { ExportState } from './export-state.ts'

const NOW_MS = 1_790_000_000_000

function saved(cold: ExportState): Buffer {
  const writer = new ByteWriter()
  cold.save(writer)
  return Buffer.from(writer.finish())
}

function loaded(bytes: Buffer): ExportState {
  const cold = new ExportState()
  const reader = new ByteReader(bytes)
  cold.load(reader)
  reader.end()
  return cold
}

function flushOf(cold: ExportState, tableId: number): TableJob {
  const job = {
    kind: 'flush',
    state: 'queued',
    tableId,
    namespace: 'app',
    table: `t${tableId}`,
    folder: '',
  } as const
  return cold.addJob(job, NOW_MS)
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
function change(cold: ExportState, random: SeededRandom, nowMs: number): void {
  const tableId = 1 + random.below(8)
  const flush = cold.flushOf(tableId)
  const hasNext = cold.lastFlushOf(tableId)?.number !== flush?.number
  const step = random.below(6)
  if (step === 0) cold.putDirectory(archiveOf(tableId))
  else if (step === 1 && !hasNext) flushOf(cold, tableId)
  else if (step === 2 && flush !== null) cold.putJob({ ...flush, state: 'completed' }, nowMs)
  else if (step === 5 && flush !== null) cold.putJob({ ...flush, state: 'running', changes: 7 }, nowMs)
  else if (step === 3) cold.release(tableOf([{}], { id: tableId, name: `t${tableId}` }), nowMs)
  else {
    const [local] = cold.storages
    if (local !== undefined) cold.putStorage({ ...local, name: `s${tableId}` })
  }
}

describe('storages, jobs and folders', () => {
  test('are as before when a command is taken back, and after they were saved', () => {
    const random = new SeededRandom(5)
    const cold = new ExportState()
    cold.begin(NOW_MS)
    for (let i = 0; i < 400; i++) {
      const before = saved(cold)
      for (let left = random.below(4); left >= 0; left--) change(cold, random, NOW_MS + i)
      if (random.below(2) === 0) {
        cold.rollBack()
        assert.deepEqual(saved(cold), before)
      } else cold.commit()
      const copy = loaded(saved(cold))
      assert.deepEqual(saved(copy), saved(cold))
      for (let id = 1; id <= 8; id++) {
        assert.deepEqual(copy.flushOf(id), cold.flushOf(id))
        assert.deepEqual(copy.lastFlushOf(id), cold.lastFlushOf(id))
        assert.deepEqual(copy.directoryOf(id), cold.directoryOf(id))
      }
    }
  })

  test('keep the newest jobs that are over, and every flush that is not', () => {
    const cold = new ExportState()
    const waiting = flushOf(cold, 1)
    for (let i = 0; i < limits.sqlJobs + 500; i++) {
      cold.putJob({ ...flushOf(cold, 2), state: 'completed' }, NOW_MS)
      cold.commit()
    }
    assert.ok(cold.jobs.length <= limits.sqlJobs + 2)
    assert.equal(cold.jobs[0]?.number, waiting.number)
    assert.equal(cold.nextFlush?.number, waiting.number)
  })

  test('give jobs ids of twelve digits that grow, also within a millisecond', () => {
    const cold = new ExportState()
    const ids = Array.from({ length: 40 }, (_, i) => jobId(flushOf(cold, i + 1)))
    assert.deepEqual([...ids].sort(), ids)
    assert.ok(ids.every((id) => /^FL-[0-9a-f]{12}$/.test(id) && cold.job(jobNumber(id)) !== null))
    assert.equal(jobNumber('FL-1'), -1)
  })

  test('let go of a dropped table, whose numbers of files go on', () => {
    const cold = new ExportState()
    cold.putDirectory(archiveOf(1))
    flushOf(cold, 1)
    cold.release(tableOf([{}], { id: 1 }), NOW_MS)
    assert.deepEqual([cold.directoryOf(1), cold.flushOf(1)], [null, null])
    const { tableId, first, next } = cold.directory('app/t1') as ExportDirectory
    assert.deepEqual([tableId, first, next], [0, 3, 3])
    assert.match(cold.cleanupOf(1), /^CL-/)
  })
})
