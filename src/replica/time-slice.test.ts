/** Tests of slow reads on a simulated node: they leave time for heartbeats, and keep their order. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { KvEngine } from '../engine/engine.ts'
import { must } from '../lib/assert.ts'
import { command } from '../testing/node-sim/commands.ts'
import { optionsOf, SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { intercept } from '../testing/patch.ts'
import { SimClock } from '../testing/sim/clock.ts'

const READS = 5
const READ_MS = 100

/** Simulated code takes no time. The returned function moves the clocks as if it had blocked the event loop. */
function blockableClocks(t: TestContext): (ms: number) => void {
  let blockedMs = 0
  t.after(intercept(SimClock.prototype, 'monotonicMs', ({ original }) => original() + blockedMs))
  return (ms) => {
    blockedMs += ms
  }
}

for (const consistency of ['linearizable', 'stale'] as const) {
  test(`R1: followers hear from the leader between the slow ${consistency} reads of one pipeline`, (t) => {
    const cluster = new SmallCluster()
    const { leader, follower } = cluster
    cluster.run(leader, ['set', 'n', '1'])
    const replica = must(follower.node?.group.replica, 'replica')
    let frames = 0
    const step = replica.core.step.bind(replica.core)
    replica.core.step = (message) => {
      frames++
      step(message)
    }
    const block = blockableClocks(t)
    t.after(
      intercept(KvEngine.prototype, 'executeRead', ({ original }, ...args) => {
        block(READ_MS)
        return original(...args)
      }),
    )
    const answers: { value: string; frames: number }[] = []
    cluster.ask(leader, (node, answer) => {
      const options = { ...optionsOf(leader, node), consistency }
      for (let i = 0; i < READS; i++)
        node.execute(command('get', 'n'), options, ({ reply }) => {
          if (answers.push({ value: `${i} ${reply}`, frames }) === READS) answer(true)
        })
    })
    assert.deepEqual(
      answers.map(({ value }) => value),
      Array.from({ length: READS }, (_, i) => `${i} $1\r\n1\r\n`),
    )
    assert.equal(new Set(answers.map((one) => one.frames)).size, READS)
  })
}

test('R3: reads that wait for a time slice do not see a later write of their connection', (t) => {
  const cluster = new SmallCluster({ names: ['n1'] })
  const { leader } = cluster
  const block = blockableClocks(t)
  const replies: string[] = []
  cluster.ask(leader, (node, answer) => {
    const options = { ...optionsOf(leader, node), consistency: 'stale' } as const
    for (const name of ['get', 'get', 'get', 'incr'])
      node.execute(command(name, 'n'), options, ({ reply }) => {
        block(READ_MS)
        if (replies.push(`${reply}`.trim()) === 4) answer(true)
      })
  })
  assert.deepEqual(replies, ['$-1', '$-1', '$-1', ':1'])
})
