/** Tests that a store without compaction keeps its SSTables and still accepts a few writes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { storeJobs } from '../../storage/lsm/compaction.ts'
import { SimClock, SimTime } from '../../testing/sim/clock.ts'
import { SimJobs } from '../../testing/sim/jobs.ts'
import { StoreFixture } from '../../testing/storage/store-fixture.ts'
import { withoutCompaction } from './without-compaction.ts'

test('tables that a store would merge stay, and new ones come beside them', () => {
  const fixture = new StoreFixture()
  const { world, disk } = fixture
  const process = world.spawn('jobs')
  const clock = new SimClock(process, new SimTime(world))
  fixture.open({ jobs: withoutCompaction(new SimJobs(process, disk, storeJobs), clock) })
  const tables: string[] = []
  for (let index = 1; index <= 12; index++) {
    fixture.entry(index, { [`key ${index}`]: 'x'.repeat(2_000) })
    fixture.flush(index)
    tables.push(...fixture.files().filter((name) => name.endsWith('.tbl') && !tables.includes(name)))
  }
  fixture.settle()
  assert.equal(tables.length, 12)
  assert.deepEqual(
    fixture.files().filter((name) => name.endsWith('.tbl')),
    tables.toSorted(),
  )
  assert.equal(Object.keys(fixture.dump()).length, 12)
  fixture.close()
})
