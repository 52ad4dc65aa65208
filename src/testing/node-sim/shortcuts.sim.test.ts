/** Tests of whole nodes for R22: a write that a follower acknowledges before the leader knows of its commit. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ExecuteResult } from '../../api/execute.ts'
import { must } from '../../lib/assert.ts'
import { command } from './commands.ts'
import type { Machine } from './machine.ts'
import { optionsOf, SmallCluster } from './small-cluster.ts'

const coreOf = (machine: Machine) => must(machine.node?.groups.get(0)?.replica, 'replica').core

/** The follower has acknowledged the value 'new', and the leader will hear of that in `backMs`. */
function afterEarlyAnswer(backMs: number) {
  const cluster = new SmallCluster({ link: { latencyMs: 10, jitterMs: 0 }, params: { syncMs: 0.5 } })
  const { leader, follower } = cluster
  const other = must(
    cluster.machines.find((machine) => machine !== leader && machine !== follower),
    'other follower',
  )
  cluster.run(leader, ['set', 'k', 'old'])
  const { lastIndex } = coreOf(leader)
  const replies: string[] = []
  cluster.ask(follower, (node, answer) => {
    node.execute(command('set', 'k', 'new'), optionsOf(follower, node), ({ reply }) =>
      replies.push(`${reply}`),
    )
    answer(true)
  })
  cluster.until('the write is proposed', () => coreOf(leader).lastIndex > lastIndex)
  for (const { name } of [follower, other]) cluster.network.setLink(name, leader.name, { latencyMs: backMs })
  cluster.until('the write is acknowledged', () => replies.length > 0)
  assert.deepEqual([replies, coreOf(leader).commitIndex], [['+OK\r\n'], lastIndex])
  return { cluster, leader, follower, other }
}

for (const consistency of ['linearizable', 'leader'] as const) {
  test(`R22: a ${consistency} read at the leader sees a write that only a follower knows to be committed`, () => {
    const { cluster, leader, follower, other } = afterEarlyAnswer(100)
    // The answers to the read's heartbeats catch up with the acknowledgements of the write.
    for (const { name } of [follower, other]) cluster.network.setLink(name, leader.name, { latencyMs: 0 })
    assert.equal(cluster.run(leader, ['get', 'k'], { consistency }), '$3\r\nnew\r\n')
  })
}

test('R22: such a write survives the loss of the leader, and of the follower that acknowledged it', () => {
  for (const lost of ['leader', 'follower'] as const) {
    const state = afterEarlyAnswer(100)
    state[lost].kill()
    assert.equal(state.cluster.run(state.other, ['get', 'k']), '$3\r\nnew\r\n')
  }
})

test('R22: a read at the level leader that waits for such a write is refused if the leader is cut off', () => {
  const { cluster, leader } = afterEarlyAnswer(100)
  cluster.network.isolate(leader.name)
  const { error } = cluster.ask<ExecuteResult>(leader, (node, answer) =>
    node.execute(command('get', 'k'), { ...optionsOf(leader, node), consistency: 'leader' }, answer),
  )
  assert.equal(error, 'NO_QUORUM')
})
