/** Tests of the shares of accounts in a pool. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../lib/random.ts'
import { TestAccount } from '../testing/queries/accounts.ts'
import { pick } from '../testing/random-choice.ts'
import { AccountPool } from './account-pool.ts'
import { type Principal, ROOT } from './execute.ts'

const LIMIT = 1_000
const user = (name: string): Principal => new TestAccount(name, 'user').principal

function fill(pool: AccountPool, principal: Principal): number {
  let count = 0
  while (pool.claim(principal, 1) !== null) count++
  return count
}

test('R20: an account that is alone gets the limit, and leaves room for the next', () => {
  for (const first of [user('ann'), new TestAccount('app', 'service').principal]) {
    const pool = new AccountPool({ node: LIMIT })
    assert.equal(fill(pool, first), LIMIT)
    assert.deepEqual([pool.roomFor(ROOT), pool.roomFor(user('bob'))], [200, 111])
  }
})

test('R20: whatever users take and release, all that is within the limit fits, and root keeps a tenth', () => {
  const random = new SeededRandom(1)
  const pool = new AccountPool({ node: LIMIT })
  const claims = Array.from({ length: 40 }, (_, at) => pool.open(user(`user${at % 13}`)))
  for (let step = 0; step < 20_000; step++) {
    const claim = pick(random, claims)
    const amount = random.below(100)
    if (amount < 5) claim.release()
    else assert.ok(claim.tryAdd(amount) || pool.used + amount > LIMIT)
    assert.ok(pool.roomFor(ROOT) >= LIMIT / 10)
  }
  for (const claim of claims) claim.release()
  assert.deepEqual([pool.used, pool.usedByUsers, fill(pool, user('user0'))], [0, 0, LIMIT])
})

test('a claim stays with its share while the role changes and idle shares are swept', () => {
  const pool = new AccountPool({ node: LIMIT, user: 10 })
  const ann = new TestAccount('ann', 'user')
  const claim = pool.claim(ann.principal, 10)
  for (let at = 0; at < 3_000; at++) pool.claim(user(`user${at}`), 1)?.release()
  assert.equal(pool.roomFor(ann.principal), 0)
  ann.change({ role: 'dba' })
  claim?.release()
  assert.deepEqual([pool.usedByUsers, pool.roomFor(ann.principal)], [0, LIMIT])
})
