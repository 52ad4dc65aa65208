/** Tests of the console's Tables page in Chromium. Its changes are verified through the client. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, describe } from 'node:test'
import type { Browser, Page } from 'playwright-core'
import { type Client, connect } from '../../client/web.ts'
import { extendedTest as test } from '../extended.ts'
import type { TestCluster } from '../processes/cluster.ts'
import { openSharedCluster, postgresPortOf } from '../processes/shared-cluster.ts'
import { ConsoleDriver, openBrowser, originOf, skipWithoutBrowser } from './console-driver.ts'

const TABLES = `CREATE TABLE people (id serial PRIMARY KEY, name text NOT NULL, vip boolean DEFAULT true, note text);
  CREATE TABLE orders (id int PRIMARY KEY, person int REFERENCES people ON DELETE CASCADE);
  INSERT INTO people (name, note) VALUES ('<b>Ada', E'a\\r\\nb'), ('=Alan', repeat('x', 1000));
  INSERT INTO orders SELECT i, 1 + i % 2 FROM generate_series(1, 60) i`

let cluster: TestCluster
let client: Client
let browser: Browser
let visit: ConsoleDriver
let page: Page

const press = (name: string) => page.getByRole('button', { name, exact: true }).click()
const sees = (text: string) => page.getByText(text).first().waitFor()
const field = (name: string) => page.getByLabel(name, { exact: true })
const cell = (text: string) => page.locator('.sheet td', { hasText: text })
const closed = () => page.getByRole('dialog').waitFor({ state: 'detached' })
const person = async (id: number) =>
  (await client.query(`SELECT name, vip, note FROM people WHERE id = ${id}`))[0]

describe('the page of tables', { skip: skipWithoutBrowser }, () => {
  before(async () => {
    ;[cluster, browser] = await Promise.all([openSharedCluster(1), openBrowser()])
    client = await connect(originOf(cluster.node(0)), { dialect: 'postgres', timeoutMs: 100_000 })
    await client.query(TABLES)
    visit = await ConsoleDriver.begin(browser, cluster)
    page = visit.page
  })
  after(async () => {
    await client?.close()
    await browser?.close()
    await cluster?.close()
  })

  test('the address keeps the page, the order and the filters, and a foreign key leads to its row', async () => {
    await visit.go('tables?table=orders')
    await sees('1–50 of 60 rows')
    await press('Next page')
    await sees('51–60 of 60 rows')
    await press('id integer')
    await sees('1–50 of 60 rows')
    await press('id integer')
    await press('Add filter')
    await field('Operator').selectOption('<')
    await field('Value').fill('3')
    await page.keyboard.press('Enter')
    await page.reload()
    await sees('1–2 of 2 rows')
    assert.deepEqual(await page.locator('.sheet td.number').allTextContents(), ['2', '1', '1', '2'])
    await page.getByRole('link', { name: 'referenced row' }).first().click()
    await cell('<b>Ada').waitFor()
    await sees('1–1 of 1 row')
  })

  test('a partition leads to its parent, and a materialized view shows its indexes', async () => {
    await client.query(`CREATE TABLE events (day int) PARTITION BY RANGE (day);
      CREATE TABLE early PARTITION OF events FOR VALUES FROM (1) TO (9);
      CREATE MATERIALIZED VIEW days AS TABLE events; CREATE INDEX by_day ON days (day)`)
    await visit.go('tables?table=early&view=structure')
    await sees('FOR VALUES FROM (1) TO (9)')
    await page.getByRole('link', { name: 'public.events' }).click()
    await sees('partitioned table')
    await visit.go('tables?table=days&view=structure')
    await sees('CREATE INDEX by_day')
  })

  test("an edit keeps what was not typed, and stops at another's change", async () => {
    await visit.go('tables?table=people')
    await cell('xxx').dblclick()
    await field('note').press('End')
    await page.keyboard.press('Control+End')
    await page.keyboard.type('y')
    await page.keyboard.press('Enter')
    await closed()
    assert.equal((await person(2))?.note, `${'x'.repeat(1_000)}y`)
    await press('Open row 1')
    await field('note').fill(`${await field('note').inputValue()}c`)
    await client.query("UPDATE people SET name = 'Grace' WHERE id = 1")
    await press('Save')
    await sees('name = Grace')
    assert.equal((await person(1))?.note, 'a\r\nb')
    await visit.audit()
    await press('Save anyway')
    await closed()
    assert.deepEqual(await person(1), { name: 'Grace', vip: true, note: 'a\r\nbc' })
  })

  test('a cell receives the first keystroke, and a deleted row is not written again', async () => {
    await visit.go('tables?table=orders')
    await cell('50').press('Enter')
    await page.keyboard.type('123')
    assert.equal(await field('id').inputValue(), '123')
    await client.query('DELETE FROM orders WHERE id = 50')
    await page.keyboard.press('Enter')
    await sees('Not saved: the row was deleted')
    await press('Cancel')
    await sees('of 59 rows')
  })

  test('the chosen database is kept between Tables and SQL', async () => {
    const open = async (name: string): Promise<string> => {
      await page.getByRole('navigation').getByRole('link', { name }).click()
      await page.getByRole('heading', { name, level: 1 }).waitFor()
      return field('Database').inputValue()
    }
    await client.query('CREATE DATABASE shop')
    await press('Refresh')
    await field('Database').selectOption('shop')
    await sees('No tables')
    assert.deepEqual([await open('SQL'), await open('Tables'), await open('SQL')], ['shop', 'shop', 'shop'])
    await field('Database').selectOption('postgres')
    assert.equal(await open('Tables'), 'postgres')
  })

  test('the overview shows how to connect', async () => {
    await visit.go('overview')
    await sees('postgres://')
    assert.deepEqual(await page.locator('.connect code').allTextContents(), [
      `postgres://root@127.0.0.1:${postgresPortOf(cluster.node(0))}/postgres`,
      `redis://127.0.0.1:${cluster.node(0).options.redisPort}`,
      originOf(cluster.node(0)),
    ])
  })

  test('rows are added with defaults, downloaded and deleted', async () => {
    await visit.go('tables?table=people')
    await cell('Grace').waitFor()
    await press('Add row')
    await press('Add')
    await sees('violates not-null')
    await field('name').fill('Edsger')
    await press('Set empty: note')
    await press('Add')
    await page.getByRole('link', { name: 'Show it' }).click()
    await sees('1–1 of 1 row')
    await cell('Edsger').waitFor()
    await press('Remove filter')
    await sees('1–3 of 3 rows')
    await press('Download')
    const [download] = await Promise.all([page.waitForEvent('download'), page.getByText('CSV for').click()])
    assert.match(readFileSync(await download.path(), 'utf8'), /\n2,'=Alan,true,x+y\n\d,Edsger,true,""\n$/)
    await field('Select row 2').check()
    await press('Delete 1 row')
    await sees('public.orders will be deleted too')
    await press('Delete')
    await sees('1–2 of 2 rows')
    assert.equal(await person(2), undefined)
    await visit.end()
  })
})
