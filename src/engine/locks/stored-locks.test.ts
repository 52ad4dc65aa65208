/** Stored locks (O16), compared with a lock table that has all its locks in memory. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Random, SeededRandom } from '../../lib/random.ts'
import { MINIMUM_LEVEL } from '../../protocol/cluster-versions.ts'
import { checkLockTable, LockTableDriver } from '../../testing/engine/lock-table-driver.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { pick } from '../../testing/random-choice.ts'
import { type LockRequest, modesConflict, type RowLockMode, rowLock } from './lock-request.ts'

const MODES: readonly RowLockMode[] = ['key share', 'key share', 'share', 'no key update', 'update']
/** Long keys are equal as far as the ends of a span go. */
const LONG = `tab1-${'x'.repeat(200)}`
const KEYS = ['tab1-a', 'tab1-b', 'tab1-c', `${LONG}1`, `${LONG}2`, 'tab2-a', 'tab2-b', 'tab3-a']
const HOLDERS = 6

type Step = (locks: LockTableDriver) => void

function randomStep(random: Random, { table }: LockTableDriver): Step {
  const request = (): LockRequest => rowLock(pick(random, KEYS), pick(random, MODES))
  const inOrder = (): LockRequest[] => KEYS.map((key) => rowLock(key, pick(random, MODES)))
  const requests = random.below(8) === 0 ? inOrder() : Array.from({ length: 1 + random.below(3) }, request)
  const number = random.below(HOLDERS)
  const holder = table.holder(number % 3, number)
  if (holder === null || random.below(4) < (holder.waiting === null ? 3 : 1)) {
    const policy = pick(random, ['store', 'store', 'wait', 'nowait', 'skip'] as const)
    const isFull = random.below(8) === 0
    return (locks) => {
      locks.growthRefused = isFull
      locks.lock(number, requests, { policy })
    }
  }
  const from = random.below(holder.result.command + 1)
  const kind = pick(random, ['transaction', 'transaction', 'transaction', 'unneeded', 'end'] as const)
  return (locks) => locks.release(number, { kind, from, requests })
}

/** Returns what replicas must agree on. */
function apply(locks: LockTableDriver, step: Step): unknown {
  locks.meter.begin(true)
  locks.rows.begin(true)
  step(locks)
  locks.commit()
  return [locks.save(), locks.meter.cost, locks.records.range('', null, 1_000)]
}

/** The grants and stored locks on each key, which must not conflict. */
function claimsOf({ table }: LockTableDriver): string[][] {
  return KEYS.map((key) => {
    const { name } = rowLock(key, 'update')
    const { grants = [], queue = [] } = table.store.lock(name) ?? {}
    const stored = table.stored.on(name, false)
    assert.equal(grants.filter(({ isCopy }) => isCopy).length, queue.length > 0 ? stored.length : 0, 'copies')
    const all = [...grants.filter(({ isCopy }) => !isCopy), ...stored]
    assert.ok(!all.some((a) => all.some((b) => a.holder !== b.holder && modesConflict(a.mode, b.mode))))
    return all.map(({ holder, mode, command }) => `${holder.number} ${mode} ${command}`).sort()
  })
}

function outcomeOf(locks: LockTableDriver): unknown {
  return [claimsOf(locks), locks.table.holders().map(({ result, waiting }) => [result, waiting?.name])]
}

test('O16: stored locks behave as those in memory, and replicas stay identical', () => {
  let copies = 0
  for (let seed = 1; seed <= 12; seed++) {
    const random = new SeededRandom(seed)
    const [stored, replica, inMemory] = [new LockTableDriver(), new LockTableDriver(), new LockTableDriver()]
    inMemory.clusterVersion = MINIMUM_LEVEL
    for (let at = 0; at < 200; at++) {
      if (random.below(10) === 0) replica.load(stored.save())
      randomStep(random, replica)(replica)
      replica.rollBack()
      const step = randomStep(random, stored)
      assert.deepEqual(apply(replica, step), apply(stored, step), `seed ${seed}, step ${at}`)
      apply(inMemory, step)
      assert.deepEqual(outcomeOf(stored), outcomeOf(inMemory), `seed ${seed}, step ${at}`)
      checkLockTable(stored.table)
      copies += stored.table.holders().filter(({ grants }) => grants.some(({ isCopy }) => isCopy)).length
    }
    apply(stored, ({ table }) => table.end(table.holders()))
    assert.deepEqual([stored.records.size, stored.table.stats.bytes, inMemory.records.puts], [0, 0, 0])
  }
  assert.ok(copies > 500, `only ${copies} copies`)
})

test('O16: a rollback beyond the limit of void ranges keeps its locks, also against those that wait', (t) => {
  t.after(lowerLimits({ sqlVoidLockRanges: 1 }))
  const locks = new LockTableDriver()
  const row = (key: string): LockRequest[] => [rowLock(`tab1-${key}`, 'update')]
  locks.lock(1, row('a'), { policy: 'store' })
  for (const [at, key] of ['b', 'c'].entries()) {
    const from = locks.lock(1, row(key))?.command as number
    locks.lock(2 + at, row(key))
    locks.release(1, { kind: 'transaction', from })
  }
  assert.deepEqual(
    [locks.holder(2).waiting, locks.table.blockers(locks.holder(3))],
    [null, [locks.holder(1)]],
  )
  locks.release(1, { kind: 'transaction', from: 2 })
  assert.equal(locks.holder(3).waiting, null)
  assert.equal(locks.lock(4, row('a'), { policy: 'nowait' })?.status, 'busy')
})

test('O16: row locks are stored when their holder or the table has no room, except for limited accounts', (t) => {
  t.after(lowerLimits({ sqlHolderLocks: 100, sqlLockTableBytes: 20_000 }))
  const locks = new LockTableDriver()
  const fill = (holder: number, isLimited = false): unknown[] => {
    const requests = Array.from({ length: 1_000 }, (_, at) => rowLock(`tab1-${holder}-${at}`, 'update'))
    const { status } = locks.lock(holder, requests, { isLimited }) ?? {}
    locks.commit()
    return [status, locks.holder(holder).grants.length + locks.records.size]
  }
  assert.deepEqual(fill(1), ['done', 1_000])
  assert.equal(locks.holder(1).grants.length, 100)
  assert.equal(fill(2)[0], 'done')
  assert.ok(locks.holder(2).grants.length < 50 && locks.table.stats.bytes <= 20_000)
  assert.deepEqual([fill(3, true)[0], locks.holder(3).stored], ['cluster', null])
})
