/**
 * A Node.js cluster client that never resends a command whose reply was lost: `cluster-writer.mjs CLIENT`. It follows
 * the protocol of client-writer.ts, and appends its numbers to one list in each shard, in rotation.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { clusterNodes } from './server.mjs'

const [client] = process.argv.slice(2)
const library = await import(client)
const ignore = () => {}

/** Each returns a function that appends to a list. */
const clients = {
  ioredis() {
    const redis = new library.Cluster(clusterNodes, { retryDelayOnFailover: 0 }).on('error', ignore)
    return (key, number) => redis.rpush(key, number)
  },
  async redis() {
    const redis = library.createCluster({
      rootNodes: clusterNodes.map((socket) => ({ socket })),
      defaults: { disableOfflineQueue: true },
      topologyRefreshOnReconnectionAttemptStrategy: 100,
    })
    await redis.on('error', ignore).connect()
    return (key, number) => redis.rPush(key, String(number))
  },
}

let isWriting = true
process.stdin.on('data', () => {
  isWriting = false
})
process.stdin.on('end', () => process.exit(0))
const append = await clients[client.replace(/\d+$/, '')]()
// A pause ends only when the shard that failed has acknowledged a write.
for (let number = 1, shard = 0; isWriting; number++) {
  const line = await append(`{${'abc'[shard % 3]}}${client}`, number).then(() => number, String)
  if (line === number) shard++
  console.log(line)
  await pause(10)
}
