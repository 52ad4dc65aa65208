/** Tests of which log entries count as old. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Backlog } from './backlog.ts'

test('an entry counts as old after the time, and not before', () => {
  const backlog = new Backlog(5_000)
  let lastIndex = 10
  const firstOld = new Map<number, number>()
  const addedMs = new Map<number, number>([[10, 0]])
  for (let nowMs = 0; nowMs < 20_000; nowMs += 50) {
    if (nowMs % 700 === 0 && nowMs > 0) addedMs.set(++lastIndex, nowMs)
    backlog.note(lastIndex, nowMs)
    if (!firstOld.has(backlog.oldIndex)) firstOld.set(backlog.oldIndex, nowMs)
  }
  for (const [index, oldMs] of firstOld) {
    if (index === 0) continue
    const ageMs = oldMs - (addedMs.get(index) ?? 0)
    assert.ok(ageMs >= 5_000 && ageMs <= 6_100, `${index} is old after ${ageMs} ms`)
  }
  assert.ok(firstOld.size > 10)
})

test('after a standstill everything is old, in another reign nothing', () => {
  const backlog = new Backlog(5_000)
  backlog.note(7, 0)
  backlog.note(8, 60_000)
  assert.equal(backlog.oldIndex, 8)
  backlog.clear()
  assert.equal(backlog.oldIndex, 0)
  backlog.note(9, 60_010)
  assert.equal(backlog.oldIndex, 0)
})
