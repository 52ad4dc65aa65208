/** Tests of the SQL editor's session in Chromium, on three nodes: what it keeps, what it shows, and how it ends. */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { Browser, Page } from 'playwright-core'
import { openCluster, type TestCluster } from '../processes/cluster.ts'
import { until } from '../processes/wait.ts'
import { ConsoleDriver, openBrowser, originOf, PASSWORD, skipWithoutBrowser } from './console-driver.ts'

const TABLES = `CREATE SCHEMA billing; CREATE ROLE clerk; CREATE TYPE mood AS ENUM ('ok'); CREATE DOMAIN flag AS bool;
  CREATE FUNCTION use_billing() RETURNS text LANGUAGE sql AS $$ SELECT set_config('search_path', 'billing', false) $$;
  CREATE TABLE invoices (id int PRIMARY KEY, total int); CREATE TABLE billing.invoices (id int PRIMARY KEY, total int);
  INSERT INTO invoices VALUES (1, 0); INSERT INTO billing.invoices VALUES (1, 0), (2, 0), (3, 0), (4, 0)`
const EDITORS = "FROM pg_stat_activity WHERE application_name = 'Kvorum SQL editor'"
const LOCK = 'BEGIN; UPDATE public.invoices SET total = 99 WHERE id = 1'

let cluster: TestCluster
let browser: Browser
let visit: ConsoleDriver
let page: Page

/** Runs as root at the last node, and returns the first row's cells. */
async function ask(sql: string): Promise<string> {
  const headers = { authorization: `Basic ${btoa(`root:${PASSWORD}`)}`, 'content-type': 'application/json' }
  const init = {
    method: 'POST',
    headers,
    body: JSON.stringify({ sql, dialect: 'postgres', database: 'postgres' }),
  }
  const response = await fetch(`${originOf(cluster.node(2))}/v1/api/sql`, init)
  const answer = (await response.json()) as { results: { rows?: unknown[][] }[] }
  assert.ok(response.ok, JSON.stringify(answer))
  return String(answer.results[0]?.rows?.[0] ?? '')
}

const editor = () => page.getByRole('textbox', { name: 'SQL' })
const button = (name: string) => page.getByRole('button', { name, exact: true })
const sees = (text: string | RegExp) => page.getByText(text).first().waitFor()
const cells = () => page.locator('td').allTextContents()
const alert = async () => String(await page.locator('.sql [role=alert]').textContent())
const stored = () => page.evaluate<string>('JSON.stringify([localStorage, sessionStorage])')

async function start(sql: string): Promise<void> {
  await editor().press('Control+a')
  await page.keyboard.insertText(`${sql};`)
  await button('Run').click()
}

/** Returns the titles of the results. */
async function run(sql: string): Promise<string[]> {
  await start(sql)
  await button('Stop').waitFor({ state: 'detached' })
  return page.locator('.sql > .stack h2').allTextContents()
}

async function open(password = PASSWORD, user?: string): Promise<void> {
  visit = await ConsoleDriver.begin(browser, cluster)
  page = visit.page
  await visit.logIn(password, user)
  await visit.go('sql')
}

async function assertRolledBack(): Promise<void> {
  await until('the session has ended', async () => (await ask(`SELECT count(*) ${EDITORS}`)) === '0')
  assert.equal(await ask('UPDATE invoices SET total = total WHERE id = 1 RETURNING total'), '0')
}

