/**
 * Tests that SQL write plans from released versions still have the same effects, because nodes of two versions execute
 * the same log.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SQL_LEVEL } from '../../engine/level.ts'
import { SqlEngine } from '../engine/sql-engine.ts'
import { LAST_STORED_LEVEL, readFixture } from './fixtures.ts'
import { runWritePlans } from './write-plans.ts'

for (let level = SQL_LEVEL; level <= LAST_STORED_LEVEL; level++) {
  test(`R7: programs of SQL do at engine level ${level} what they did when it was released`, async () => {
    const { commands, replies, digests } = await readFixture('programs', level)
    const now = runWritePlans(new SqlEngine(undefined, level), commands)
    for (const [i, reply] of replies.entries()) assert.equal(now.replies[i], reply, `command ${i}`)
    assert.deepEqual(now.digests, digests, 'the state differs')
  })
}
