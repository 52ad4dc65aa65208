/** Tests of FUNCTION on a cluster that does not have functions yet. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { levelOf } from '../../engine/commands/command-level.ts'
import { FUNCTIONS_LEVEL } from '../../protocol/cluster-versions.ts'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { fixtureFor } from '../../testing/frontends/frontend-fixture.ts'

test('R7: during an upgrade, FUNCTION answers as for an empty set and loads nothing', async (t) => {
  const engineLevel = FUNCTIONS_LEVEL - 1
  const executor = new FakeExecutor({ engineLevel })
  executor.overrides = { engineLevel }
  const fixture = await fixtureFor(t, {}, executor)
  const client = await fixture.client()
  await client.exchange(
    ['FUNCTION LIST', 'FUNCTION FLUSH', 'FUNCTION FLUSH x', 'FUNCTION DELETE x'],
    '*0\r\n+OK\r\n-ERR FUNCTION FLUSH only supports SYNC|ASYNC option\r\n-ERR Library not found\r\n',
  )
  assert.match(await client.replies('FUNCTION LOAD x'), /^-TRYAGAIN /)
})

test('R7: during an upgrade, FUNCTION works inside a transaction', async (t) => {
  const executor = new FakeExecutor({ engineLevel: FUNCTIONS_LEVEL - 1 })
  executor.overrides = { engineLevel: FUNCTIONS_LEVEL - 1 }
  executor.isRecording = true
  const client = await (await fixtureFor(t, {}, executor)).client()
  await client.exchange(
    ['MULTI', 'FUNCTION FLUSH', 'INCR n', 'FUNCTION LIST', 'FUNCTION DELETE x', 'EXEC'],
    `+OK\r\n${'+QUEUED\r\n'.repeat(4)}*4\r\n+OK\r\n:1\r\n*0\r\n-ERR Library not found\r\n`,
  )
  assert.ok(Math.max(...executor.seen.map(({ command }) => levelOf(command))) < FUNCTIONS_LEVEL)
})
