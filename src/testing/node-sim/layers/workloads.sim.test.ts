/** The workloads of the node simulation with layers, under faults. Longer runs use `npm run tool -- sim --layers`. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { extendedTest } from '../../extended.ts'
import { LAYERED_WORKLOADS, MANY_SNAPSHOTS, NO_FAULTS, type NodeSimParams } from '../params.ts'
import { runNodeSeed } from '../simulation.ts'

const MOST_SEEDS = 15

/** Runs seeds until each of `events` has occurred. None may have a violation. */
function runUntilSeen(params: Partial<NodeSimParams>, events: readonly string[]): void {
  let missing = events
  for (let seed = 1; seed <= MOST_SEEDS && missing.length > 0; seed++) {
    const { violation, faults } = runNodeSeed(seed, { params })
    assert.equal(violation, null, `seed ${seed}`)
    missing = missing.filter((event) => !faults[event])
  }
  assert.deepEqual(missing, [])
}

for (const [name, params] of Object.entries(LAYERED_WORKLOADS)) {
  test(`L5-L10: the workload '${name}' commits layers, reads through them and waits for them`, () => {
    runUntilSeen({ ...params, faultyMs: 800, backupMs: 0 }, ['layers', 'layerReads', 'mergeWaits'])
  })
}

test('L7: small transactions write the tables of a merge', () => {
  runUntilSeen({ ...LAYERED_WORKLOADS.transactions, faultyMs: 800, backupMs: 0 }, ['writesInMerge'])
})

extendedTest('L11: layers keep their guarantees through snapshot installs and restarts', () => {
  const params = {
    ...LAYERED_WORKLOADS.transactions,
    ...NO_FAULTS,
    ...MANY_SNAPSHOTS,
    nodes: 3,
    killMs: 1_000,
  }
  runUntilSeen({ ...params, faultyMs: 2_500, transactionMix: 'lists' }, ['layersLoaded', 'layersDropped'])
})

extendedTest('a seed with layers gives the same events every time', () => {
  const params = { ...LAYERED_WORKLOADS.transactions, faultyMs: 1_000 }
  assert.equal(runNodeSeed(2, { params }).hash, runNodeSeed(2, { params }).hash)
})
