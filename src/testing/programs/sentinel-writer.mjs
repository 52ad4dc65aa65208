/**
 * A Node.js client in Sentinel mode, configured as docs/guides/sentinel.md shows: `sentinel-writer.mjs CLIENT`. SENTINELS
 * lists the ports. It follows the protocol of client-writer.ts, and ends when its input does.
 */
import { createRequire } from 'node:module'
import { setTimeout as pause } from 'node:timers/promises'

const [client] = process.argv.slice(2)
const name = 'mymaster'
const sentinels = process.env.SENTINELS.split(',').map((port) => ({ host: '127.0.0.1', port: Number(port) }))
const ioredisOptions = { name, sentinels, failoverDetector: true, sentinelCommandTimeout: 1000 }
const ignore = () => {}

/** Each returns a function that writes a number. */
const clients = {
  async ioredis() {
    const { default: Redis } = await import(client)
    const redis = new Redis(ioredisOptions).on('error', ignore)
    return (number) => redis.sadd(client, number)
  },
  async redis() {
    const { createSentinel } = await import(client)
    const socket = { socketTimeout: 2000 }
    const redis = createSentinel({
      name,
      sentinelRootNodes: sentinels,
      sentinelClientOptions: { socket, pingInterval: 500 },
    })
    await redis.on('error', ignore).connect()
    return (number) => redis.sAdd(client, String(number))
  },
  bullmq() {
    const library = createRequire(new URL('../../../.tmp/programs/package.json', import.meta.url))
    const { Queue, Worker } = library('bullmq')
    const redis = new (library('ioredis'))(ioredisOptions).on('error', ignore)
    const stalls = { lockDuration: 10_000, stalledInterval: 5_000, maxStalledCount: 100 }
    const options = { connection: ioredisOptions, concurrency: 10, ...stalls }
    new Worker('jobs', (job) => redis.sadd(client, job.data), options).on('error', ignore)
    const queue = new Queue('jobs', { connection: ioredisOptions }).on('error', ignore)
    return (number) => queue.add('note', number, { jobId: `job-${number}`, removeOnComplete: true })
  },
}

let isWriting = true
process.stdin.on('data', () => {
  isWriting = false
})
process.stdin.on('end', () => process.exit(0))
const write = await clients[client.replace(/\d+$/, '')]()
for (let number = 1; isWriting; number++) {
  console.log(await write(number).then(() => number, String))
  await pause(10)
}
