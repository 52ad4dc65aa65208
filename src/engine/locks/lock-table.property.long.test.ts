/** Random commands against two lock tables, one of which also rolls commands back and reloads its state. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Random, SeededRandom } from '../../lib/random.ts'
import { checkLockTable, LockTableDriver } from '../../testing/engine/lock-table-driver.ts'
import { type LockRequest, objectLock, rowLock } from './lock-request.ts'

const HOLDERS = 8

function randomCommand(random: Random, { table }: LockTableDriver): (locks: LockTableDriver) => void {
  const pick = <T>(...items: T[]): T => items[random.below(items.length)] as T
  const request = (): LockRequest =>
    random.below(3) === 0
      ? objectLock(random.below(2), pick('shared', 'shared', 'exclusive'))
      : rowLock(`${random.below(4)}`, pick('key share', 'share', 'no key update', 'update'))
  const requests = Array.from({ length: 1 + random.below(3) }, request)
  const number = random.below(HOLDERS)
  const holder = table.holder(number % 3, number)
  if (random.below(50) === 0) return (locks) => locks.table.end(locks.table.holders(number % 3))
  if (holder === null || random.below(4) < (holder.waiting === null ? 3 : 1)) {
    const scope = pick<'transaction' | 'session'>('transaction', 'transaction', 'session')
    const policy = pick<'wait' | 'nowait' | 'skip'>('wait', 'wait', 'wait', 'nowait', 'skip')
    return (locks) =>
      locks.lock(number, requests, { scope, policy, account: `${number % 2}`, isLimited: true })
  }
  const from = random.below(holder.result.command + 1)
  const kind = pick<'transaction' | 'listed' | 'session' | 'end'>('transaction', 'listed', 'session', 'end')
  return (locks) => locks.release(number, { kind, from, requests })
}

/** Returns what replicas must agree on. */
function apply(locks: LockTableDriver, command: (locks: LockTableDriver) => void): unknown {
  locks.meter.begin(true)
  locks.woken.length = 0
  command(locks)
  locks.table.commit()
  return [locks.save(), locks.meter.cost, locks.woken, locks.table.stats, locks.table.store.bytesOf('0')]
}

test('P13, P16: grants never conflict, no wake-up or deadlock is missed, and replicas stay identical', () => {
  let deadlocks = 0
  for (let seed = 1; seed <= 40; seed++) {
    const random = new SeededRandom(seed)
    const [plain, other] = [new LockTableDriver(), new LockTableDriver()]
    for (let step = 0; step < 200; step++) {
      if (random.below(10) === 0) other.load(plain.save())
      randomCommand(random, other)(other)
      other.table.rollBack()
      const waiters = plain.table.holders().map(({ number, waiting }) => ({ number, waiting }))
      const command = randomCommand(random, plain)
      assert.deepEqual(apply(other, command), apply(plain, command), `seed ${seed}, step ${step}`)
      checkLockTable(plain.table)
      for (const { number, waiting } of waiters) {
        const isGranted = waiting !== null && plain.find(number)?.grants.includes(waiting) === true
        assert.ok(!isGranted || plain.woken.includes(number), 'a grant was not reported')
      }
    }
    deadlocks += plain.table.stats.deadlocks
    // Every waiter gets its turn if the others end.
    while (plain.table.stats.holders > 0) {
      const running = plain.table.holders().filter(({ waiting }) => waiting === null)
      assert.notEqual(running.length, 0)
      plain.table.end(running)
    }
    assert.deepEqual([plain.table.stats.bytes, plain.table.leases()], [0, []])
  }
  assert.ok(deadlocks > 50, `only ${deadlocks} deadlocks`)
})
