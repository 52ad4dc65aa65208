/** Test of M18 and M19 on a node that joins and leaves under load. */
import assert from 'node:assert/strict'
import { Cluster, Redis } from 'ioredis'
import { extendedTest as test } from '../../testing/extended.ts'
import { freePorts } from '../../testing/free-ports.ts'
import { TestCluster, withCluster } from '../../testing/processes/cluster.ts'
import { askKvorum, peerAddress } from '../../testing/processes/kvorum.ts'
import { askAt, SHARD_TAGS, THREE } from '../../testing/processes/slot-clusters.ts'
import { until } from '../../testing/processes/wait.ts'

test('M18: the ports of a node follow its replicas, and cluster clients lose no write', async (t) => {
  const first = await freePorts(12)
  const at = (node: number, shard = 0) => ({ host: '127.0.0.1', port: first + 3 * node + shard })
  const flagsOf = (node: number) => ({ 'redis-cluster-port': at(node).port })
  await withCluster({ flags: { shards: 3, replicas: 4 }, nodeFlags: THREE.map(flagsOf) }, async (cluster) => {
    const client = new Cluster([at(0)]).on('error', () => {})
    t.after(() => client.disconnect())
    let isLoading = true
    const load = Promise.all(
      SHARD_TAGS.map(async (key) => {
        for (let count = 1; isLoading; count++) assert.equal(await client.incr(key), count)
      }),
    )
    const joining = await cluster.addProcess('late', TestCluster.members(cluster.nodes))
    Object.assign(joining.options.flags, flagsOf(3))
    joining.start()
    const added = askKvorum(cluster.node(0), 'node', 'add', 'late', peerAddress(joining))
    // This makes the node listen to shards that it does not have yet.
    await until('the ports', () => askAt(at(3, 2), 'CLUSTER', 'SLOTS').catch(() => null))
    const early = new Redis(joining.options.redisPort, '127.0.0.1', { enableReadyCheck: false }).on(
      'error',
      () => {},
    )
    t.after(() => early.disconnect())
    await early.subscribe('any')
    await added
    await until('the replica', async () => (await askAt(at(3, 2), 'DBSIZE')) === ':1\r\n')

    const subscriber = new Redis({ ...at(3, 2), retryStrategy: () => null })
    const messages: string[] = []
    await subscriber.on('smessage', (_channel, text) => messages.push(text)).ssubscribe('{a}')
    await askAt(at(0, 2), 'SPUBLISH', '{a}', 'hello')
    await until('the message', () => messages.includes('hello'))

    const idle = new Redis({ ...at(1), retryStrategy: () => null })
    await idle.ping()
    const removed = askKvorum(cluster.node(0), 'node', 'remove', cluster.node(1).name)
    await until('the connection to close', () => idle.status === 'end')
    assert.match(await askAt(at(1), 'GET', '{b}'), new RegExp(`^-MOVED 3300 127.0.0.1:(?!${at(1).port})`))
    for (const words of [
      ['DBSIZE'],
      ['RANDOMKEY'],
      ['SCAN', 0],
      ['KEYS', '*'],
      ['FLUSHALL'],
      ['EVAL', 'return 1', 0],
    ])
      assert.match(await askAt(at(1), ...words), /^-CLUSTERDOWN/, words.join(' '))
    const slots = await askAt(at(1), 'CLUSTER', 'SLOTS')
    assert.ok(slots.startsWith('*3\r') && !slots.includes(`:${at(1).port}\r`), slots)
    assert.match(await askAt(at(1), 'CLUSTER', 'NODES'), /myself,slave/)
    assert.match(await askAt(at(1), 'INFO'), /role:slave/)
    await removed
    isLoading = false
    await load
  })
})
