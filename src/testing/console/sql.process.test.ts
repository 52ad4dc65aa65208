/** Tests of the console's SQL and accounts pages in Chromium. KVORUM_SCREENSHOTS is a directory for screenshots. */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { Browser, Page } from 'playwright-core'
import { replyText } from '../../client/reply.ts'
import { openCluster, type TestCluster } from '../processes/cluster.ts'
import { pause, until } from '../processes/wait.ts'
import { ConsoleDriver, openBrowser, originOf, PASSWORD, skipWithoutBrowser } from './console-driver.ts'

const TABLES = `CREATE SCHEMA shop;
  CREATE TABLE shop.items (id BIGINT PRIMARY KEY, plan TEXT, price DECIMAL(30, 2), sold TIMESTAMP, day DATE,
    clock TIME, raw BYTES, doc JSON);
  CREATE TABLE shop."order" (id INT PRIMARY KEY, note TEXT);
  INSERT INTO shop.items VALUES (9223372036854775807, 'NULL', 12345678901234567890.10, '9999-12-31 23:59:59.999999',
    '1969-07-20', '23:59:59.000001', X'00FF', '{"n":9007199254740993}'),
    (1, E'<img src=x>\\x1b[31m', NULL, '1969-12-31 23:59:59.5', NULL, NULL, NULL, NULL);
  INSERT INTO shop."order" (id) VALUES ${Array.from({ length: 450 }, (_, id) => `(${id})`).join()}`
const DESTROYERS = {
  '/* a /* b */ \' */ dRoP TABLE shop.items, shop."order" --\'': 'shop.items shop.order',
  'SELECT 1; -- why\nTRUNCATE"shop".items': 'shop.items',
  "UPDATE shop.items SET conflict = ' where ' -- WHERE id = 1": 'shop.items',
  "EXPLAIN ANALYZE DELETE FROM a; EXECUTE AS USER 'ann' (UPDATE b SET c = 1)": 'a b',
  'ALTER TABLE t ALTER a DROP DEFAULT, DROP COLUMN b; DROP USER IF EXISTS ann': 'b ann',
  'WITH gone AS (DELETE FROM a RETURNING *) UPDATE b SET c = (SELECT 1 WHERE true)': 'b a',
  'PREPARE p AS DELETE FROM a; EXECUTE p': 'a',
}
/** A completion list ignores keys just after it opens. */
const DEAF_MS = 100
const ANN = "o'<b>ann"
const SECRET = "x' ROLE dba -- \\ +@all"

let cluster: TestCluster
let browser: Browser
let visit: ConsoleDriver
let page: Page
const urls: string[] = []

/** Queries the node directly. Returns the rows of the first result, or the status if it is refused. */
async function ask(sql: string, who = `root:${PASSWORD}`): Promise<unknown> {
  const headers = { authorization: `Basic ${btoa(who)}`, 'content-type': 'application/json' }
  const init = { method: 'POST', headers, body: JSON.stringify({ sql }) }
  const response = await fetch(`${originOf(cluster.node(0))}/v1/api/sql`, init)
  const { results } = (await response.json()) as { results: { rows?: unknown }[] }
  return response.ok ? (results[0]?.rows ?? []) : response.status
}

const editor = () => page.getByRole('textbox', { name: 'SQL' })
const press = (name: string) => page.getByRole('button', { name, exact: true }).click()
const sees = (text: string | RegExp) => page.getByText(text).first().waitFor()
const cells = () => page.locator('td').allTextContents()
const titles = () => page.locator('.sql > .stack h2').allTextContents()
const alert = async () => String(await page.locator('.sql [role=alert]').textContent())

async function write(sql: string): Promise<void> {
  await editor().press('Control+a')
  await page.keyboard.insertText(sql)
}

async function give(sql: string, button = 'Run'): Promise<void> {
  await write(sql)
  await (button === 'Run' ? page.keyboard.press('Control+Enter') : press(button))
}

