/** Test of the console's keys page on the Redis Cluster keyspace, in Chromium. */
import assert from 'node:assert/strict'
import { Connection } from '../../client/connection.ts'
import { extendedTest as test } from '../extended.ts'
import { freePorts } from '../free-ports.ts'
import { withCluster } from '../processes/cluster.ts'
import { ConsoleDriver, openBrowser, PASSWORD, skipWithoutBrowser } from './console-driver.ts'

test("the keys page shows a shard's keys apart from the databases", {
  skip: skipWithoutBrowser,
}, async (t) => {
  const port = await freePorts(1)
  const flags = { password: PASSWORD, shards: 1, 'redis-cluster-port': port }
  const browser = await openBrowser()
  t.after(() => browser.close())
  await withCluster({ size: 1, flags }, async (cluster) => {
    const visit = await ConsoleDriver.begin(browser, cluster)
    const { page } = visit
    await visit.logIn()
    for (const [at, key] of [
      [cluster.node(0).options.redisPort, 'in-database'],
      [port, 'in-shard'],
    ] as const) {
      const connection = await Connection.open(`redis://:${PASSWORD}@127.0.0.1:${at}`)
      await connection.command('SET', key, `value ${key}`).finally(() => connection.close())
    }
    await visit.go('keys')
    await page.getByText('in-database').waitFor()
    await page.getByLabel('Database', { exact: true }).selectOption('shard1')
    await page.getByText('in-shard').click()
    assert.equal(await page.getByLabel('Value', { exact: true }).inputValue(), 'value in-shard')
    assert.equal(await page.getByText('in-database').count(), 0)
    assert.deepEqual(visit.faults, [])
  })
})
