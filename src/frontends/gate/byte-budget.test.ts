/** Tests of the client memory budget: accounting by holder, and that no share starves another. */
import assert from 'node:assert/strict'
import { beforeEach, test } from 'node:test'
import { type BudgetHolder, type BudgetShare, ByteBudget } from './byte-budget.ts'

let budget: ByteBudget
let bodies: BudgetShare<BudgetHolder>
let replies: BudgetShare<BudgetHolder>
beforeEach(() => {
  budget = new ByteBudget(1_000)
  bodies = budget.open('bodies', 800)
  replies = budget.open('replies', 800)
})

function holding(share: BudgetShare<BudgetHolder>, bytes: number): BudgetHolder {
  const holder = { held: 0 }
  share.hold(holder, bytes)
  return holder
}

test('a share takes what nobody needs, up to its limit, and never the part that is another one’s own', () => {
  assert.deepEqual([bodies.room, replies.room], [800, 800])
  const body = holding(bodies, 800)
  assert.deepEqual([bodies.room, replies.room], [0, 200])
  holding(replies, 200)
  assert.deepEqual([bodies.room, replies.room], [0, 0])
  bodies.hold(body, 300)
  assert.deepEqual([bodies.room, replies.room], [500, 500])
})

test('who took more than there was is told so, and the own part of the others stays', () => {
  holding(bodies, 900)
  assert.deepEqual([bodies.room, replies.room], [-100, 200])
  holding(replies, 300)
  assert.deepEqual([bodies.room, replies.room], [-100, -100])
})

test('with less for all, the own parts are smaller, and one share alone can have most of it', () => {
  const small = new ByteBudget(125, 1 / 8)
  const [first, second] = [small.open('bodies', 800), small.open('replies', 800)]
  assert.deepEqual([first.room, second.room], [100, 100])
  holding(first, 100)
  assert.deepEqual([first.room, second.room], [0, 25])
})

test('it knows who holds how much, who began first, and forgets who gave all back', () => {
  const [first, second] = [holding(bodies, 10), holding(bodies, 20)]
  assert.deepEqual([...bodies.holders], [first, second])
  assert.deepEqual([first.held, second.held, bodies.bytes], [10, 20, 30])
  bodies.renew(first)
  assert.deepEqual([...bodies.holders], [second, first])
  bodies.hold(second, 0)
  bodies.renew(second)
  assert.deepEqual([...bodies.holders], [first])
})

test('whoever waits in any share hears that there is room', () => {
  const heard: string[] = []
  bodies.onRoom = () => heard.push(`bodies ${bodies.room}`)
  replies.onRoom = () => heard.push(`replies ${replies.room}`)
  const body = holding(bodies, 800)
  assert.deepEqual(heard, [])
  bodies.hold(body, 700)
  assert.deepEqual(heard, ['bodies 100', 'replies 300'])
})
