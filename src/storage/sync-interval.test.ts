/** Tests of how much a job writes between two syncs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { SimDisk } from '../testing/sim/disk.ts'
import { SimWorld } from '../testing/sim/world.ts'
import { recordOf } from '../testing/storage/record-of.ts'
import type { JobDisk } from './disk.ts'
import { SSTableOutputs } from './lsm/sstable-writer.ts'
import { logJobs, ZERO_FILL, type ZeroFillSpec } from './wal/preallocate.ts'

const KIB = 1024
const BYTES = 8 * 1024 * KIB

function fillSegment(disk: JobDisk): void {
  const spec: ZeroFillSpec = { kind: ZERO_FILL, path: '/data/segment', bytes: BYTES }
  const job = must(logJobs[ZERO_FILL], 'job')(spec as never, disk)
  while (job.next().done !== true);
}

function writeTable(disk: JobDisk): void {
  const plan = {
    folder: '/data',
    prefix: 'a1',
    firstNumber: 1,
    numbers: 1,
    tableBytes: 2 * BYTES,
    cleanVersion: 0,
  }
  const outputs = new SSTableOutputs(disk, plan)
  const value = Buffer.alloc(KIB)
  for (let i = 0; i < BYTES / KIB; i++) outputs.add(recordOf(String(i).padStart(8, '0'), 1, value))
  outputs.finish()
}

for (const [what, write] of Object.entries({ 'a segment': fillSegment, 'a table': writeTable })) {
  test(`${what} is synced in small parts, because syncs of the log wait behind each`, () => {
    assert.ok(partKib(write, 0) > 200 && partKib(write, 0) < 300)
  })

  test(`${what} is synced in larger parts while syncs are slow`, () => {
    assert.ok(partKib(write, 10) > 800 && partKib(write, 10) < 1_200)
  })
}

/** KiB between two syncs, on average. */
function partKib(write: (disk: JobDisk) => void, syncMs: number): number {
  const disk = new SimDisk(new SimWorld(1), 'disk')
  disk.folders.makeFolder('/data')
  disk.jobSyncMs = syncMs
  write(disk.jobDisk())
  return disk.counts.bytesWritten / disk.counts.syncs / KIB
}