async function submit(fields: Record<string, string>): Promise<void> {
  const dialog = page.getByRole('dialog')
  for (const [label, value] of Object.entries(fields))
    await dialog.getByLabel(label, { exact: true }).fill(value)
  await dialog.locator('[type=submit]').click()
  await dialog.waitFor({ state: 'detached' })
}

describe('the pages of SQL and accounts', { skip: skipWithoutBrowser }, () => {
  before(async () => {
    cluster = await openCluster({ size: 1, flags: { password: PASSWORD } })
    assert.deepEqual(await ask(TABLES), [])
    browser = await openBrowser()
    visit = await ConsoleDriver.begin(browser, cluster)
    page = visit.page
    page.on('request', (request) => urls.push(request.url()))
    await visit.logIn()
    await visit.go('sql')
  })
  after(async () => {
    await browser?.close()
    await cluster?.close()
  })

  test('cells are shown exactly, and as text', async () => {
    await give('SELECT * FROM shop.items ORDER BY id DESC')
    await sees('2 rows')
    assert.deepEqual(await cells(), [
      ...['9223372036854775807', 'NULL', '12345678901234567890.10', '9999-12-31 23:59:59.999999'],
      ...['1969-07-20', '23:59:59.000001', '\\x00ff', '{"n":9007199254740993}'],
      ...['1', '<img src=x>\\x1b[31m', 'NULL', '1969-12-31 23:59:59.5', 'NULL', 'NULL', 'NULL', 'NULL'],
    ])
    assert.equal(await page.locator('td .null').count(), 5)
    await visit.audit()
    await visit.screenshot('sql')
  })

  test('NaN and the infinities are not shown as NULL', async () => {
    await press('classic')
    await give("SELECT CAST('NaN' AS DOUBLE) a, CAST('-inf' AS FLOAT) b")
    await sees('1 row')
    assert.deepEqual(await cells(), ['NaN', '-Infinity'])
    await press('postgres')
  })

  test('several statements have their results, and large ones come part by part', async () => {
    await give(`SELECT repeat('a', 3000) AS plan; SELECT id FROM shop."order"`)
    await sees('200 of 450 shown')
    await page.getByText('Show more').click()
    await sees('400 of 450 shown')
    await page.getByText('Show all 3,000 characters').click()
    await sees('a'.repeat(3_000))
  })

  test('keywords, tables and columns are completed, and Tab leaves the editor', async () => {
    for (const [begun, whole] of [
      ['SELE', 'SELECT'],
      ['SELECT * FROM shop.ord', 'SELECT * FROM shop."order"'],
      ['SELECT * FROM shop.items WHERE pric', 'SELECT * FROM shop.items WHERE price'],
    ] as const) {
      await write(begun)
      await until(whole, async (saw) => {
        await editor().press('Control+Space')
        await page.locator('.cm-tooltip-autocomplete').getByRole('option').first().waitFor()
        await pause(DEAF_MS)
        await page.keyboard.press('Tab')
        saw(await editor().textContent())
        return (await editor().textContent()) === whole
      })
    }
    await page.keyboard.press('Escape')
    await page.keyboard.press('Tab')
    assert.equal(await page.evaluate('document.activeElement.textContent'), 'Live')
  })

  test('Explain changes nothing, and an error has its place in the editor', async () => {
    await give('DELETE FROM shop.items', 'Explain')
    await page.locator('.plan', { hasText: 'Delete from shop.items' }).waitFor()
    await write('SELECT 1;\nSELECT pric FROM shop.items')
    await page.keyboard.press('Shift+Home')
    await press('Explain')
    assert.match(await alert(), /"pric" does not exist.*Line 2, column 8\./s)
    assert.equal(await page.locator('.fault').textContent(), 'pric')
    await visit.screenshot('error')
    assert.deepEqual(await ask('SELECT count(*) FROM shop.items'), [['2']])
  })

  test('a plan keeps its indentation, and a join shows columns with the same name', async () => {
    const join = 'SELECT a.id, b.id FROM shop."order" a JOIN shop."order" b ON b.id = a.id + 1 WHERE a.id = 7'
    await give(join)
    await sees('1 row')
    assert.deepEqual(await cells(), ['7', '8'])
    await give(`EXPLAIN ANALYZE ${join}`)
    await page.locator('.plan', { hasText: 'actually' }).waitFor()
    const [root = '', input = ''] = await page.locator('.plan pre').allInnerTexts()
    assert.match(`${root}\n${input}`, /^\w.* join .*\n {2}-> \w/)
    await visit.audit()
    await visit.screenshot('plan')
  })

  test('a failure tells what has become of the statements before it', async () => {
    const twice = 'INSERT INTO shop."order" VALUES (500); INSERT INTO shop."order" VALUES (1)'
    await give(`BEGIN; ${twice}; COMMIT`)
    await sees('1 statement did not run')
    assert.deepEqual(await titles(), ['BEGIN', 'INSERT 0 1', 'Error'])
    await press('Roll back')
    await page.getByRole('heading', { name: 'ROLLBACK' }).waitFor()
    assert.deepEqual(await ask('SELECT id FROM shop."order" WHERE id = 500'), [])
    await give(twice)
    assert.match(await alert(), /duplicate key/)
    assert.deepEqual(await titles(), ['INSERT 0 1', 'Error'])
    assert.deepEqual(await ask('SELECT id FROM shop."order" WHERE id = 500'), [[500]])
  })

  test('a write that is stopped before its answer may have taken effect', async () => {
    await give('UPDATE shop."order" SET note = pg_sleep(600)::text WHERE id = 500')
    await sees('Running…')
    cluster.node(0).signal('SIGSTOP')
    try {
      await press('Stop')
      await press('Disconnect')
      await sees('The change may or may not have been applied')
    } finally {
      cluster.node(0).signal('SIGCONT')
    }
  })

  test('a live query follows its rows, also without their key, until its table is gone', async () => {
    await ask(
      "CREATE TABLE notes (id INT PRIMARY KEY, note TEXT); INSERT INTO notes VALUES (1, 'a'), (2, 'b')",
    )
    await give("SELECT note FROM notes; -- PASSWORD 'hush'", 'Live')
    await sees('2 rows')
    await ask("UPDATE notes SET note = 'c' WHERE id = 1; DELETE FROM notes WHERE id = 2")
    await sees('2 changes')
    await visit.screenshot('live')
    assert.match(String(await cells()), /^c,1,\d+$/)
    await ask('DROP TABLE notes')
    assert.match(await alert(), /notes|table/i)
    await ask('CREATE TABLE notes (id INT PRIMARY KEY, note TEXT)')
    await press('Live')
    await sees('No rows yet')
    await give('SELECT sold FROM shop.items', 'Live')
    await sees('9999-12-31 23:59:59.999999')
  })

  test('a password in SQL reaches no URL, no storage and no draft', async () => {
    await give("CREATE USER bob WITH PASSWORD 'hush hush'", 'Live')
    await sees('Live works only with a SELECT')
    await press('Run')
    await page.getByRole('heading', { name: 'CREATE ROLE' }).waitFor()
    assert.deepEqual(await ask('SELECT 1', 'bob:hush hush'), [[1]])
    await visit.go('accounts')
    await sees('CREATE_USER')
    await visit.go('sql')
    assert.equal(await editor().textContent(), 'CREATE USER bob WITH PASSWORD …')
    const kept = await page.evaluate(
      'JSON.stringify([localStorage, sessionStorage, history.state, location])',
    )
    assert.doesNotMatch(`${kept} ${urls}`, /hush/)
  })

  test('what destroys asks for its name', async () => {
    for (const [sql, names] of Object.entries(DESTROYERS)) {
      await give(sql)
      assert.equal(await page.locator('.wanted').textContent(), names)
      await page.keyboard.press('Enter')
      await page.keyboard.press('Escape')
      await page.getByRole('dialog').waitFor({ state: 'detached' })
    }
    await give(`SELECT 'DROP TABLE a' AS "truncate"; UPDATE shop.items SET plan = 'x' WHERE id = 1`)
    await sees('UPDATE 1')
    assert.deepEqual(await ask('SELECT count(*) FROM shop.items'), [['2']])
    await give('delete from shop.items')
    await submit({ Name: 'shop.items' })
    await sees('DELETE 2')
    assert.deepEqual(await ask('SELECT count(*) FROM shop.items'), [['0']])
  })

  test('an account is made, changed and dropped; its name and password stay what they are', async () => {
    const role = () => ask(`SELECT role FROM system.users WHERE username = $$${ANN}$$ AND deleted_at IS NULL`)
    await visit.go('accounts')
    await press('New account')
    await visit.audit()
    await visit.screenshot('dialog')
    await submit({ Name: ANN, Password: SECRET })
    assert.deepEqual(await role(), [['user']])
    assert.deepEqual(await ask('SELECT CURRENT_USER()', `${ANN}:${SECRET}`), [[ANN]])
    for (const rules of ['~old:* +@all', '~cart:* +get']) {
      await press(`Rules: ${ANN}`)
      await submit({ Rules: rules })
    }
    await sees('~cart:* -@all +get')
    const connection = await cluster.node(0).connect(PASSWORD)
    const may = async (...words: string[]) =>
      replyText(await connection.command('ACL', 'DRYRUN', ANN, ...words))
    const verdicts = [await may('GET', 'cart:1'), await may('GET', 'old:1'), await may('DEL', 'cart:1')]
    connection.close()
    assert.deepEqual(
      verdicts.map((verdict) => verdict === 'OK'),
      [true, false, false],
    )
    await press(`Password: ${ANN}`)
    await submit({ 'New password': `>${SECRET}`, 'Confirm password': `>${SECRET}` })
    assert.equal(await ask('SELECT 1', `${ANN}:${SECRET}`), 401)
    assert.deepEqual(await ask('SELECT 1', `${ANN}:>${SECRET}`), [[1]])
    await press(`Role: ${ANN}`)
    await page.getByRole('combobox').selectOption('service')
    await submit({})
    assert.deepEqual(await role(), [['service']])
    await visit.screenshot('accounts')
    await press(`Drop: ${ANN}`)
    await submit({ Name: ANN })
    await sees('DROP_USER')
    assert.deepEqual(await role(), [])
    assert.doesNotMatch(await page.content(), /ROLE dba --/)
  })

  test('the role user has SQL, clear refusals, and its own password', async () => {
    await visit.end()
    visit = await ConsoleDriver.begin(browser, cluster)
    page = visit.page
    await visit.logIn('hush hush', 'bob')
    await visit.go('sql')
    await give('CREATE USER TABLE own (id INT PRIMARY KEY); INSERT INTO own VALUES (7); SELECT id FROM own')
    await page.getByRole('cell', { name: '7' }).waitFor()
    await give('INSERT INTO own VALUES (8); SELECT * FROM system.users')
    assert.match(await alert(), /permission denied to access system table/)
    assert.doesNotMatch(await alert(), /committed|may or may not/)
    await visit.screenshot('user')
    await give('SELECT 1; SELECT * FROM shop.items')
    await sees('permission denied, or the relation does not exist')
    assert.doesNotMatch(await alert(), /committed/)
    await visit.go('accounts')
    await sees('This account does not have permission')
    await press('Change my password')
    await submit({ 'New password': 'another one', 'Confirm password': 'another one' })
    await visit.logIn('another one', 'bob')
    await visit.end()
  })
})
