/** Tests of the lease workload: some seeds pass, and injected bugs are found. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CommandContext } from '../../engine/context.ts'
import { leaseCommands } from '../../engine/leases/commands.ts'
import { intercept, patch } from '../patch.ts'
import { WITHOUT_WATCHERS } from './params.ts'
import { runNodeSeed } from './simulation.ts'

const params = {
  ...WITHOUT_WATCHERS,
  leaseHolders: 3,
  clients: 1,
  faultyMs: 4_000,
}

test('under faults the keys of a lease go together, never early, and leave nothing behind', () => {
  const runs = [1, 2, 3].map((seed) => runNodeSeed(seed, { params }))
  for (const { seed, violation } of runs) assert.equal(violation, null, `seed ${seed}`)
  for (const count of ['leasesRenewed', 'leasesRevoked', 'leasesExpired', 'leasesRead']) {
    assert.ok(
      runs.some(({ faults }) => (faults[count] ?? 0) > 0),
      count,
    )
  }
})

function violationWith(undo: () => void): string {
  try {
    return runNodeSeed(1, { params }).violation ?? ''
  } finally {
    undo()
  }
}

test('a renewal that is acknowledged and not stored is found', () => {
  const undo = patch(leaseCommands.renewLease, 'execute', () => () => Buffer.from(':1000\r\n'))
  assert.match(violationWith(undo), /ms early|renewed after its revocation/)
})

test('a key that survives its lease is found', () => {
  const undo = intercept(
    CommandContext.prototype,
    'remove',
    ({ original }, key) => !/^lease:\d+:b$/.test(String(key)) && original(key),
  )
  assert.match(violationWith(undo), /Only some keys of lease/)
})
