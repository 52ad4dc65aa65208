/** Tests that the released client and this one exclude each other, although they join a queue differently. */
import assert from 'node:assert/strict'
import { pathToFileURL } from 'node:url'
import * as current from '../../client/web.ts'
import { extendedTest as test } from '../extended.ts'
import { withCluster } from '../processes/cluster.ts'
import { releasedEntry } from './released-build.ts'

const ROUNDS = 10

for (const server of ['this', 'the released'] as const) {
  test(`released and new clients take turns at a lock on ${server} server`, async (t) => {
    const entry = await releasedEntry()
    if (entry === null) return t.skip('the released commit is not in the history')
    const released: typeof current = await import(new URL('../../client/web.js', pathToFileURL(entry)).href)
    await withCluster({ size: 1, ...(server === 'this' ? {} : { entry }) }, async (cluster) => {
      const address = `127.0.0.1:${cluster.node(0).options.httpPort}`
      const options = { timeoutMs: 100_000 }
      const clients = await Promise.all(
        [released, current, current].map(({ connect }) => connect(address, options)),
      )
      const tokens: number[] = []
      const takeTurns = async (client: current.Client): Promise<void> => {
        for (let round = 0; round < ROUNDS; round++) {
          const lock = await client.lock('job', { ttlMs: 600_000 })
          tokens.push(lock.token)
          await client.set('count', ((await client.get<number>('count')) ?? 0) + 1)
          await lock.release()
        }
      }
      try {
        await Promise.all([...clients, ...clients].map(takeTurns))
        assert.equal(await clients[0]?.get('count'), 2 * clients.length * ROUNDS)
        assert.deepEqual(
          tokens,
          [...new Set(tokens)].sort((a, b) => a - b),
        )
        for (const holder of clients) {
          const lock = await holder.lock('job', { ttlMs: 600_000 })
          for (const other of clients) assert.equal(await other.tryLock('job'), undefined)
          await lock.release()
        }
      } finally {
        await Promise.all(clients.map((client) => client.close()))
      }
    })
  })
}
