/** Tests of closing a node. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { command } from '../testing/node-sim/commands.ts'
import { optionsOf, SmallCluster } from '../testing/node-sim/small-cluster.ts'

test('a reply that closes the node does not stop it in the middle of a log entry', () => {
  const cluster = new SmallCluster()
  const { leader } = cluster
  const replies: string[] = []
  cluster.run(leader, ['set', 'n', '0'])
  cluster.ask<boolean>(leader, (node, closed) => {
    for (let i = 0; i < 3; i++) {
      node.execute(command('incr', 'n'), optionsOf(leader, node), ({ reply }) => {
        if (replies.push(reply.toString().trim()) === 1) node.close(() => closed(true))
      })
    }
  })
  assert.deepEqual(replies, [':1', ':2', ':3'])
})
