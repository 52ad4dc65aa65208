/** Tests of slow commands on three real nodes with the default timeouts: every client gets its real reply. */
import assert from 'node:assert/strict'
import { replyText } from '../../client/reply.ts'
import { httpRequest } from '../clients/http-client.ts'
import { extendedTest as test } from '../extended.ts'
import { RULE_TIMES, withCluster } from '../processes/cluster.ts'
import { FAULTY_APPLY_ENTRY, type NodeProcess } from '../processes/node-process.ts'

async function pipeline(node: NodeProcess, count: number, ...words: string[]): Promise<string[]> {
  const connection = await node.connect()
  const replies = await Promise.all(Array.from({ length: count }, () => connection.send(words)))
  connection.close()
  return replies.map((reply) => `${replyText(reply)}`)
}

/** Increments and reads a counter of its own until `isOver`. An error reply fails the test. */
async function bystander(node: NodeProcess, isOver: () => boolean): Promise<void> {
  for (let count = 1; !isOver(); count++) {
    assert.equal(replyText(await node.command('INCR', node.name)), `${count}`)
    assert.equal(replyText(await node.command('GET', node.name)), `${count}`)
    await new Promise((resolve) => setTimeout(resolve, 100))
  }
}

const counting = (count: number): string[] => Array.from({ length: count }, (_, i) => `${i + 1}`)

test('R1, R15: one command of 5 s, then pipelines of slow writes and reads that outlast the hold limit', () =>
  withCluster({ flags: RULE_TIMES, entry: FAULTY_APPLY_ENTRY }, async (cluster) => {
    let isOver = false
    const slowCommands = async (): Promise<void> => {
      assert.deepEqual(await pipeline(await cluster.leader(), 1, 'INCR', 'fault:5000'), ['1'])
      const leader = await cluster.leader()
      const [follower] = cluster.others(leader) as [NodeProcess]
      assert.deepEqual(await pipeline(follower, 50, 'INCR', 'fault:130'), counting(50))
      assert.deepEqual(await pipeline(leader, 15, 'GET', 'fault:130'), new Array(15).fill('50'))
    }
    const bystanders = cluster.nodes.map((node) => bystander(node, () => isOver))
    await Promise.all([...bystanders, slowCommands().finally(() => (isOver = true))])
    await cluster.ready()
    for (const node of cluster.nodes) {
      const { host, httpPort } = node.options
      const { text } = await httpRequest(httpPort, '/metrics', { host })
      assert.match(text, /^kvorum_entry_stage_duration_seconds_sum\{stage="queued"\} \d/m)
      assert.doesNotMatch(text, /^\w+_(sum|total)(\{.*\})? -/m)
    }
  }))
