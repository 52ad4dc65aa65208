/** Tests of the conversion between log time and wall time, for past and future times (R12). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { WallTime } from './wall-time.ts'

const DAY = 86_400_000

function saved(wallTime: WallTime, stampMs: number): WallTime {
  const writer = new ByteWriter()
  wallTime.save(writer, stampMs)
  const loaded = new WallTime()
  const reader = new ByteReader(Buffer.from(writer.finish()))
  loaded.load(reader, stampMs)
  reader.end()
  return loaded
}

test('R12: a time that has passed stays what clocks showed then, one to come goes by what they show now', () => {
  const wallTime = new WallTime()
  wallTime.set(-5 * DAY, 10 * DAY)
  wallTime.set(DAY, 20 * DAY)
  for (const known of [wallTime, wallTime.copy(), saved(wallTime, 21 * DAY)]) {
    assert.equal(known.pastToWall(10 * DAY - 1), 10 * DAY - 1)
    assert.equal(known.pastToWall(10 * DAY), 15 * DAY)
    assert.equal(known.pastToWall(20 * DAY - 1), 25 * DAY - 1)
    assert.equal(known.pastToWall(20 * DAY), 19 * DAY)
    assert.equal(known.toWall(30 * DAY), 29 * DAY)
    assert.equal(known.toLog(29 * DAY), 30 * DAY)
  }
})

test('R12: when clocks showed a time is known, the last time they did', () => {
  const wallTime = new WallTime()
  assert.equal(wallTime.whenShown(5 * DAY, 6 * DAY), 5 * DAY)
  assert.equal(wallTime.whenShown(7 * DAY, 6 * DAY), null, 'not yet')
  // On day 10 clocks are put forward by 5 days, on day 20 they are set back by 6.
  wallTime.set(-5 * DAY, 10 * DAY)
  wallTime.set(DAY, 20 * DAY)
  const nowMs = 30 * DAY
  for (const [shown, at] of [
    [9, 9],
    [12, 10],
    [16, 11],
    [18.5, 13.5],
    [19, 20],
    [24, 25],
    [29, 30],
  ] as const) {
    assert.equal(wallTime.whenShown(shown * DAY, nowMs), at * DAY, `day ${shown}`)
  }
  assert.equal(wallTime.whenShown(24.5 * DAY, 21 * DAY), 19.5 * DAY, 'before they were set back')
  assert.equal(wallTime.whenShown(26 * DAY, 21 * DAY), null)
})

test('R12: a copy stays as it was', () => {
  const wallTime = new WallTime()
  const copy = wallTime.copy()
  wallTime.set(DAY, 2 * DAY)
  assert.deepEqual([copy.offsetMs, copy.pastToWall(3 * DAY)], [0, 3 * DAY])
})

test('R12: of clocks that are set for ever only the last offsets are remembered', () => {
  const wallTime = new WallTime()
  for (let i = 1; i <= 1_000; i++) wallTime.set(i * 1_000, i * DAY)
  const known = saved(wallTime, 1_000 * DAY)
  assert.equal(known.pastToWall(999.5 * DAY), 999.5 * DAY - 999_000)
  assert.equal(known.pastToWall(968.5 * DAY), 968.5 * DAY - 968_000)
  assert.equal(known.pastToWall(5 * DAY), 5 * DAY - 968_000)
})
