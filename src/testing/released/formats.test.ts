/**
 * Tests of the frame types and log entry kinds of released versions. An older node treats an unknown entry kind as
 * corruption and exits, but skips an unknown frame type.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EntryKind } from '../../protocol/entry.ts'
import { VERSION_MAX, VERSION_MIN } from '../../transport/hello.ts'
import { FrameType } from '../../transport/types.ts'

/** Each with the cluster version from which it may be proposed. */
const ENTRY_KINDS = {
  commands: { number: 1, level: 1 },
  session: { number: 2, level: 1 },
  config: { number: 3, level: 1 },
  tick: { number: 4, level: 1 },
  empty: { number: 5, level: 1 },
  // Proposed only when every member supports a cluster version above the first.
  level: { number: 7, level: 2 },
}

/** As of commit bbcc6d8, which speaks protocol version 2. */
const FRAME_TYPES = {
  ping: 1,
  pong: 2,
  raft: 16,
  forward: 32,
  refuse: 33,
  readRequest: 34,
  readResponse: 35,
  openSession: 36,
  clock: 37,
  snapshot: 48,
  snapshotReply: 49,
  formation: 64,
  admin: 65,
  adminReply: 66,
  invite: 67,
}

test('R7: a new kind of entry needs an engine level of its own, and is listed here with it', () => {
  const known = Object.entries(ENTRY_KINDS).map(([kind, { number }]) => [kind, number])
  assert.deepEqual({ ...EntryKind }, Object.fromEntries(known))
})

test('R7: frames of released programs keep their numbers; new ones are sent to nodes that skip them', () => {
  for (const [type, number] of Object.entries(FRAME_TYPES)) {
    assert.equal(FrameType[type as keyof typeof FrameType], number, type)
  }
  const numbers = Object.values(FrameType)
  assert.equal(new Set(numbers).size, numbers.length, 'no number is given twice')
})

test('R7: this program speaks with the released one', () => {
  assert.ok(VERSION_MIN <= 2 && VERSION_MAX >= 2, `protocol versions ${VERSION_MIN} to ${VERSION_MAX}`)
})
