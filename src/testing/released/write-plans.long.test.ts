/**
 * Tests that SQL write plans from released versions still have the same effects, because nodes of two versions execute
 * the same log.
 */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LAYERS_LEVEL, SHARDS_LEVEL, SQL_LEVEL, TRANSACTIONS_LEVEL } from '../../engine/history/versions.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { must } from '../../lib/assert.ts'
import { SqlEngine } from '../engine/sql-engine.ts'
import { FakeExecutor } from '../frontends/fake-executor.ts'
import { LAST_STORED_LEVEL, readFixture } from './fixtures.ts'
import { playGroups, replayGroup } from './group-logs.ts'
import { replayTransactions } from './transactions.ts'
import { runWritePlans } from './write-plans.ts'

for (let level = SQL_LEVEL; level <= LAST_STORED_LEVEL; level++) {
  test(`R7: programs of SQL do at engine level ${level} what they did when it was released`, async () => {
    const { commands, replies, digests } = await readFixture('programs', level)
    const now = runWritePlans(new SqlEngine(undefined, level), commands)
    for (const [i, reply] of replies.entries()) assert.equal(now.replies[i], reply, `command ${i}`)
    assert.deepEqual(now.digests, digests, 'the state differs')
  })
}

for (let level = TRANSACTIONS_LEVEL; level <= LAST_STORED_LEVEL; level++) {
  test(`R7: locks and commits do at engine level ${level} what they did when it was released`, async () => {
    const { commands, ...then } = must((await readFixture('programs', level)).transactions, 'transactions')
    assert.deepEqual(replayTransactions(new FakeExecutor({ engineLevel: level }), commands), then)
  })
}

for (let level = LAYERS_LEVEL; level <= LAST_STORED_LEVEL; level++) {
  test(`R7: layers are staged, committed and merged at cluster version ${level} as when it was released`, async () => {
    const { commands, ...then } = must((await readFixture('programs', level)).layers, 'layers')
    assert.deepEqual(replayTransactions(new FakeExecutor({ engineLevel: level }), commands), then)
  })
}

// An open version has no stored fixtures, so this build records them.
for (let level = SHARDS_LEVEL; level <= ENGINE_LEVEL; level++) {
  test(`R7: the groups of a sharded cluster replay their logs of cluster version ${level}`, async () => {
    const groups =
      level > LAST_STORED_LEVEL ? await playGroups() : (await readFixture('programs', level)).groups
    for (const [group, { commands, ...then }] of must(groups, 'logs of groups').entries())
      assert.deepEqual(replayGroup(group, level, commands), then, `group ${group}`)
  })
}
