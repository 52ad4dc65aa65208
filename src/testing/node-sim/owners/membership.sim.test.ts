/** Tests of membership changes in clusters with shards, under faults that outlast whole replica moves. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DEPARTURE_MS } from '../../../replica/shards/placement-reconciler.ts'
import { OWNERS } from '../params.ts'
import { runNodeSeeds } from '../seeds.ts'

test('M24, M25: nodes create and delete replicas while clients and faults are active', () => {
  const params = {
    ...OWNERS,
    ...{ nodes: 4, shards: 2, membershipMs: 300, faultyMs: 2 * DEPARTURE_MS },
    ...{ transactorThinkMs: 1_000, clients: 0, backupMs: 0 },
  }
  const { failures, faults } = runNodeSeeds({ from: 1, count: 10, params })
  for (const { seed, violation } of failures) assert.fail(`seed ${seed}: ${violation}`)
  for (const what of ['addNode', 'removeNode', 'replaceNode', 'deletedReplicas'])
    assert.ok((faults[what] ?? 0) > 0, `No seed had any ${what}`)
})
