/** Tests of the reply budget: total unsent output is bounded, and the client with the most is dropped. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ROOT } from '../../api/execute.ts'
import { limits } from '../../protocol/limits.ts'
import { eventually, fixtureFor, type RawClient } from '../../testing/frontends/frontend-fixture.ts'
import { ManualClock } from '../../testing/frontends/manual-clock.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'
import { ByteBudget } from './byte-budget.ts'
import { ReplyBudget, type UnsentOutput } from './reply-budget.ts'

class Queue implements UnsentOutput {
  held = 0
  principal = ROOT
  isGivenUp = false
  readonly #budget: ReplyBudget

  constructor(budget: ReplyBudget) {
    this.#budget = budget
  }

  giveUp(): void {
    this.isGivenUp = true
    this.#budget.count(this, 0)
  }

  review(): void {}
}

test('beyond the limit the client with the most waiting is given up, and no other', () => {
  const budget = new ReplyBudget(new ByteBudget())
  const [small, large, last] = [new Queue(budget), new Queue(budget), new Queue(budget)]
  budget.count(small, limits.unsentBytes / 4)
  assert.equal(budget.isTight, false)
  budget.count(large, limits.unsentBytes / 2)
  assert.equal(budget.isTight, true)
  budget.count(last, limits.unsentBytes / 4)
  assert.deepEqual(
    [small, large, last].map((queue) => queue.isGivenUp),
    [false, false, false],
  )
  budget.count(small, limits.unsentBytes / 4 + 1)
  assert.deepEqual(
    [small, large, last].map((queue) => queue.isGivenUp),
    [false, true, false],
  )
  assert.equal(budget.bytes, limits.unsentBytes / 2 + 1)
  for (const queue of [small, last]) budget.count(queue, 0)
  assert.deepEqual([budget.bytes, budget.isTight], [0, false])
})

test('an account with many small replies loses a client before an account with one large reply does', () => {
  const budget = new ReplyBudget(new ByteBudget())
  const { principal } = new TestAccount('ann', 'user')
  const large = new Queue(budget)
  budget.count(large, limits.unsentBytes / 4)
  const small = Array.from({ length: 7 }, () => Object.assign(new Queue(budget), { principal }))
  for (const queue of small) budget.count(queue, limits.unsentBytes / 8)
  assert.deepEqual([large.isGivenUp, small.filter(({ isGivenUp }) => isGivenUp).length], [false, 1])
})

const PAYLOAD = Buffer.alloc(1024 * 1024, 'x')
/** Each subscriber stays below limits.pushBytes; together they are above limits.unsentBytes. */
const MESSAGES = 30
const SUBSCRIBERS = 26

test('R20: deaf clients cannot fill the memory together: some are closed, and the others not read', async (t) => {
  // The clock is stopped, because the test is about the amount of unsent output and not its age.
  const fixture = await fixtureFor(t, {}, undefined, null, new ManualClock())
  const { frontend } = fixture.frontends
  const stalled: RawClient[] = []
  for (let i = 0; i < SUBSCRIBERS; i++) {
    const client = await fixture.client()
    client.send('HELLO 3\r\nSUBSCRIBE a\r\n')
    await client.takeUntil(':1\r\n')
    client.socket.pause()
    stalled.push(client)
  }
  const publisher = await fixture.client()
  for (let i = 0; i < MESSAGES; i++) {
    publisher.command('PUBLISH', 'a', PAYLOAD)
    await publisher.takeUntil('\r\n')
  }
  await eventually(() => frontend.clients.resp.size < SUBSCRIBERS + 1)
  assert.ok(frontend.clients.resp.size > SUBSCRIBERS / 2)
  assert.ok(frontend.gate.replies.isTight && frontend.gate.replies.bytes <= limits.unsentBytes)
  assert.ok(fixture.logs.some(({ message }) => message.includes('output buffer limit exceeded')))

  const { commands } = frontend.stats
  for (const client of stalled) client.send('PING\r\n')
  publisher.command('PING')
  assert.equal(await publisher.take(7), '+PONG\r\n')
  assert.equal(frontend.stats.commands, commands + 1)
  for (const client of stalled) client.destroy()
  await eventually(() => frontend.gate.replies.bytes === 0)
})

test('one large reply can displace thousands of clients of the account with the most', () => {
  const budget = new ReplyBudget(new ByteBudget())
  const { principal } = new TestAccount('app', 'service')
  const queues = Array.from({ length: 16_384 }, () => Object.assign(new Queue(budget), { principal }))
  for (const queue of queues) budget.count(queue, limits.unsentBytes / queues.length)
  budget.count(new Queue(budget), (limits.unsentBytes * 3) / 8)
  assert.equal(queues.filter(({ isGivenUp }) => isGivenUp).length, 6_144)
})