describe('the session of the SQL editor', { skip: skipWithoutBrowser }, () => {
  before(async () => {
    cluster = await openCluster({ flags: { password: PASSWORD } })
    await ask(TABLES)
    await ask('CREATE DATABASE other')
    browser = await openBrowser()
    await open()
  })
  after(async () => {
    await browser?.close()
    await cluster?.close()
  })

  test('settings and the role last from run to run, and Live does not pretend to have them', async () => {
    assert.deepEqual(await run('SET search_path TO billing'), ['SET'])
    assert.deepEqual(await run('UPDATE invoices SET total = 5 WHERE id = 1'), ['UPDATE 1'])
    assert.equal(
      await ask('SELECT a.total, b.total FROM invoices a JOIN billing.invoices b USING (id)'),
      '0,5',
    )
    await run('SET default_transaction_read_only = on')
    await run('INSERT INTO invoices VALUES (9, 9)')
    assert.match(await alert(), /read-only transaction/)
    await run('SET ROLE clerk')
    await run('SELECT current_user')
    assert.deepEqual(await cells(), ['clerk'])
    await button('Live').click()
    assert.match(await alert(), /Live runs outside the session/)
    await button('New session').click()
    await run('SELECT current_user')
    assert.deepEqual(await cells(), ['root'])
  })

  test('the Tables page does not change the database that the editor shows', async () => {
    await run('SELECT current_database()')
    await visit.go('tables?db=other')
    await editor().waitFor({ state: 'detached' })
    await visit.go('sql')
    assert.deepEqual(await cells(), [await page.getByLabel('Database').inputValue()])
  })

  test('columns have their whole types, and Live puts no secret into a URL', async () => {
    await run("SELECT 1::numeric(10,2) AS n, ARRAY['ok'::mood] AS m, true::flag AS f")
    assert.deepEqual(await page.locator('th small').allTextContents(), ['numeric(10,2)', 'mood[]', 'boolean'])
    assert.deepEqual(await cells(), ['1.00', '{ok}', 'true'])
    await run("SELECT id AS password FROM invoices WHERE id::text = 'hush'")
    await button('Live').click()
    assert.match(await alert(), /Live sends its query in a URL/)
  })

  test('a notification is shown, whatever has become of the last run', async () => {
    await run('LISTEN news')
    await run('SELEC')
    await ask("NOTIFY news, 'the payload'")
    await sees('Detail: the payload')
    await visit.audit()
    await visit.screenshot('notification')
    await button('New session').click()
  })

  test('the node decides whether the session had anything to lose', async () => {
    const kept = [
      'SELECT use_billing()',
      'SELECT pg_advisory_lock(1)',
      'LISTEN news',
      'CREATE TEMP TABLE t (a int)',
    ]
    const undone = "BEGIN READ ONLY; SET ROLE clerk; SET a.b = 'c'; ROLLBACK; SET TIME ZONE 2; RESET ALL"
    for (const sql of [...kept, undone]) {
      await run(sql)
      await ask(`SELECT pg_terminate_backend(pid) ${EDITORS}`)
      await sees('The session was lost')
      assert.deepEqual(await run('SELECT 1'), sql === undone ? ['1 row'] : [], sql)
      await button('New session').click()
    }
  })

  test('a transaction stays open with its savepoints, and is shown', async () => {
    await run('BEGIN; UPDATE billing.invoices SET total = 6 WHERE id = 1; SAVEPOINT s')
    await sees('A transaction is open')
    assert.ok(await page.getByLabel('Database').isDisabled())
    await visit.audit()
    await visit.screenshot('transaction')
    assert.equal(await ask(`SELECT state ${EDITORS}`), 'idle in transaction')
    await run('UPDATE billing.invoices SET total = 7 WHERE id = 1; SELECT 1 / 0')
    await sees('The transaction has failed')
    await run('ROLLBACK TO s')
    assert.equal(await ask('SELECT total FROM billing.invoices WHERE id = 1'), '5')
    await button('Commit').click()
    await page.getByRole('heading', { name: 'COMMIT' }).waitFor()
    assert.equal(await ask('SELECT total FROM billing.invoices WHERE id = 1'), '6')
  })

  test('each statement has its own result, with notices and all fields of an error', async () => {
    const update = 'UPDATE billing.invoices SET total = 1 WHERE'
    const tags = await run(`BEGIN; ${update} true; ROLLBACK; ${update} id = 2`)
    assert.deepEqual(tags, ['BEGIN', 'UPDATE 4', 'ROLLBACK', 'UPDATE 1'])
    const block = "RAISE NOTICE '<b>so far'; RAISE 'no' USING DETAIL = 'because', HINT = 'try this';"
    assert.deepEqual(await run(`SELECT 7; DO $$ BEGIN ${block} END $$; SELECT 8`), ['1 row', 'Error'])
    assert.deepEqual(await cells(), ['7'])
    await sees('NOTICE: <b>so far')
    assert.match(await alert(), /^noDetail: becauseHint: try thisContext: PL\/pgSQL .*P0001/)
    await sees('1 statement did not run')
    await visit.audit()
    await visit.screenshot('results')
    assert.deepEqual(await run("SELECT '😀';\nSELECT '😀' FROM FROM"), [])
    assert.match(await alert(), /syntax error.*Line 2, column 17\..*Nothing was run/)
    const copies = await run('COPY (SELECT 1, 2) TO STDOUT (FORMAT csv, HEADER); COPY invoices FROM STDIN')
    assert.deepEqual(copies, ['COPY 1', 'Error'])
    assert.match(await alert(), /the editor cannot send data/)
    assert.deepEqual(await cells(), ['?column?,?column?', '1,2'])
  })

  test('classic refuses what it would forget', async () => {
    await button('classic').click()
    for (const sql of ['BEGIN', 'USE billing; SELECT 1', "SET search_path = 'billing'"]) {
      assert.deepEqual(await run(sql), [])
      assert.match(await alert(), /has no session/)
    }
    const titles = await run('UPDATE billing.invoices SET total = 2 WHERE id > 2; SELECT 1; SELECT nope')
    assert.match(String(titles), /^Updated 2 row.*,1 row,Error$/)
    assert.equal(await page.locator('.fault').textContent(), 'nope')
    await button('postgres').click()
  })

  test('a run goes on while another page is shown, and Stop keeps the session', async () => {
    await start('SET search_path TO billing; SELECT pg_sleep(600); INSERT INTO invoices VALUES (8, 8)')
    await until('it sleeps', async () => /pg_sleep/.test(await ask(`SELECT query ${EDITORS}`)))
    await visit.go('members')
    await editor().waitFor({ state: 'detached' })
    await visit.go('sql')
    await button('Stop').click()
    assert.match(await alert(), /canceling statement/)
    await run('SELECT count(*) FROM invoices')
    assert.deepEqual(await cells(), ['4'])
  })

  test('a long text is sent whole, and of a huge result only the start is kept', async () => {
    await run(`SELECT length('${'é'.repeat(70_000)}')`)
    assert.deepEqual(await cells(), ['70000'])
    assert.deepEqual(await run("SELECT repeat('x', 1000000) FROM generate_series(1, 80)"), ['80 rows'])
    await sees('only the first 67 of 80 rows')
  })

  test('after a termination nothing runs until the user has started a new session', async () => {
    await run(LOCK)
    await ask(`SELECT pg_terminate_backend(pid) ${EDITORS}`)
    await sees(/session was lost: terminating connection due to administrator command/)
    await sees('Its transaction is rolled back')
    assert.deepEqual(await run('UPDATE invoices SET total = 3 WHERE id = 1'), [])
    await visit.audit()
    await visit.screenshot('lost')
    await assertRolledBack()
    await button('New session').click()
  })

  test('a reload keeps the text and the database but no password, and reports the transaction', async () => {
    await page.getByLabel('Database').selectOption('other')
    await run("BEGIN; SELECT 'kept'; SELECT md5('hush') AS password")
    // Like a duplicated tab, this one gets a copy of the session storage.
    const [copy] = await Promise.all([page.waitForEvent('popup'), page.evaluate('void open(location.href)')])
    await copy.getByText('the session goes on in the original').waitFor()
    await copy.close()
    await page.reload()
    await sees(/^Its transaction is rolled back/)
    assert.equal(await editor().textContent(), "BEGIN; SELECT 'kept'; SELECT md5(…) AS password;")
    assert.doesNotMatch(await stored(), /hush/)
    await button('New session').click()
    await run('SELECT current_database()')
    assert.deepEqual(await cells(), ['other'])
  })

  test('a closed tab and a logout release the locks, and a logout leaves nothing stored', async () => {
    await visit.end()
    await open()
    await run(LOCK)
    const other = await page.context().newPage()
    await other.goto(page.url())
    await page.close()
    await assertRolledBack()
    page = other
    await run(LOCK)
    await button('Log out').click()
    await page.getByLabel('Password').waitFor()
    await assertRolledBack()
    assert.equal(await stored(), '[{},{}]')
    await visit.end()
  })

  test('a password change ends the session, which the next login reports', async () => {
    await ask("CREATE ROLE ann LOGIN PASSWORD 'the first one'; GRANT ALL ON invoices TO ann")
    await ask('GRANT CONNECT ON DATABASE kvorum TO ann')
    await open('the first one', 'ann')
    assert.deepEqual(await run(LOCK), ['BEGIN', 'UPDATE 1'])
    await ask("ALTER USER ann WITH PASSWORD 'the second one'")
    await assertRolledBack()
    await visit.logIn('the second one', 'ann')
    await sees('Its transaction is rolled back')
    await visit.end()
  })

  test('when its node is killed, the console moves on and reports what was lost', async () => {
    await open()
    await start(`SET search_path TO billing; ${LOCK}; SELECT pg_sleep(600)`)
    await until('it sleeps', async () => /pg_sleep/.test(await ask(`SELECT query ${EDITORS}`)))
    await cluster.node(0).kill()
    await sees('n1 stopped responding')
    await sees(/may or may not have been applied.*rolled back.*settings/)
    await assertRolledBack()
    await button('New session').click()
    await run('SELECT total FROM invoices')
    assert.deepEqual(await cells(), ['0'])
    await visit.end()
  })
})
