/** Tests of the console in Chromium on three nodes: every page, the cluster actions, and losing the node. */
import assert from 'node:assert/strict'
import { after, before, describe } from 'node:test'
import type { Browser, Page } from 'playwright-core'
import { connect, type KvorumError } from '../../client/web.ts'
import { extendedTest as test } from '../extended.ts'
import { until } from '../processes/wait.ts'
import { ConsoleDriver, openBrowser, originOf, PASSWORD, skipWithoutBrowser } from './console-driver.ts'
import { openSampleCluster, PAGES, type SampleCluster } from './sample.ts'

describe('the console', { skip: skipWithoutBrowser }, () => {
  let browser: Browser
  let sample: SampleCluster
  let visit: ConsoleDriver
  let page: Page

  before(async () => {
    ;[browser, sample] = await Promise.all([openBrowser(), openSampleCluster()])
    visit = await ConsoleDriver.begin(browser, sample.cluster)
    page = visit.page
    await visit.logIn()
  })

  after(async () => {
    await browser.close()
    await sample.close()
  })

  const press = (name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click()

  /** The button is disabled until the name is typed. */
  async function confirm(name: string, action: string): Promise<void> {
    const dialog = page.getByRole('dialog')
    await dialog.getByLabel('Name').fill(`${name}x`)
    assert(await dialog.getByRole('button', { name: action }).isDisabled())
    await dialog.getByLabel('Name').fill(name)
    await page.keyboard.press('Enter')
    await dialog.waitFor({ state: 'detached' })
  }

  test('shows every page at 390 pixels, accessibly', async () => {
    await page.setViewportSize({ width: 390, height: 800 })
    await page.emulateMedia({ colorScheme: 'dark' })
    for (const [route, text] of Object.entries(PAGES)) {
      await visit.go(route)
      await page.getByText(text).first().waitFor()
      await visit.audit()
    }
    await page.setViewportSize({ width: 1280, height: 800 })
  })

  test('is gone through by keyboard, and keeps the theme that was chosen', async () => {
    const background = (): Promise<string> => page.evaluate('getComputedStyle(document.body).backgroundColor')
    const dark = await background()
    await page.getByRole('button', { name: 'Theme' }).press('Enter')
    await page.reload()
    await page.getByRole('navigation').waitFor()
    assert.notEqual(await background(), dark)
    await until('the shortcut', async () => {
      await page.keyboard.type('gb')
      return page.url().endsWith('#/backups')
    })
    await page.getByRole('region', { name: 'Backups' }).waitFor()
    await page.keyboard.press('?')
    await page.getByRole('dialog', { name: 'Keyboard' }).waitFor()
    await page.keyboard.press('Escape')
    await page.getByRole('dialog').waitFor({ state: 'detached' })
  })

  test('charts the writes of any member, and shows the disks of all', async () => {
    await visit.go('overview')
    const client = await connect(originOf(sample.cluster.node(2)), { password: PASSWORD, timeoutMs: 100_000 })
    const writes = page.getByRole('listitem').filter({ hasText: 'writes' })
    await until('a rate and a latency', async (saw) => {
      await client.set('count', 1)
      const texts = await writes.allInnerTexts()
      saw(texts)
      return texts.length === 2 && texts.every((text) => /[1-9]/.test(text))
    })
    await until('three disks', async () => (await page.getByText(/used, .* free/).count()) === 3)
  })

  test('tells slow commands and clients as text, and clears or cuts off by name', async () => {
    await visit.go('slow')
    await page.getByRole('cell', { name: 'SET <b>key \\x1b[31m<img src=x>' }).waitFor()
    await press('Clear')
    await confirm('n1', 'Clear')
    await page.getByText('No slow commands').waitFor()
    const connection = await sample.cluster.node(0).connect(PASSWORD)
    await connection.command('CLIENT', 'SETNAME', '<i>worker')
    await visit.go('clients')
    await page.getByRole('row', { name: '<i>worker root' }).getByRole('button').click()
    await confirm('<i>worker', 'Disconnect')
    await assert.rejects(connection.command('PING'))
  })

  test('ranks statements by their total time, and resets them', async () => {
    await visit.go('statements')
    await press('Reset')
    await confirm('statements', 'Reset')
    await page.getByText('No statements yet').waitFor()
    for (const text of ['SELECT 1', 'SELECT pg_sleep(0.5)', 'SELECT 2'])
      await sample.client.query(text, { dialect: 'postgres' })
    await press('Refresh')
    assert.match(`${await page.getByRole('row').nth(1).textContent()}`, /^SELECT pg_sleep\(\$1\)/)
  })

  test("lists an account's privileges, also those of its roles", async () => {
    for (const text of [
      'CREATE ROLE clerks',
      'GRANT clerks TO ann',
      'GRANT TEMP ON DATABASE kvorum TO clerks',
    ])
      await sample.client.query(text, { dialect: 'postgres' })
    await visit.go('accounts')
    await press('Privileges: ann')
    await page.getByRole('row', { name: 'database postgres TEMPORARY clerks' }).waitFor()
    await visit.audit()
    await press('Close')
    await page.getByRole('row', { name: 'clerks – ann' }).waitFor()
    await visit.screenshot('roles')
    await press('Privileges: clerks')
    await page.getByRole('row', { name: 'database postgres TEMPORARY' }).waitFor()
    await press('Close')
  })

  test('lists the largest object first', async () => {
    await sample.client.query(`CREATE TABLE shop.texts (id INT PRIMARY KEY, body TEXT);
      INSERT INTO shop.texts SELECT i, repeat('x', 10000) FROM generate_series(1, 200) g(i)`)
    await visit.go('sizes')
    const first = page.getByLabel('Sizes').getByRole('row').nth(1)
    assert.match(`${await first.textContent()}`, /^shop\.textspostgrestable[12]\.\d MiB/)
    await visit.screenshot('sizes')
  })

  test('shows the policies of a table, and says that they are not in force', async () => {
    await visit.go('tables?schema=shop&table=items&view=structure')
    await page.getByText('Row-level security is off').waitFor()
    await page
      .getByRole('row', { name: /^named AS PERMISSIVE FOR SELECT TO buyers USING .*name IS NOT NULL/ })
      .waitFor()
    await visit.screenshot('policies')
  })

  test('shows the consumer groups of a stream, and their consumers', async () => {
    await visit.go('keys?key=orders')
    await page.getByRole('row', { name: 'packers 1 1 1-1' }).getByRole('button').click()
    await page.getByRole('row', { name: '<b>bo 1' }).waitFor()
    await visit.screenshot('consumer-groups')
  })

  test('shows who blocks a statement of another node, cancels it, and terminates the blocker', async () => {
    const client = await connect(originOf(sample.cluster.node(2)), { password: PASSWORD, timeoutMs: 100_000 })
    const update = "UPDATE shop.items SET name = 'Kettle' WHERE id = 1"
    const blocker = client.sqlTransaction(async (tx) => {
      await tx.query('SELECT * FROM shop.items FOR UPDATE')
      const canceled = assert.rejects(client.query(update), /canceling statement/)
      await visit.go('activity')
      const waiter = page.getByRole('row', { name: /UPDATE shop.* 1 row of shop.items, blocked by \d+/ })
      await waiter.waitFor()
      await visit.audit()
      await visit.screenshot('activity')
      await waiter.getByRole('button', { name: 'Cancel' }).click()
      await visit.screenshot('activity-dialog')
      await press('Cancel the statement')
      await canceled
      const idle = page.getByRole('row', { name: /idle in transaction.* 2 rows of shop.items/ })
      await idle.getByRole('button', { name: 'Terminate' }).click()
      await press('Terminate the session')
      await page.getByText('No statement is running').waitFor()
    })
    await assert.rejects(
      blocker,
      (error: KvorumError) => error.details?.sqlstate === '25P01' || assert.fail(error),
    )
    await client.close()
  })

  test('gives an account no more than it may', async () => {
    const hers = await ConsoleDriver.begin(browser, sample.cluster)
    await hers.logIn(PASSWORD, 'ann')
    await hers.page.getByText('only to accounts that may run INFO').waitFor()
    await hers.page.getByText('redis://ann:@').waitFor()
    for (const route of ['sizes', 'backups', 'slow', 'clients']) {
      await hers.go(route)
      await hers.page.getByRole('heading', { name: new RegExp(route, 'i') }).waitFor()
      await hers.page.getByText('This account does not have permission').waitFor()
    }
    await hers.end()
  })

  test('hands leadership over, goes on at another host when its node dies, and removes that node', async () => {
    const { cluster } = sample
    const { leader } = JSON.parse(await sample.client.command(['KVORUM', 'STATUS']))
    const next = leader === 'n1' ? 'n2' : 'n1'
    await visit.go('members')
    await press(`Make leader: ${next}`)
    await press('Transfer')
    await page.getByText(`${next} is the leader`).waitFor()
    await visit.go('sql')
    await page.getByRole('textbox', { name: 'SQL' }).fill('SELECT 6 * 7 AS answer')
    await cluster.node(0).kill()
    await page.getByText('n1 stopped responding').waitFor()
    assert(!page.url().startsWith(originOf(cluster.node(0))))
    await page.getByText('AS answer').waitFor()
    await press('Run')
    await page.getByRole('cell', { name: '42' }).waitFor()
    await visit.go('members')
    await page.getByText('Serving without n1').waitFor()
    await press('Remove n1')
    await confirm('n1', 'Remove')
    await page.getByText('2 of 2 voters are up').waitFor()
    await visit.end()
  })
})
