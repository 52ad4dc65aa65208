/** Tests of the console in Chromium while members are down, and when they return. */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { Browser } from 'playwright-core'
import { extendedTest } from '../extended.ts'
import { openCluster, RULE_TIMES, type TestCluster } from '../processes/cluster.ts'
import { until } from '../processes/wait.ts'
import { ConsoleDriver, openBrowser, originOf, skipWithoutBrowser } from './console-driver.ts'

describe('a console that was loaded while members were down', { skip: skipWithoutBrowser }, () => {
  let browser: Browser
  let cluster: TestCluster
  let visit: ConsoleDriver
  const allowed = async (): Promise<string[]> => {
    const { headers } = await fetch(`${originOf(cluster.node(0))}/console`)
    return /connect-src ([^;]*)/.exec(headers.get('content-security-policy') ?? '')?.[1]?.split(' ') ?? []
  }
  before(async () => {
    ;[browser, cluster] = await Promise.all([openBrowser(), openCluster({ flags: RULE_TIMES })])
  })
  after(() => Promise.all([browser.close(), cluster.close()]))

  test('may reach the members that its node has seen, and no others', async () => {
    await Promise.all([cluster.node(1).kill(), cluster.node(2).kill()])
    await until('the loss of the quorum', async () => !(await cluster.node(0).status()).quorum)
    assert.deepEqual((await allowed()).sort(), ["'self'", ...cluster.nodes.map(originOf)].sort())
    await cluster.node(0).kill()
    cluster.node(0).start()
    const own = await until('n1 to serve the page', () => allowed().catch(() => null))
    assert.deepEqual(own, ["'self'", originOf(cluster.node(0))])
  })

  test('says what it waits for', async () => {
    visit = await ConsoleDriver.begin(browser, cluster)
    for (const route of ['keys', 'activity']) {
      await visit.go(route)
      await visit.page.getByRole('heading', { name: new RegExp(route, 'i'), level: 1 }).waitFor()
      await visit.page.getByText('Waiting for the cluster, which has no quorum.').waitFor()
    }
    assert.equal(await visit.page.getByText('Loading…').count(), 0)
    await visit.audit()
    await visit.screenshot('no-quorum')
  })

  test('does not reload for the members that return while a dialog is open', async () => {
    const { page } = visit
    await page.getByRole('button', { name: /shortcuts/i }).click()
    await Promise.all([cluster.node(1).restart(), cluster.node(2).restart()])
    await page.getByText(/must reload before it can reach n\d, n\d/).waitFor()
    await page.getByText('No statement is running').waitFor()
    assert.equal(await page.getByRole('dialog').count(), 1)
    await page.keyboard.press('Escape')
    await visit.screenshot('must-reload')
    await visit.go('sql')
  })

  extendedTest('does not reload with a draft that is too large to carry', async () => {
    const { page } = visit
    await page.getByRole('textbox', { name: 'SQL' }).fill(`-- ${'€'.repeat(450_000)}`)
    // The page polls once a second, and counts as unused after three.
    for (let polls = 0; polls < 6; polls++)
      await page.waitForResponse(`${originOf(cluster.node(0))}/console/look`)
    assert.equal(await page.getByText('The console has reloaded').count(), 0)
  })

  test('reloads with its drafts once it is unused', async () => {
    const { page } = visit
    await page.getByRole('textbox', { name: 'SQL' }).fill('SELECT 1 AS typed')
    await page.getByText('The console has reloaded').waitFor()
    await page.getByText('AS typed').waitFor()
  })

  test('polls again after an error', async () => {
    const { page } = visit
    const refusal = { status: 400, json: { code: 'BAD_REQUEST', detail: 'refused once' } }
    await page.route('**/v1/api/sql', (route) => route.fulfill(refusal))
    await visit.go('activity')
    await page.getByRole('button', { name: 'Try again' }).waitFor()
    await page.unrouteAll()
    await page.getByText('No statement is running').waitFor()
  })

  test('fails over to one of them', async () => {
    await cluster.node(0).kill()
    await visit.page.getByText('n1 stopped responding').waitFor()
    await visit.page.getByText('No statement is running').waitFor()
    await visit.end()
  })
})
