/** Tests of the reasons that are logged for elections. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '../lib/logger.ts'
import { ElectionLog } from './election-log.ts'

test('a leader that has stepped down does not report lost contact with itself', () => {
  const reasons: unknown[] = []
  const log = new ElectionLog(
    { ...silentLogger, info: (_message, fields) => fields?.reason && reasons.push(fields.reason) },
    (peer) => `n${peer}`,
    () => 0,
  )
  log.note({ role: 'leader', term: 1, leader: 1 })
  log.note({ role: 'follower', term: 1, leader: 0 })
  log.note({ role: 'preCandidate', term: 1, leader: 0 })
  log.note({ role: 'follower', term: 2, leader: 2 })
  log.note({ role: 'preCandidate', term: 2, leader: 0 })
  assert.deepEqual(reasons, [
    'this node stepped down, and has not heard of a new leader',
    'lost contact with the leader n2: no message within the election timeout',
  ])
})
