/** Tests of when the leader announces its own sync. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SyncAnnouncer } from './sync-announcer.ts'

/** Returns a function that syncs an entry, commits it `lagMs` later, and tells whether it was announced. */
function fixture(rttMs: number, hasRemote = true): (lagMs: number) => boolean {
  const core = {
    stableIndex: 0,
    commitIndex: 0,
    announcedIndex: 0,
    announceSync() {
      core.announcedIndex = core.stableIndex
    },
  }
  const proposer = { lastRemote: (index: number) => (hasRemote ? { index, gateway: 2 } : undefined) }
  const announcer = new SyncAnnouncer({
    core,
    proposer,
    transport: { rttMs: () => rttMs },
  })
  let nowMs = 0
  return (lagMs) => {
    core.stableIndex++
    announcer.synced(nowMs)
    announcer.committed(nowMs)
    nowMs += lagMs
    core.commitIndex = core.stableIndex
    announcer.committed(nowMs)
    return core.announcedIndex === core.stableIndex
  }
}

test("R22: entries with only the leader's own commands are not announced", () => {
  assert.equal(fixture(10, false)(10), false)
})

test('R22: announcements stop while the followers are slower than the link, and resume afterward', () => {
  const write = fixture(1)
  const run = (lagMs: number): string => Array.from({ length: 10 }, () => Number(write(lagMs))).join('')
  assert.equal(run(1.5), '1111111111')
  assert.equal(run(5), '1111000000')
  assert.equal(run(1.5), '0000011111')
})

test('R22: a single late commit stops nothing', () => {
  const write = fixture(1)
  assert.deepEqual([write(500), write(1), write(1)], [true, true, true])
})
