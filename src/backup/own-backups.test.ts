/** Tests of which backups at a destination belong to this cluster, and of their age. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WallTime } from '../engine/keyspace/wall-time.ts'
import { backupName, inProgressName } from '../storage/backup/names.ts'
import { type OwnBackup, ownBackups } from './own-backups.ts'

const NOON = Date.UTC(2026, 0, 1, 12)
const HOUR = 3_600_000

function found(
  names: readonly string[],
  known: readonly OwnBackup[] = [],
  wallTime = new WallTime(),
): OwnBackup[] {
  const objects = names.map((name) => ({ name, size: 1 }))
  return ownBackups(objects, { clusterId: 'c0ffee00aabb', appliedIndex: 50, nowMs: NOON, wallTime, known })
}

test('those of other clusters, of entries that never were, and of a time to come do not count', () => {
  const own = '20260101T110000Z-40-c0ffee00-00000000'
  const names = [
    backupName(own),
    backupName('20260101T113000Z-45-0badcafe-00000000'),
    backupName('20260101T114000Z-51-c0ffee00-00000000'),
    backupName('20260101T130000Z-45-c0ffee00-00000000'),
    inProgressName('20260101T115000Z-45-c0ffee00-00000000'),
    'tables/x',
    'note.txt',
  ]
  const wallMs = NOON - HOUR
  assert.deepEqual(found(names), [{ id: own, index: 40, logMs: wallMs + 1_000, wallMs }])
})

test('the newest is the last in log time, whatever clocks showed', () => {
  const wallTime = new WallTime()
  // At 10 clocks were put forward by a day, at 11 they were set back.
  wallTime.set(-24 * HOUR, NOON - 2 * HOUR)
  wallTime.set(0, NOON - HOUR)
  const names = [
    '20260102T103000Z-20-c0ffee00-00000000',
    '20260101T113000Z-30-c0ffee00-00000000',
    '20260101T093000Z-10-c0ffee00-00000000',
  ]
  const backups = found(names.map(backupName), [], wallTime)
  assert.deepEqual(
    backups.map(({ index }) => index),
    [10, 20, 30],
  )
})

test('what is known of one exactly is not taken from its id again', () => {
  const known = {
    id: '20260101T110000Z-40-c0ffee00-00000000',
    index: 40,
    logMs: NOON - HOUR + 250,
    wallMs: NOON - HOUR + 250,
  }
  assert.deepEqual(found([backupName(known.id)], [known]), [known])
})
