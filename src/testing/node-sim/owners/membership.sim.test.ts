/** Tests of membership changes in clusters with shards, under faults that outlast whole replica moves. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sized } from '../../extended.ts'
import { MOVING_OWNERS } from '../params.ts'
import { runNodeSeeds } from '../seeds.ts'

test('M24 to M26: nodes create and delete replicas while clients and faults are active', () => {
  const { failures, faults } = runNodeSeeds({
    from: 1,
    count: sized(4, 15),
    checkEvery: 15,
    params: MOVING_OWNERS,
  })
  for (const { seed, violation } of failures) assert.fail(`seed ${seed}: ${violation}`)
  const expected = [
    'addNode',
    'removeNode',
    'replaceNode',
    'placement',
    'votersSwapped',
    'deletedUnderFaults',
  ]
  for (const what of sized([], expected)) assert.ok((faults[what] ?? 0) > 0, `No seed had any ${what}`)
})
