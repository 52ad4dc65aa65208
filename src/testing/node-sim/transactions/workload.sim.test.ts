/** Tests of interactive transactions under faults. Longer runs use `npm run tool -- sim --transactions`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StoredLocks } from '../../../engine/locks/stored-locks.ts'
import { LockEscalation } from '../../../query/locks/escalation.ts'
import { extendedTest, sized } from '../../extended.ts'
import { intercept } from '../../patch.ts'
import { MANY_SNAPSHOTS, NO_FAULTS, type NodeSimParams, TRANSACTORS } from '../params.ts'
import { runNodeSeed } from '../simulation.ts'
import { withoutStoredLocks } from './row-limit.ts'

const MOST_SEEDS = 12
const CLUSTER: Partial<NodeSimParams> = {
  ...TRANSACTORS,
  ...NO_FAULTS,
  nodes: 3,
  latencyMs: 0.5,
  faultyMs: 2_500,
}

/** Runs seeds until each of `events` has occurred and `isEnough` holds. None may have a violation. */
function runUntilSeen(
  params: Partial<NodeSimParams>,
  events: readonly string[],
  isEnough = (): boolean => true,
): void {
  let missing = events
  for (let seed = 1; seed <= MOST_SEEDS && (missing.length > 0 || !isEnough()); seed++) {
    const { violation, faults } = runNodeSeed(seed, { params: { ...CLUSTER, ...params } })
    assert.equal(violation, null, `seed ${seed}`)
    missing = missing.filter((event) => !faults[event])
  }
  assert.deepEqual([missing, isEnough()], [[], true])
}

test('P13-P17, P19, P21, P22: concurrent transactions of every kind keep their guarantees', () => {
  runUntilSeen({ transactionMix: 'all', thinkMs: 200, transactorThinkMs: 5 }, [
    ...['commits at read committed', 'commits at repeatable read', 'commits at serializable'],
    ...['autocommit writes', 'HTTP writes', 'savepoint rollbacks', 'notifications'],
    ...['error 40P01', 'error 40001', 'error 23503', 'error 23505', 'error 55P03', 'error 57014'],
  ])
})

test('P18, P20: transactions keep their guarantees through snapshot installs and restarts', () => {
  const params = { ...MANY_SNAPSHOTS, killMs: 1_500, thinkMs: 5, transactors: 10 }
  runUntilSeen({ ...params, transactionMix: 'all' }, ['snapshots with locks', 'kill', 'transactions unknown'])
})

extendedTest('P18: a write that arrives after the lease of its locks has expired is refused', () => {
  const params = { faultyMs: 14_000, outageMs: 12_000, thinkMs: 200, transactorThinkMs: 100 }
  runUntilSeen({ ...params, transactionMix: 'advisory' }, ['leases expired', 'writes without their locks'])
})

test('P23: large transactions keep their guarantees among small ones and schema changes', () => {
  const params = { faultyMs: 800, thinkMs: 200, transactorThinkMs: 5 }
  runUntilSeen({ ...params, transactionMix: 'migrations' }, ['loads committed', 'loads dropped'])
})

test('O16: large commits keep their guarantees when locks escalate and the lock table is full', (t) => {
  let coveredRows = 0
  t.after(withoutStoredLocks())
  t.after(
    intercept(
      LockEscalation.prototype,
      'covers',
      ({ original }, request) => original(request) && ++coveredRows > 0,
    ),
  )
  const params = { faultyMs: 800, thinkMs: 200, transactorThinkMs: 5, transactionMix: 'loads' } as const
  runUntilSeen(params, ['large commits', 'overdraft waits'], () => coveredRows > 0)
})

test('O16: and when the locks are stored', (t) => {
  const stored = t.mock.method(StoredLocks.prototype, 'add')
  const params = { faultyMs: 800, thinkMs: 200, transactorThinkMs: 5, transactionMix: 'loads' } as const
  runUntilSeen(params, ['large commits'], () => stored.mock.callCount() > 0)
})

test('F36: no two bookings of a room overlap, whether they commit in one command or through a layer', () => {
  const params = { faultyMs: 1_500, killMs: 1_000, thinkMs: 200, transactorThinkMs: 5, transactors: 16 }
  runUntilSeen({ ...params, usesLayers: true, transactionMix: 'rooms' }, ['error 23P01', 'layers', 'kill'])
})

test('transactions keep their guarantees under the faults that their seeds draw', () => {
  for (let seed = 1; seed <= sized(1, 5); seed++)
    assert.equal(runNodeSeed(seed, { params: TRANSACTORS }).violation, null, `seed ${seed}`)
})

test('a seed with transactions gives the same events every time', () => {
  const params = { ...CLUSTER, faultyMs: 1_000 }
  assert.equal(runNodeSeed(1, { params }).hash, runNodeSeed(1, { params }).hash)
})
