/** Tests of pub/sub across a cluster and through leader failures, with real clients. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createConnection } from 'node:net'
import { test } from 'node:test'
import { RespTestClient } from '../clients/resp-client.ts'
import { sized } from '../extended.ts'
import { withCluster } from '../processes/cluster.ts'
import { pubSubThroughKills } from './pubsub.ts'

test('subscribers of the survivors of a killed leader get every acknowledged message, once, in one order', async () => {
  const rounds = sized(1, 2)
  const report = await pubSubThroughKills({ rounds, messages: 50 })
  assert.ok(report.acknowledged > 300 * rounds)
  assert.ok(report.delivered > report.acknowledged)
})

test('PUBSUB reports the subscribers of all nodes that are reachable', () =>
  withCluster({}, async (cluster) => {
    const subscribers = await Promise.all(
      cluster.nodes.map((node) => RespTestClient.connect(node.options.redisPort)),
    )
    const client = await RespTestClient.connect(cluster.node(0).options.redisPort)
    const ask = async (line: string): Promise<string> =>
      (await client.text(...line.split(' ')))
        .replace(/[$*]\d+\r\n/g, '')
        .split('\r\n')
        .join(' ')
        .trim()
    try {
      for (const [at, subscriber] of subscribers.entries()) {
        for (const line of [
          'SUBSCRIBE all',
          `SUBSCRIBE own${at}`,
          'PSUBSCRIBE a*',
          `PSUBSCRIBE ${at}*`,
          'SSUBSCRIBE s',
        ])
          await subscriber.text(...line.split(' '))
      }
      assert.equal(await ask('PUBSUB NUMSUB all own2 none'), 'all :3 own2 :1 none :0')
      assert.deepEqual((await ask('PUBSUB CHANNELS')).split(' ').sort(), ['all', 'own0', 'own1', 'own2'])
      assert.equal(await ask('PUBSUB CHANNELS *2'), 'own2')
      assert.equal(await ask('PUBSUB SHARDCHANNELS'), 's')
      for (const line of ['MULTI', 'PUBSUB NUMPAT', 'PUBSUB SHARDNUMSUB s', 'PING']) await ask(line)
      assert.equal(await ask('EXEC'), ':4 s :3 +PONG')
      cluster.node(2).signal('SIGSTOP')
      assert.equal(await ask('PUBSUB NUMSUB all'), 'all :2')
      await cluster.node(2).kill()
      await cluster.node(1).kill()
      assert.equal(await ask('PUBSUB NUMSUB all'), 'all :1')
    } finally {
      for (const one of [client, ...subscribers]) one.close()
    }
  }))

test('a PUBSUB with the most channels delays no other client, and leaves out no node', () =>
  withCluster({}, async (cluster) => {
    const connect = (node: number): Promise<RespTestClient> =>
      RespTestClient.connect(cluster.node(node).options.redisPort)
    const [pinging, subscriber] = await Promise.all([connect(0), connect(1)])
    const asking = createConnection(cluster.node(0).options.redisPort, '127.0.0.1')
    try {
      await subscriber.text('SUBSCRIBE', 'a')
      const count = 1_000_000
      const request = `*${count + 2}\r\n$6\r\nPUBSUB\r\n$6\r\nNUMSUB\r\n${'$1\r\na\r\n'.repeat(count)}`
      const startMs = performance.now()
      let [isDone, longestMs] = [false, 0]
      asking.write(request)
      const reply = once(asking, 'data').finally(() => (isDone = true))
      while (!isDone) {
        const sentMs = performance.now()
        await pinging.text('PING')
        longestMs = Math.max(longestMs, performance.now() - sentMs)
      }
      // The bound is relative, so that it holds on a busy machine.
      assert.ok(longestMs < (performance.now() - startMs) / 2, `a PING took ${longestMs} ms`)
      // A node that answers too late is an error.
      assert.match(`${await reply}`.slice(0, 30), /^\*2000000\r\n\$1\r\na\r\n:1\r|^-LOADING/)
    } finally {
      asking.destroy()
      for (const one of [pinging, subscriber]) one.close()
    }
  }))
