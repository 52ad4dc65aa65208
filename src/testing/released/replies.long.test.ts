/**
 * Tests that this engine behaves like the released one at each released cluster version, because nodes of two versions
 * execute the same log.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { commandTable } from '../../engine/commands/command-table.ts'
import { FIRST_LEVEL, ORDERS_LEVEL } from '../../engine/history/versions.ts'
import { EngineClient } from '../engine/engine-client.ts'
import { LAST_STORED_LEVEL, readFixture } from './fixtures.ts'
import { run } from './replies.ts'

const HINT =
  'An older node would do it otherwise: ask for the engine level where it is executed (protocol/cluster-versions.ts)'

for (let level = FIRST_LEVEL; level <= LAST_STORED_LEVEL; level++) {
  test(`R7: commands do at engine level ${level} what they did when it was released`, async () => {
    const { commands, replies, digests } = await readFixture('replies', level)
    const now = run(new EngineClient(undefined, undefined, level), commands)
    for (const [i, reply] of replies.entries()) {
      assert.equal(now.replies[i], reply, `${JSON.stringify(commands[i])}: ${HINT}`)
    }
    assert.deepEqual(now.digests, digests, `The state differs. ${HINT}`)
  })
}

test(`R7: each command of engine level ${ORDERS_LEVEL} is among those, and not only refused`, async () => {
  const { commands, replies } = await readFixture('replies', ORDERS_LEVEL)
  const done = commands.filter((_, i) => !replies[i]?.startsWith('-'))
  const names = new Set(
    done.flatMap(([name, sub]) => [`${name}`, `${name}|${sub}`]).map((name) => name.toLowerCase()),
  )
  const missing = [...commandTable.values()].filter(
    ({ name, level }) => level === ORDERS_LEVEL && !names.has(name),
  )
  assert.deepEqual(
    missing.map(({ name }) => name),
    [],
  )
})
