/** Tests of AccountQueue with more accounts than one call compares. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestAccount } from '../testing/queries/accounts.ts'
import { AccountQueue } from './account-queue.ts'
import { ROOT } from './execute.ts'

const users = Array.from({ length: 1_000 }, (_, at) => new TestAccount(`u${at}`, 'user').principal)

test('accounts of equal rank take turns, at a cost that does not grow with their number', () => {
  let ranked = 0
  const queue = new AccountQueue<number>(() => {
    ranked++
    return 0
  })
  for (const [at, user] of [...users, ...users].entries()) queue.add(at, user)
  for (let at = 0; at < 2_000; at++) {
    assert.equal(queue.first()?.item, at)
    queue.delete(at)
  }
  assert.equal(queue.first(), null)
  assert.ok(ranked < 2_000 * 50, `${ranked}`)
})

test('an account that arrives with the highest rank is first at once, and one whose rank rises is found', () => {
  let favorite = ROOT.name
  const queue = new AccountQueue<string>(({ name }) => Number(name === favorite))
  for (const user of users) queue.add(user.name, user)
  for (const item of ['a', 'b']) queue.add(item, ROOT)
  queue.delete('a')
  assert.equal(queue.first()?.item, 'b')
  favorite = 'u900'
  for (let count = 0; count < 100; count++) queue.first()
  assert.equal(queue.first()?.item, 'u900')
})
