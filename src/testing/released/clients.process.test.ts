/** Tests of the released client against this server, and of this client against the released server. */
import assert from 'node:assert/strict'
import { pathToFileURL } from 'node:url'
import { connect } from '../../client/web.ts'
import { extendedTest as test } from '../extended.ts'
import { NO_REFUSALS, withCluster } from '../processes/cluster.ts'
import { until } from '../processes/wait.ts'
import * as current from '../runtimes/journey.ts'
import { releasedEntry } from './released-build.ts'

const password = 'open sesame'

for (const older of ['client', 'server'] as const) {
  test(`with the released ${older}, nothing is lost or doubled when the client's node is killed`, async (t) => {
    const entry = await releasedEntry()
    if (entry === null) return t.skip('the released commit is not in the history')
    const released: typeof current = await import(
      new URL('../runtimes/journey.js', pathToFileURL(entry)).href
    )
    const { journey } = older === 'client' ? released : current
    await withCluster(
      { flags: { ...NO_REFUSALS, password }, ...(older === 'server' && { entry }) },
      async (cluster) => {
        const addresses = cluster.nodes.map(({ options }) => `127.0.0.1:${options.httpPort}`)
        const client = await connect(addresses, { password, timeoutMs: 100_000 })
        await client.sql`CREATE TABLE rounds (id BIGINT AUTO_INCREMENT PRIMARY KEY, who TEXT,
          round INT, is_last BOOLEAN)`
        const count = async (): Promise<number> => Number((await client.get('count/one')) ?? 0)
        const faults = async (): Promise<void> => {
          await until('five rounds', async () => (await count()) >= 5)
          await cluster.node(0).kill()
          const before = await count()
          await until('five more', async () => (await count()) >= before + 5)
          await client.set('stop', true)
        }
        const [rounds] = await Promise.all([journey({ name: 'one', addresses, password }), faults()])
        assert.equal(await count(), rounds)
        assert.deepEqual(await client.sql`SELECT COUNT(*) AS rows FROM rounds`, [{ rows: BigInt(rounds) }])
      },
    )
  })
}
