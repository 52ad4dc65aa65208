/** Tests of R7: an open cluster version has a draft number, and data of any other draft is refused. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KvEngine } from '../../engine/engine.ts'
import { ENGINE_DRAFT, ENGINE_LEVEL } from '../../engine/level.ts'
import { decodeLevel, encodeLevel } from '../../replica/leader/cluster-version.ts'
import { MapStore } from '../storage/map-store.ts'
import { LAST_STORED_LEVEL } from './fixtures.ts'

const REFUSAL = {
  code: 'UNSUPPORTED',
  message: /written at draft 999 of cluster version \d+, but this build/,
}

function raisedBy(payload: Buffer) {
  const engine = new KvEngine(new MapStore())
  const { level, salt, draft } = decodeLevel(payload)
  engine.raiseLevel(level, salt, draft)
  return engine
}

test('R7: the newest cluster version has a draft number until its fixtures are stored', () => {
  assert.equal(ENGINE_DRAFT > 0, LAST_STORED_LEVEL < ENGINE_LEVEL)
})

test('R7: the log entry and the saved state of another draft are refused', () => {
  const payload = encodeLevel(ENGINE_LEVEL, Buffer.alloc(8))
  const state = raisedBy(payload).save()
  new KvEngine(new MapStore()).load(state)
  payload.writeUInt32LE(999, 12)
  assert.throws(() => raisedBy(payload), REFUSAL)
  state.writeUInt32LE(999, 8)
  assert.throws(() => new KvEngine(new MapStore()).load(state), REFUSAL)
})
