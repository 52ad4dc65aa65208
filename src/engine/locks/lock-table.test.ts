/** Tests of the lock table's rules, limits and costs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { OWNER_END } from '../../sql/rows/storage-keys.ts'
import { LockTableDriver } from '../../testing/engine/lock-table-driver.ts'
import { LARGE_COMMITS_LEVEL } from '../history/versions.ts'
import {
  type LockRequest,
  type ObjectLockMode,
  OVERDRAFT_LOCK,
  objectLock,
  ownerLockOf,
  type RowLockMode,
  rowLock,
} from './lock-request.ts'

const row = (key: string | number, mode: RowLockMode = 'update'): LockRequest => rowLock(`${key}`, mode)
const object = (oid: number, mode: ObjectLockMode = 'shared'): LockRequest => objectLock(oid, mode)
const rows = (count: number, prefix = '', mode?: RowLockMode): LockRequest[] =>
  Array.from({ length: count }, (_, i) => row(prefix + i, mode))
const held = (locks: LockTableDriver, holder: number): string[] =>
  locks.holder(holder).grants.map(({ name, mode }) => `${name.slice(1)} ${mode}`)
const blockers = (locks: LockTableDriver, holder: number): number[] =>
  locks.table.blockers(locks.holder(holder)).map(({ number }) => number)

test('P13: a command takes its names in order, and queues at the first conflict', () => {
  const locks = new LockTableDriver()
  locks.lock(1, [row('b')])
  const result = locks.lock(2, [row('a'), row('b'), row('c')])
  assert.deepEqual(result, { command: 1, status: 'queued', index: 1, cycle: [] })
  assert.deepEqual(held(locks, 2), ['a update'])
  locks.release(1)
  assert.deepEqual(held(locks, 2), ['a update', 'b update'])
  assert.equal(locks.holder(2).waiting, null)
  assert.deepEqual(locks.woken, [2, 1])
})

test('P13: later shared requests queue behind an exclusive one, and are then granted together', () => {
  const locks = new LockTableDriver()
  locks.lock(1, [object(7)])
  locks.lock(2, [object(7, 'exclusive')])
  assert.equal(locks.lock(3, [object(7)], { policy: 'nowait' })?.status, 'busy')
  for (const holder of [3, 4]) locks.lock(holder, [object(7)])
  assert.deepEqual(
    [2, 3, 4].map((holder) => blockers(locks, holder)),
    [[1], [2], [2]],
  )
  locks.release(1)
  assert.equal(locks.table.stats.waiters, 2)
  locks.release(2)
  assert.equal(locks.table.stats.waiters, 0)
})

test('P13: a request that leaves the queue lets those behind it through', () => {
  const locks = new LockTableDriver()
  for (const [holder, mode] of (['share', 'update', 'share'] as const).entries())
    locks.lock(holder, [row('a', mode)])
  locks.release(1, { kind: 'transaction', from: 1 })
  assert.deepEqual([held(locks, 1), held(locks, 2)], [[], ['a share']])
})

test('P13: a holder that has the name goes to the front of its queue', () => {
  const locks = new LockTableDriver()
  for (const holder of [1, 2]) locks.lock(holder, [row('a', 'share')])
  locks.lock(3, [row('a')])
  locks.lock(1, [row('a')])
  assert.deepEqual(blockers(locks, 1), [2])
  locks.release(2)
  assert.deepEqual([held(locks, 1), held(locks, 3)], [['a share', 'a update'], []])
})

test('P13: SKIP LOCKED takes the first free candidates, including its own', () => {
  const locks = new LockTableDriver()
  locks.lock(1, [row(0), row(2)])
  locks.lock(2, [row(1)])
  const result = locks.lock(2, rows(9), { policy: 'skip', wanted: 3 })
  assert.deepEqual([result?.status, result?.index], ['done', 5])
  assert.deepEqual(held(locks, 2), ['1 update', '3 update', '4 update'])
})

test('P13: a rollback to a savepoint keeps earlier grants and session locks', () => {
  const locks = new LockTableDriver()
  locks.lock(1, [row('a', 'share'), row('b')])
  locks.lock(1, [row('a'), row('b'), row('c')])
  locks.lock(1, [row('c'), row('c', 'share'), row('d')], { scope: 'session' })
  locks.release(1, { kind: 'transaction', from: 2 })
  assert.deepEqual(held(locks, 1), ['a share', 'b update', 'c update', 'c share', 'd update'])
  assert.equal(locks.table.holds(locks.holder(1), row('c')), false)
  locks.release(1, { kind: 'listed', requests: [row('b'), row('c')] })
  assert.deepEqual(held(locks, 1), ['a share', 'b update', 'c share', 'd update'])
  locks.release(1, { kind: 'session' })
  assert.deepEqual(held(locks, 1), ['a share', 'b update'])
})

test('P16: the request that closes a cycle fails, and its holder keeps its grants', () => {
  const locks = new LockTableDriver()
  for (const holder of [1, 2, 3]) locks.lock(holder, [row(holder)])
  for (const holder of [1, 2]) locks.lock(holder, [row(holder + 1)])
  assert.deepEqual(locks.lock(3, [row(9), row(1)]), {
    command: 2,
    status: 'deadlock',
    index: 1,
    cycle: [3, 1, 2],
  })
  assert.deepEqual(held(locks, 3), ['3 update', '9 update'])
  assert.equal(locks.table.stats.deadlocks, 1)
})

test('P16: two upgrades of one lock are a deadlock', () => {
  const locks = new LockTableDriver()
  for (const holder of [1, 2]) locks.lock(holder, [row('a', 'share')])
  assert.deepEqual(
    [1, 2].map((holder) => locks.lock(holder, [row('a')])?.status),
    ['queued', 'deadlock'],
  )
})

test('P16: a cycle that only the order of a queue closes is resolved by a jump', () => {
  for (const last of [1, 3]) {
    const locks = new LockTableDriver()
    locks.lock(1, [row('a', 'share')])
    locks.lock(2, [row('a')])
    locks.lock(3, [row('b')])
    const requests = { 1: [row('b')], 3: [row('a', 'share'), row('c')] } as Record<number, LockRequest[]>
    for (const holder of [4 - last, last]) locks.lock(holder, requests[holder] ?? [])
    assert.deepEqual(held(locks, 3), ['b update', 'a share', ...(last === 3 ? ['c update'] : [])])
    assert.deepEqual([blockers(locks, 1), locks.table.stats.deadlocks], [[3], 0])
  }
})

test('P13: a holder, an account and the cluster have limits, and users cannot fill the table', () => {
  const locks = new LockTableDriver()
  locks.clusterVersion = LARGE_COMMITS_LEVEL - 1
  const atCount = locks.lock(1, rows(limits.sqlHolderLocks + 1))
  assert.deepEqual([atCount?.status, atCount?.index], ['holder', limits.sqlHolderLocks])
  locks.release(1)
  const fill = (holder: number, account = ''): string | undefined =>
    locks.lock(holder, rows(1_100, `${holder}`.padEnd(4_000)), { account, isLimited: account !== '' })?.status
  assert.deepEqual([fill(2, 'ann'), fill(3, 'ann')], ['account', 'account'])
  let user = 4
  while (fill(user, `user${user}`) === 'account') user++
  assert.equal(locks.holder(user).result.status, 'cluster')
  assert.deepEqual([fill(100), fill(101)], ['holder', 'cluster'])
  assert.ok(locks.table.stats.bytes <= limits.sqlLockTableBytes)
})

test('O16: a full table has room for small holders, for users and for one overdraft, and stays bounded', () => {
  const locks = new LockTableDriver()
  locks.growthRefused = true
  const fill = (holder: number, account = ''): string | undefined =>
    locks.lock(holder, rows(1_300, `${holder}`.padEnd(4_000)), { account, isLimited: account !== '' })?.status
  assert.deepEqual(
    [fill(1), fill(2), fill(3), fill(4), fill(5)],
    ['holder', 'holder', 'holder', 'cluster', 'cluster'],
  )
  assert.deepEqual(
    [4, 5].map((holder) => locks.lock(holder, [OVERDRAFT_LOCK])?.status),
    ['done', 'queued'],
  )
  assert.equal(fill(4), 'holder')
  assert.equal(locks.lock(6, rows(50))?.status, 'done')
  let user = 10
  while (fill(user, `user${user}`) === 'account') user++
  assert.ok(user > 10 && locks.table.stats.bytes <= 1.5 * limits.sqlLockTableBytes)
  locks.release(4)
  assert.equal(fill(5), 'holder')
})

test('P16: the longest queue costs each request and each release only linear work', () => {
  const locks = new LockTableDriver()
  const last = limits.sqlLockHolders
  for (let holder = 1; holder < last; holder++) {
    locks.lock(holder, [row('hot')])
    locks.table.commit()
  }
  locks.lock(last, [row('other')])
  assert.equal(locks.lock(last + 1, []), null)
  locks.lock(1, [row('other')])
  locks.meter.begin(true, 10_000_000)
  assert.equal(locks.lock(last, [row('hot')])?.status, 'deadlock')
  locks.release(1, { kind: 'transaction', from: 2 })
  locks.lock(1, [row('other')])
  locks.release(1)
  locks.lock(last + 1, [row('other')])
  assert.equal(locks.lock(last, [row('hot')])?.status, 'queued')
  locks.meter.begin(true, 100_000_000)
  locks.table.end(locks.table.holders())
  assert.deepEqual(locks.save(), new LockTableDriver().save())
})

test('P16: a request that needs too many queue jumps is refused instead of stalling the node', () => {
  const locks = new LockTableDriver()
  locks.lock(1, [object(1)])
  locks.lock(2, [object(1, 'exclusive')])
  for (let holder = 3; holder < 2_500; holder++) {
    locks.lock(holder, [object(2), object(1)])
    locks.table.commit()
  }
  locks.meter.begin(true, 500_000_000)
  assert.equal(locks.lock(1, [object(2, 'exclusive')])?.status, 'search')
  assert.equal(locks.holder(1).waiting, null)
})

test('L15: at the upgrade, a holder of row locks gets the shared lock of their owner, once', () => {
  const locks = new LockTableDriver()
  const [first, second] = ['1', '2'].map((key) => row(`tablann${OWNER_END}r${key}`)) as [
    LockRequest,
    LockRequest,
  ]
  locks.lock(1, [first, second, row(`tabl${OWNER_END}r1`)])
  locks.table.addOwnerLocks()
  const owner = must(ownerLockOf(first), 'lock of the owner')
  assert.deepEqual(held(locks, 1).slice(3), [`${owner.name.slice(1)} shared`])
  assert.equal(locks.lock(2, [{ ...owner, mode: 'exclusive' }])?.status, 'queued')
})
