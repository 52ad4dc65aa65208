/** Tests of the console in Chromium as root, as the owner of a database, and as roles with grants or under policies. */
import assert from 'node:assert/strict'
import { after, before, describe } from 'node:test'
import type { Browser, Page } from 'playwright-core'
import { type Client, connect } from '../../client/web.ts'
import { extendedTest as test } from '../extended.ts'
import { openCluster, type TestCluster } from '../processes/cluster.ts'
import { ConsoleDriver, openBrowser, originOf, PASSWORD, skipWithoutBrowser } from './console-driver.ts'

const GRANTEES = ['clerk', 'support', 'tenant']
const SHOP = `CREATE TABLE orders (id int PRIMARY KEY, seller text, note text, card text);
  INSERT INTO orders VALUES (1, 'tenant', 'first', '4111'),
    (2, 'other', 'second', '4222'), (3, 'tenant', 'third', NULL);
  CREATE TABLE notes (id int PRIMARY KEY, seller text DEFAULT current_user, body text);
  INSERT INTO notes VALUES (1, 'tenant', 'mine'), (2, 'other', 'theirs'), (3, 'hidden', 'secret');
  CREATE TABLE posts (id int PRIMARY KEY, title text, is_deleted boolean DEFAULT false);
  INSERT INTO posts VALUES (1, 'hello');
  CREATE FUNCTION soften() RETURNS trigger LANGUAGE plpgsql AS
    'BEGIN UPDATE posts SET is_deleted = true WHERE id = OLD.id; RETURN NULL; END';
  CREATE TRIGGER soft_delete BEFORE DELETE ON posts FOR EACH ROW EXECUTE FUNCTION soften();
  GRANT CONNECT ON DATABASE shop TO ${GRANTEES};
  GRANT SELECT, UPDATE ON orders TO clerk;
  GRANT SELECT (id, note), UPDATE (note) ON orders TO support;
  GRANT SELECT, INSERT, UPDATE, DELETE ON notes TO tenant;
  ALTER TABLE notes ENABLE ROW LEVEL SECURITY;
  CREATE POLICY reads ON notes FOR SELECT USING (seller <> 'hidden');
  CREATE POLICY writes ON notes USING (seller = current_user)`

let cluster: TestCluster
let owner: Client
let browser: Browser
let visit: ConsoleDriver
let page: Page

const button = (name: string) => page.getByRole('button', { name, exact: true })
const press = (name: string) => button(name).click()
const sees = (text: string) => page.getByText(text).first().waitFor()
const field = (name: string) => page.getByLabel(name, { exact: true })
const cell = (text: string) => page.locator('.sheet td', { hasText: text })

async function enter(user: string, table: string): Promise<void> {
  visit = await ConsoleDriver.begin(browser, cluster)
  page = visit.page
  await visit.logIn(PASSWORD, user)
  await visit.go('tables')
  if (user === 'root') await field('Database').selectOption('shop')
  await page.getByRole('link', { name: table }).click()
}

async function edit(from: string, column: string, to: string): Promise<void> {
  await cell(from).dblclick()
  await field(column).fill(to)
  await press('Save')
}

async function remove(...rows: number[]): Promise<void> {
  for (const row of rows) await field(`Select row ${row}`).check()
  await page.getByRole('button', { name: /^Delete \d/ }).click()
  await press('Delete')
}

/** Visits every page. None may show an error, and exactly those in `refused` say that a privilege is missing. */
async function tour(user: string, refused: readonly string[]): Promise<void> {
  const found: string[] = []
  for (const link of await page.getByRole('navigation').getByRole('link').all()) {
    const title = await link.innerText()
    await link.click()
    await link.and(page.locator('[aria-current=page]')).waitFor()
    await page.locator('main', { hasNot: page.locator('.loading') }).waitFor()
    const text = await page.locator('main').innerText()
    if (/permission|may not|cannot list/.test(text)) found.push(title)
    else assert.deepEqual(await page.getByRole('alert').allInnerTexts(), [], `${title} as ${user}`)
  }
  assert.deepEqual(found, refused, user)
  await visit.end()
}

