/** Tests in Chromium of the console's edits that are canceled, overtaken or interrupted, and of long elements. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, describe } from 'node:test'
import type { Browser, Page, Route } from 'playwright-core'
import { type Client, connect, type Word } from '../../client/web.ts'
import { extendedTest as test } from '../extended.ts'
import { openCluster, type TestCluster } from '../processes/cluster.ts'
import { ConsoleDriver, openBrowser, originOf, skipWithoutBrowser } from './console-driver.ts'

const IN_DOUBT = 'may or may not have been applied'

let cluster: TestCluster
let client: Client
let browser: Browser
let visit: ConsoleDriver
let page: Page

const redis = (...words: Word[]) => client.command(words)
const dialog = () => page.getByRole('dialog')
const press = (name: string) => page.getByRole('button', { name, exact: true }).last().click()
const sees = (text: string) => page.getByText(text).first().waitFor()
const field = (name: string) => dialog().getByLabel(name, { exact: true })
const names = async () => (await client.query('SELECT name FROM people ORDER BY id')).map(({ name }) => name)

async function close(name = 'Cancel'): Promise<void> {
  await press(name)
  await dialog().waitFor({ state: 'detached' })
}

async function openKey(key: string): Promise<void> {
  await visit.go(`keys?key=${key}`)
  await page
    .locator('.detail', { has: page.locator('h2', { hasText: key }) })
    .getByLabel('Elements')
    .waitFor()
}

async function download(name: string): Promise<Buffer> {
  const [file] = await Promise.all([page.waitForEvent('download'), press(name)])
  return readFileSync(await file.path())
}

/** Loses the requests that match until `cancel` has run. Fails if the console sends one after that. */
async function cancelWhileLost(request: RegExp, submit: string, cancel: () => Promise<void>): Promise<void> {
  const retried = Promise.withResolvers<void>()
  let attempts = 0
  const lose = (route: Route): Promise<void> => {
    if (!request.test(route.request().postData() ?? '')) return route.fallback()
    if (++attempts === 2) retried.resolve()
    return route.abort()
  }
  await page.route('**/v1/**', lose)
  await press(submit)
  await retried.promise
  await cancel()
  // The console polls once a second, and pauses for less between retries.
  const polled = () => page.waitForResponse(/\/console\//)
  await polled()
  const sent = attempts
  await polled()
  await polled()
  assert.equal(attempts, sent)
  await page.unroute('**/v1/**', lose)
}

describe('edits in the console', { skip: skipWithoutBrowser }, () => {
  before(async () => {
    ;[cluster, browser] = await Promise.all([openCluster({}), openBrowser()])
    client = await connect(originOf(cluster.node(1)), { dialect: 'postgres', timeoutMs: 100_000 })
    await client.query(`CREATE TABLE people (id int PRIMARY KEY, name text);
      INSERT INTO people VALUES (1, 'Ada'), (2, 'Alan')`)
    visit = await ConsoleDriver.begin(browser, cluster)
    page = visit.page
  })
  after(async () => {
    await client?.close()
    await browser?.close()
    await cluster?.close()
  })
  testCancel()
  testCollections()
  testKeys()
  testLongValues()
  testFailover()
})

function testCancel(): void {
  test('Cancel stops the retries of a deletion, and is in doubt only once that was sent', async () => {
    await visit.go('tables?table=people')
    await page.getByLabel('Select row 1').check()
    await press('Delete 1 row')
    await cancelWhileLost(/count\(/, 'Delete', close)
    assert.equal(await page.getByText(IN_DOUBT).count(), 0)
    await page.getByLabel('Select row 1').check()
    await press('Delete 1 row')
    await cancelWhileLost(/DELETE FROM/, 'Delete', () => press('Cancel'))
    await dialog().getByText(IN_DOUBT).waitFor()
    await visit.screenshot('edits-canceled')
    await visit.audit()
    await close('Close')
    assert.deepEqual(await names(), ['Ada', 'Alan'])
  })

  test('Escape and the Back button stop a change too', async () => {
    await press('Open row 1')
    await field('name').fill('Grace')
    await cancelWhileLost(/"UPDATE/, 'Save', () => page.keyboard.press('Escape'))
    await dialog().getByText(IN_DOUBT).waitFor()
    await close('Close')
    await visit.go('accounts')
    await press('New account')
    await field('Name').fill('ann')
    await field('Password').fill('a long password')
    await cancelWhileLost(/CREATE USER/, 'Create', async () => void (await page.goBack()))
    await sees(IN_DOUBT)
    await press('Dismiss')
  })
}

function testCollections(): void {
  test('an element that has changed is not removed', async () => {
    const cases: [key: string, name: string, made: Word[], changed: Word[], count: string][] = [
      ['hash', 'f', ['HSET', 'hash', 'f', 'old'], ['HSET', 'hash', 'f', 'new'], 'HLEN'],
      ['zset', 'm', ['ZADD', 'zset', 1, 'm'], ['ZADD', 'zset', 2, 'm'], 'ZCARD'],
      ['stream', '1-1', ['XADD', 'stream', '1-1', 'f', 'old'], ['XADD', 'stream', '1-1', 'f', 'new'], 'XLEN'],
    ]
    for (const [key, name, made, changed, count] of cases) {
      await redis(...made)
      await openKey(key)
      await press(`Remove ${name}`)
      await field('Name').fill(name)
      await redis('DEL', key)
      await redis(...changed)
      await press('Remove')
      await sees('Not removed: the')
      assert.equal(await redis(count, key), 1)
      await close()
    }
  })

  test('an element is added to a key with its TTL, and never to one that is gone', async () => {
    const cases: [made: Word[], noun: string, label: string][] = [
      [['HSET', 'a-hash', 'f', 'v'], 'field', 'Field'],
      [['RPUSH', 'a-list', 'v'], 'item', 'Value'],
      [['SADD', 'a-set', 'm'], 'member', 'Member'],
      [['ZADD', 'a-zset', 1, 'm'], 'member', 'Score'],
      [['XADD', 'a-stream', '*', 'f', 'v'], 'entry', 'Field'],
    ]
    for (const [made, noun, label] of cases) {
      const key = `${made[1]}`
      await redis(...made)
      await redis('EXPIRE', key, 3_600)
      await openKey(key)
      await press(`Add ${noun}`)
      await field(label).fill('2')
      await close('Save')
      await sees(`2 ${noun.slice(0, -1)}`)
      assert(Number(await redis('TTL', key)) > 0)
      await press(`Add ${noun}`)
      await field(label).fill('3')
      await redis('PEXPIREAT', key, 1)
      await press('Save')
      await sees('Not added: the key was deleted or has expired')
      assert.equal(await redis('EXISTS', key), 0)
      await close()
    }
  })
}

function testKeys(): void {
  test('a key that was deleted and created again is not deleted', async () => {
    await redis('RPUSH', 'again', 'old')
    await openKey('again')
    await press('Delete')
    await field('Name').fill('again')
    await redis('DEL', 'again')
    await redis('RPUSH', 'again', 'new')
    await press('Delete')
    await sees('Not deleted: the key')
    await close()
    await page.getByLabel('Elements').getByText('new').waitFor()
    await press('Delete')
    await field('Name').fill('again')
    await redis('RPUSH', 'again', 'more')
    await close('Delete')
    assert.equal(await redis('EXISTS', 'again'), 0)
  })
}

function testLongValues(): void {
  test('long values, members, fields and entries are read whole and downloaded', async () => {
    const long = `${'long '.repeat(200)}end`
    // The parts end inside a character.
    const large = `${'€uro '.repeat(40_000)}end`
    const readParts = async (area: ReturnType<typeof field>): Promise<string> => {
      const first = await area.inputValue()
      await press('Next')
      await sees('Part 2 of 2')
      return first + (await area.inputValue())
    }
    await redis('HSET', 'long-hash', long, large)
    await openKey('long-hash')
    await press(`View ${long.slice(0, 100).trim()}`)
    assert.equal(await field('Field').inputValue(), long)
    assert((await readParts(field('Value'))) === large)
    assert(String(await download('Download Value')) === large)
    await visit.screenshot('edits-view')
    await visit.audit()
    await close('Close')
    await redis('SADD', 'long-set', Buffer.from(`${long}\xff`, 'latin1'))
    await openKey('long-set')
    await visit.screenshot('edits-set')
    await page.getByRole('button', { name: 'View long' }).click()
    assert.equal((await download('Download Member')).toString('latin1'), `${long}\xff`)
    await close('Close')
    await redis('XADD', 'long-stream', '1-1', 'body', long, 'body', 'again')
    await openKey('long-stream')
    await press('View 1-1')
    assert.equal(await field('body').first().inputValue(), long)
    assert.deepEqual(JSON.parse(String(await download('Download as JSON'))).fields.flat(), [
      'body',
      long,
      'body',
      'again',
    ])
    await close('Close')
    await redis('SET', 'long-string', large)
    await visit.go('keys?key=long-string')
    await sees('Part 1 of 2')
    await visit.screenshot('edits-string')
    assert((await readParts(page.getByLabel('Value', { exact: true }))) === large)
  })
}

function testFailover(): void {
  test('an edit whose node dies before it answers is carried over, and its outcome is told', async () => {
    await visit.go('tables?table=people')
    await press('Open row 2')
    await field('name').fill('Edsger')
    const applied = Promise.withResolvers<void>()
    await page.route(`${originOf(cluster.node(0))}/v1/api/sql`, async (route) => {
      if (!route.request().postData()?.includes('"UPDATE')) return route.fallback()
      // The node applies the statement, and its answer is lost.
      await route.fetch().catch(() => null)
      applied.resolve()
    })
    await press('Save')
    await applied.promise
    await cluster.node(0).kill()
    await sees('n1 stopped responding')
    await dialog().getByText(IN_DOUBT).waitFor()
    assert.equal(await field('name').inputValue(), 'Edsger')
    await visit.screenshot('edits-failover')
    await press('Save')
    await sees('The row already has what you entered.')
    await field('name').fill('Barbara')
    await close('Save')
    assert.deepEqual(await names(), ['Ada', 'Barbara'])
    await visit.end()
  })
}
