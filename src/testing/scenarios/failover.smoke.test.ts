/** The end-to-end test of `npm test`: three real nodes, one failover. The process tier has the thorough ones. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { replyText } from '../../client/reply.ts'
import { NO_REFUSALS, withCluster } from '../processes/cluster.ts'

test('a three-node cluster keeps acknowledged writes when its leader is killed, and the leader rejoins', () =>
  withCluster({ flags: NO_REFUSALS }, async (cluster) => {
    const first = await cluster.leader()
    for (const node of cluster.nodes) await node.command('APPEND', 'writers', node.name)

    await first.kill()
    const second = await cluster.leader(cluster.running, first)
    await second.command('APPEND', 'writers', ' after')

    await first.restart()
    for (const node of cluster.nodes) {
      assert.equal(replyText(await node.command('GET', 'writers')), 'n1n2n3 after')
      const response = await fetch(`http://${node.options.host}:${node.options.httpPort}/v1/kv/writers`)
      assert.match(await response.text(), /n1n2n3 after/)
    }
  }))
