/** Tests of how long requests to an unresponsive cluster are retried. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Persistence, Unanswered } from './persistence.ts'

const LONG_MS = 121_000

test('a cluster that nobody has asked for long has not been silent', async () => {
  let nowMs = 0
  const persistence = new Persistence(() => nowMs)
  await persistence.insist(async () => 'first')
  nowMs += LONG_MS
  let attempts = 0
  const { value, isRepeated } = await persistence.insist(async () => {
    if (attempts++ === 0) throw new Unanswered('an election', true)
    return 'second'
  })
  assert.deepEqual([value, isRepeated], ['second', true])
})

test('one that was asked all that time is given up, unless it has answered something else', async () => {
  let nowMs = 0
  const persistence = new Persistence(() => nowMs)
  let attempts = 0
  const asked = persistence.insist(async () => {
    nowMs += LONG_MS
    if (attempts++ === 0) await persistence.insist(async () => 'something else')
    throw new Unanswered('no leader', false)
  })
  await assert.rejects(asked, /^CliError: For 120 s the cluster has taken no request: no leader$/)
  assert.equal(attempts, 2)
})
