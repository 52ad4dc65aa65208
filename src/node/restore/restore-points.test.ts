/** Tests of the restore points that several shards have in common. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ArchivedPoint, commonPoints, pointsUntil } from './restore-points.ts'

function points(digests: string, ...times: number[]): ArchivedPoint[] {
  return times.map((timeMs, at) => ({ number: at + 5, markedMs: at, timeMs, digest: digests.charAt(at) }))
}

test('M21: common restore points end before the first different digest, and have the later time', () => {
  assert.deepEqual(commonPoints(points('abcd', 1, 4, 5, 7), points('abxd', 2, 3, 5, 7)), points('ab', 2, 4))
  assert.deepEqual(commonPoints(points('abc', 1, 2, 3), points('a', 1)), points('a', 1))
})

test('M21: a time selects the restore points that are complete by then, or the one marked exactly then', () => {
  assert.deepEqual(pointsUntil(points('abc', 1, 4, 5), 3), points('a', 1))
  assert.deepEqual(pointsUntil(points('abc', 1, 4, 5), 2), points('abc', 1, 4, 5))
})