async function editWithoutScripts(): Promise<void> {
  await using root = await connect(originOf(cluster.node(0)), { password: PASSWORD, timeoutMs: 100_000 })
  const redis = (text: string) => root.command(text.split(' '))
  await root.command(['ACL', 'SETUSER', 'plain', 'on', `>${PASSWORD}`, '~*', '+@read', '+@write'])
  visit = await ConsoleDriver.begin(browser, cluster)
  page = visit.page
  await visit.logIn(PASSWORD, 'plain')
  const dialog = page.getByRole('dialog')
  const submit = (name: string) => dialog.getByRole('button', { name, exact: true }).click()
  for (const [key, name, put, add] of [
    ['hash', 'f', 'HSET hash f #', ['field', 'Field']],
    ['zset', 'm', 'ZADD zset #.1 m', ['member', 'Score']],
    ['stream', '1-1', 'XADD stream 1-1 f #', null],
  ] as const) {
    await redis(put.replace('#', '1'))
    await visit.go(`keys?key=${key}`)
    await press(`Remove ${name}`)
    await field('Name').fill(name)
    await redis(`DEL ${key}`)
    await redis(put.replace('#', '2'))
    await submit('Remove')
    await sees('Not removed: the')
    await submit('Cancel')
    await page.getByLabel('Elements').getByText('2').waitFor()
    if (add !== null) {
      await press(`Add ${add[0]}`)
      await dialog.getByLabel(add[1], { exact: true }).fill('3')
      await submit('Save')
      await sees(`2 ${add[0]}s`)
    }
    await press(`Remove ${name}`)
    await field('Name').fill(name)
    await submit('Remove')
    await button(`Remove ${name}`).waitFor({ state: 'detached' })
    if (add === null) continue
    await press(`Add ${add[0]}`)
    await dialog.getByLabel(add[1], { exact: true }).fill('4')
    await redis(`DEL ${key}`)
    await submit('Save')
    await sees('Not added: the key was deleted')
    await submit('Cancel')
  }
  await visit.end()
}

const REFUSED = ['Keys', 'Sizes', 'Accounts', 'Backups', 'Slow commands', 'Clients']

describe('the console for each kind of role', { skip: skipWithoutBrowser }, () => {
  before(async () => {
    ;[cluster, browser] = await Promise.all([
      openCluster({ size: 1, flags: { password: PASSWORD } }),
      openBrowser(),
    ])
    const options = { dialect: 'postgres', password: PASSWORD, timeoutMs: 100_000 } as const
    await using root = await connect(originOf(cluster.node(0)), options)
    for (const role of ['shop', ...GRANTEES])
      await root.query(`CREATE ROLE ${role} LOGIN PASSWORD '${PASSWORD}'`)
    await root.query('CREATE DATABASE shop OWNER shop')
    owner = await connect(originOf(cluster.node(0)), { ...options, user: 'shop', sqlDatabase: 'shop' })
    await owner.query(SHOP)
  })
  after(async () => {
    await owner?.close()
    await browser?.close()
    await cluster?.close()
  })

  test('root bypasses policies, and may open every page', async () => {
    await enter('root', 'notes')
    await cell('secret').waitFor()
    assert.equal(await page.locator('.toolbar [role=status]').innerText(), '')
    await tour('root', [])
  })

  test('an owner starts in its database, changes rows, and is told of a soft delete', async () => {
    await enter('shop', 'posts')
    await edit('hello', 'title', 'goodbye')
    await cell('goodbye').waitFor()
    await remove(1)
    await sees('Nothing was deleted: the trigger soft_delete changed the row instead')
    await visit.screenshot('roles-soft-delete')
    await press('Cancel')
    await cell('true').waitFor()
    await page.getByRole('link', { name: 'Structure' }).click()
    await sees('CREATE TRIGGER soft_delete')
    await tour('shop', REFUSED)
  })

  test('a role with UPDATE edits, but is not offered to add or delete', async () => {
    await enter('clerk', 'orders')
    await sees('This account may only read and edit rows.')
    await edit('first', 'note', 'by clerk')
    await cell('by clerk').waitFor()
    assert.deepEqual([await button('Add row').count(), await field('Select row 1').count()], [0, 0])
    await tour('clerk', REFUSED)
  })

  test("a role with column grants edits its columns, and stops at another's change", async () => {
    await enter('support', 'orders')
    await sees('It may read only id and note. It may edit only note.')
    await cell('second').waitFor()
    await visit.screenshot('roles-columns')
    await visit.audit()
    await owner.query("UPDATE orders SET note = 'by owner' WHERE id = 2")
    await edit('second', 'note', 'by support')
    await sees('note = by owner')
    await press('Save anyway')
    await cell('by support').waitFor()
    await tour('support', REFUSED)
  })

  test('a role under policies is told when they refuse a change', async () => {
    await enter('tenant', 'notes')
    await sees('Policies decide which rows')
    await sees('1–2 of 2 rows')
    assert.equal(await page.locator('.relation .badge').count(), 0)
    await edit('theirs', 'body', 'taken')
    await sees("Not saved: the table's policies do not let this account update the row.")
    await visit.screenshot('roles-policy')
    await visit.audit()
    await press('Cancel')
    await remove(1, 2)
    await sees("Deleted only 1 of 2 rows: the table's policies do not let this account delete the rest.")
    await press('Cancel')
    await tour('tenant', REFUSED)
  })

  test('an account without EVAL adds and removes elements, unless they have changed', editWithoutScripts)
})
