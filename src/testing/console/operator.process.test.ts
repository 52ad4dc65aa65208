/** Tests of an operator's pages in Chromium: signals, accounts, statistics and the names of databases. */
import assert from 'node:assert/strict'
import { connect as connectSocket } from 'node:net'
import { after, before, describe, test } from 'node:test'
import type { Browser, Page } from 'playwright-core'
import { type Client, connect } from '../../client/web.ts'
import { freePorts } from '../free-ports.ts'
import { scramLogin } from '../postgres/scram-client.ts'
import { WireClient } from '../postgres/wire-client.ts'
import { NO_REFUSALS, openCluster, type TestCluster } from '../processes/cluster.ts'
import { until } from '../processes/wait.ts'
import { ConsoleDriver, openBrowser, originOf, PASSWORD, skipWithoutBrowser } from './console-driver.ts'

const POSTGRES = { dialect: 'postgres' } as const

describe("the console's pages for an operator", { skip: skipWithoutBrowser }, () => {
  let browser: Browser
  let cluster: TestCluster
  let client: Client
  let psql: WireClient
  let visit: ConsoleDriver
  let page: Page

  before(async () => {
    const port = await freePorts(1)
    const flags = { ...NO_REFUSALS, password: PASSWORD, 'postgres-port': port }
    ;[browser, cluster] = await Promise.all([openBrowser(), openCluster({ size: 1, flags })])
    client = await connect(originOf(cluster.node(0)), { password: PASSWORD, timeoutMs: 100_000 })
    await client.query('CREATE TABLE t (id int PRIMARY KEY)', POSTGRES)
    psql = new WireClient(connectSocket({ host: cluster.node(0).options.host, port }))
    await scramLogin(psql, 'root', PASSWORD)
    visit = await ConsoleDriver.begin(browser, cluster)
    page = visit.page
    await visit.logIn()
  })

  after(async () => {
    psql.close()
    await Promise.all([browser.close(), client.close()])
    await cluster.close()
    assert.deepEqual(visit.faults, [])
  })

  const press = (name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click()
  const terminate = (): Promise<void> => page.getByRole('button', { name: /^Terminate \d/ }).click()

  test('Terminate ends only the transaction that its dialog shows', async () => {
    const insert = async (id: number): Promise<void> => {
      for (const text of ['BEGIN', `INSERT INTO t VALUES (${id})`]) await psql.query(text)
    }
    await insert(1)
    await visit.go('activity')
    await page.getByText('root in postgres').waitFor()
    await terminate()
    await psql.query('COMMIT')
    await insert(2)
    await press('Terminate the session')
    await page.getByText('This transaction has already ended').waitFor()
    await visit.screenshot('terminate-ended')
    await psql.query('COMMIT')
    assert.equal((await client.query('SELECT id FROM t', POSTGRES)).length, 2)
    await press('Back')
    await insert(3)
    await page.getByText('VALUES (3)').waitFor()
    await terminate()
    await press('Terminate the session')
    await page.getByText('No statement is running').waitFor()
  })

  test('a new account does not show the grants of a dropped one of its name', async () => {
    for (const role of ['user', 'dba']) {
      const create = `CREATE USER new_${role} WITH PASSWORD '${PASSWORD}'`
      await client.query(create)
      await client.query(`GRANT SELECT ON t TO new_${role}`, POSTGRES)
      await client.query(`DROP USER new_${role}; ${create} ROLE ${role}`)
    }
    await visit.go('accounts')
    for (const role of ['user', 'dba']) {
      await press(`Privileges: new_${role}`)
      await page.getByText('It owns nothing here, and has no grants').waitFor()
      await press('Close')
    }
    const acl = await client.query("SELECT relacl::text FROM pg_class WHERE relname = 't'", POSTGRES)
    assert.doesNotMatch(JSON.stringify(acl), /new_(user|dba)=/)
  })

  test('a locked account can be unlocked', async () => {
    const logIn = (password: string): Promise<number> =>
      fetch(`${originOf(cluster.node(0))}/v1/api/sql`, {
        method: 'POST',
        headers: {
          authorization: `Basic ${btoa(`new_user:${password}`)}`,
          'content-type': 'application/json',
        },
        body: JSON.stringify({ sql: 'SELECT 1' }),
      }).then(({ status }) => status)
    for (let attempt = 0; attempt < 5; attempt++) await logIn(`wrong ${attempt}`)
    await until('the lock', async () => (await logIn(PASSWORD)) !== 200)
    await page.reload()
    await page.getByRole('row', { name: /^new_user user locked/ }).waitFor()
    await visit.audit()
    await visit.screenshot('locked')
    await press('Unlock: new_user')
    await press('Unlock')
    await page.getByText('locked', { exact: true }).waitFor({ state: 'detached' })
    assert.equal(await logIn(PASSWORD), 200)
  })

  /** On a busy machine, one of them can take the second from which it is recorded. */
  const shortOwnQueries = async (): Promise<string[]> =>
    (await page.getByRole('row').allInnerTexts()).filter(
      (row) => /pg_catalog|information_schema|system\.|total_exec_time/.test(row) && !/\d s\b/.test(row),
    )

  test('a link that calls the default database kvorum leads to postgres', async () => {
    await visit.go('tables?db=kvorum&table=t')
    await page.getByRole('link', { name: 'Structure' }).waitFor()
    assert.equal(await page.getByLabel('Database').inputValue(), 'postgres')
  })

  test("statistics and the slow log have the application's statements, and not those of the console", async () => {
    await client.command(['CONFIG', 'SET', 'slowlog-log-slower-than', 0])
    await client.command(['SLOWLOG', 'RESET'])
    await client.query('SELECT pg_stat_statements_reset(); SELECT count(*) FROM t', POSTGRES)
    await client.query('SELECT /* kvorum console */ pg_sleep(1)', POSTGRES)
    await visit.go('sql')
    await page.getByText('information_schema').first().waitFor()
    await visit.go('sizes')
    await page.getByRole('row', { name: /^public\.t postgres table/ }).waitFor()
    await visit.screenshot('sizes')
    await visit.go('statements')
    await page.getByRole('row', { name: /SELECT count\(\*\) FROM t root in postgres/ }).waitFor()
    await page.getByText('pg_sleep').waitFor()
    assert.deepEqual(await shortOwnQueries(), [])
    await visit.go('slow')
    await page.getByText('SELECT count(*) FROM t').waitFor()
    assert.deepEqual(await shortOwnQueries(), [])
  })
})
