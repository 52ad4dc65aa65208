/** Tests of console sessions in Chromium: login, logout, and failover to another node on the same host. */
import assert from 'node:assert/strict'
import { after, before, describe } from 'node:test'
import type { Browser } from 'playwright-core'
import { extendedTest as test } from '../extended.ts'
import { withCluster } from '../processes/cluster.ts'
import { ConsoleDriver, openBrowser, originOf, PASSWORD, skipWithoutBrowser } from './console-driver.ts'

/** Everything that the page has stored, plus the cookies that scripts can read. */
const STORED = `indexedDB.databases().then((databases) =>
  [...Object.values(localStorage), ...Object.values(sessionStorage), ...databases, document.cookie, name].join(''))`

describe('a session of the console', { skip: skipWithoutBrowser }, () => {
  let browser: Browser
  before(async () => {
    browser = await openBrowser()
  })
  after(() => browser.close())

  test('wants the password, leaves no secret in URLs or storage, and ends with the logout', () =>
    withCluster({ size: 1, flags: { password: PASSWORD } }, async (cluster) => {
      const visit = await ConsoleDriver.begin(browser, cluster)
      const { page } = visit
      const urls: string[] = []
      page.on('request', (request) => urls.push(request.url()))
      await page.getByLabel('Password').fill('not the password')
      await page.keyboard.press('Enter')
      await page
        .getByRole('alert')
        .getByText(/password/i)
        .first()
        .waitFor()
      assert.deepEqual(await page.context().cookies(), [])
      await visit.logIn()
      const cookies = await page.context().cookies()
      assert.deepEqual(
        cookies.map(({ httpOnly, sameSite }) => [httpOnly, sameSite]),
        [[true, 'Strict']],
      )
      assert.equal(await page.evaluate(STORED), '')
      await page.reload()
      await page.getByRole('button', { name: 'Log out' }).click()
      await page.getByLabel('Password').waitFor()
      assert.deepEqual(await page.context().cookies(), [])
      const cookie = cookies.map(({ name, value }) => `${name}=${value}`).join('; ')
      const headers = { cookie, 'x-kvorum-console': '1' }
      assert.equal((await fetch(`${originOf(cluster.node(0))}/v1/kv/k`, { headers })).status, 401)
      // Every token begins with eyJ.
      assert.doesNotMatch([...urls, page.url()].join(' '), /password|eyJ[\w-]+\.eyJ/)
      await visit.end()
    }))

  test('goes on at another port of the host, without a password, with what was typed', () =>
    withCluster({}, async (cluster) => {
      const visit = await ConsoleDriver.begin(browser, cluster)
      const { page } = visit
      await visit.go('sql')
      await page.getByRole('textbox', { name: 'SQL' }).fill("SELECT '\"><b>' AS typed")
      await cluster.node(0).kill()
      await page.getByText('n1 stopped responding').waitFor()
      assert.ok(
        cluster.running.some((node) => page.url() === `${originOf(node)}/console#/sql`),
        page.url(),
      )
      await page.getByText('AS typed').waitFor()
      await page.getByRole('button', { name: 'Run', exact: true }).click()
      await page.getByRole('cell', { name: '"><b>' }).waitFor()
      assert.deepEqual(await page.context().cookies(), [])
      await visit.end()
    }))
})
