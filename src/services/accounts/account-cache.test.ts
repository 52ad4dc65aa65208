/** Tests that the holders of an account are notified of its changes, however many there are. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encodeAccount, newAccount } from '../../engine/accounts/account.ts'
import { Scheduler } from '../../lib/scheduler.ts'
import { AccountCache } from './account-cache.ts'

test('of many who hold an account some are told in each turn, and none that has let go', () => {
  const turns: (() => void)[] = []
  let nowMs = 0
  const known = new AccountCache(
    new Scheduler({ defer: (turn) => turns.push(turn), monotonicMs: () => nowMs }),
  )
  const account = newAccount('ann', null)
  const live = known.add(account)
  const notified: number[] = []
  const letGo = Array.from({ length: 10 }, (_none, number) =>
    live.hold(() => {
      notified.push(number)
      nowMs += 1.25
      if (number === 3) letGo[7]?.()
    }),
  )
  known.apply({ name: 'ann', row: encodeAccount({ ...account, revision: 1 }) })
  const counts: number[] = []
  for (let turn = turns.shift(); turn !== undefined; turn = turns.shift()) {
    const before = notified.length
    turn()
    counts.push(notified.length - before)
  }
  assert.deepEqual(notified, [0, 1, 2, 3, 4, 5, 6, 8, 9])
  assert.ok(Math.max(...counts) <= 2, `${counts}`)
})
