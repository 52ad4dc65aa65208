/** Test of the replication slots on the console's Overview page, in Chromium. */
import assert from 'node:assert/strict'
import { connect } from 'node:net'
import { extendedTest as test } from '../extended.ts'
import { freePorts } from '../free-ports.ts'
import { scramLogin } from '../postgres/scram-client.ts'
import { WireClient } from '../postgres/wire-client.ts'
import { withCluster } from '../processes/cluster.ts'
import { ConsoleDriver, openBrowser, PASSWORD, skipWithoutBrowser } from './console-driver.ts'

const SKIP = { skip: skipWithoutBrowser }

test('the Overview page shows the lag of each slot, and warns of a lost one', SKIP, async (t) => {
  const [browser, port] = await Promise.all([openBrowser(), freePorts(1)])
  t.after(() => browser.close())
  const flags = { password: PASSWORD, 'postgres-port': port, 'max-slot-wal-keep-size': '1mb' }
  await withCluster({ size: 1, flags }, async (cluster) => {
    const { host } = cluster.node(0).options
    const client = new WireClient(connect({ host, port }))
    await scramLogin(client, 'root', PASSWORD)
    try {
      for (const [name, isTemporary] of [
        ['forgotten', false],
        ['search', false],
        ['busy', true],
      ]) {
        await client.query(`SELECT pg_create_logical_replication_slot('${name}', 'pgoutput', ${isTemporary})`)
        await client.query("SELECT pg_logical_emit_message(false, 'p', repeat('x', 400 * 1024))")
      }
      const visit = await ConsoleDriver.begin(browser, cluster)
      await visit.logIn()
      await visit.go('overview')
      await visit.page.getByText('The replication slot forgotten is lost').waitFor()
      const rows = await visit.page.getByLabel('Replication slots').getByRole('row').allInnerTexts()
      assert.match(rows.join(), /forgotten\s+postgres\s+lost.*inactive\s+800.*\sactive\s+400/s)
      await visit.page.setViewportSize({ width: 390, height: 800 })
      await visit.audit()
      assert.deepEqual(visit.faults, [])
    } finally {
      client.close()
    }
  })
})
