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

function saved(exportState: ExportState): Buffer {
  const writer = new ByteWriter()
  exportState.save(writer)
  return Buffer.from(writer.finish())
}

function loaded(bytes: Buffer): ExportState {
  const exportState = new ExportState()
  const reader = new ByteReader(bytes)
  exportState.load(reader)
  reader.end()
  return exportState
}

function flushOf(exportState: ExportState, tableId: number): TableJob {
  const job = {
    kind: 'flush',
    state: 'queued',
    tableId,
    namespace: 'app',
    table: `t${tableId}`,
    folder: '',
  } as const
  return exportState.addJob(job, NOW_MS)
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
function change(exportState: ExportState, random: SeededRandom, nowMs: number): void {
  const tableId = 1 + random.below(8)
  const flush = exportState.flushOf(tableId)
  const hasNext = exportState.lastFlushOf(tableId)?.number !== flush?.number
  const step = random.below(6)
  if (step === 0) exportState.putDirectory(archiveOf(tableId))
  else if (step === 1 && !hasNext) flushOf(exportState, tableId)
  else if (step === 2 && flush !== null) exportState.putJob({ ...flush, state: 'completed' }, nowMs)
  else if (step === 5 && flush !== null) exportState.putJob({ ...flush, state: 'running', changes: 7 }, nowMs)
  else if (step === 3) exportState.release(tableOf([{}], { id: tableId, name: `t${tableId}` }), nowMs)
  else {
    const [local] = exportState.storages
    if (local !== undefined) exportState.putStorage({ ...local, name: `s${tableId}` })
  }
}

describe('storages, jobs and folders', () => {
  test('are as before when a command is taken back, and after they were saved', () => {
    const random = new SeededRandom(5)
    const exportState = new ExportState()
    exportState.begin(NOW_MS)
    for (let i = 0; i < 400; i++) {
      const before = saved(exportState)
      for (let left = random.below(4); left >= 0; left--) change(exportState, random, NOW_MS + i)
      if (random.below(2) === 0) {
        exportState.rollBack()
        assert.deepEqual(saved(exportState), before)
      } else exportState.commit()
      const copy = loaded(saved(exportState))
      assert.deepEqual(saved(copy), saved(exportState))
      for (let id = 1; id <= 8; id++) {
        assert.deepEqual(copy.flushOf(id), exportState.flushOf(id))
        assert.deepEqual(copy.lastFlushOf(id), exportState.lastFlushOf(id))
        assert.deepEqual(copy.directoryOf(id), exportState.directoryOf(id))
      }
    }
  })

  test('keep the newest jobs that are over, and every flush that is not', () => {
    const exportState = new ExportState()
    const waiting = flushOf(exportState, 1)
    for (let i = 0; i < limits.sqlJobs + 500; i++) {
      exportState.putJob({ ...flushOf(exportState, 2), state: 'completed' }, NOW_MS)
      exportState.commit()
    }
    assert.ok(exportState.jobs.length <= limits.sqlJobs + 2)
    assert.equal(exportState.jobs[0]?.number, waiting.number)
    assert.equal(exportState.nextFlush?.number, waiting.number)
  })

  test('give jobs ids of twelve digits that grow, also within a millisecond', () => {
    const exportState = new ExportState()
    const ids = Array.from({ length: 40 }, (_, i) => jobId(flushOf(exportState, i + 1)))
    assert.deepEqual([...ids].sort(), ids)
    assert.ok(ids.every((id) => /^FL-[0-9a-f]{12}$/.test(id) && exportState.job(jobNumber(id)) !== null))
    assert.equal(jobNumber('FL-1'), -1)
  })

  test('let go of a dropped table, whose numbers of files go on', () => {
    const exportState = new ExportState()
    exportState.putDirectory(archiveOf(1))
    flushOf(exportState, 1)
    exportState.release(tableOf([{}], { id: 1 }), NOW_MS)
    assert.deepEqual([exportState.directoryOf(1), exportState.flushOf(1)], [null, null])
    const { tableId, first, next } = exportState.directory('app/t1') as ExportDirectory
    assert.deepEqual([tableId, first, next], [0, 3, 3])
    assert.match(exportState.cleanupOf(1), /^CL-/)
  })
})
