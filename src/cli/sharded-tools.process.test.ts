/** Tests of the tools against a sharded node: import, export, pg_dump, the client, the metrics and the console. */
import assert from 'node:assert/strict'
import { after, before, describe } from 'node:test'
import { connect, type KvorumError } from '../client/web.ts'
import { httpRequest } from '../testing/clients/http-client.ts'
import {
  ConsoleDriver,
  openBrowser,
  originOf,
  skipWithoutBrowser,
} from '../testing/console/console-driver.ts'
import { extendedTest as test } from '../testing/extended.ts'
import { freePorts } from '../testing/free-ports.ts'
import { openCluster, type TestCluster } from '../testing/processes/cluster.ts'
import { lacksExecutables, runWithInput } from '../testing/processes/executables.ts'
import { errorsOf, Workbench } from '../transfer/testing/workbench.ts'
import { MetricsScrape } from './observe/metrics.ts'

const JOIN = 'SELECT notes.id, name FROM notes JOIN tags ON tags.id = tag ORDER BY 1'
const JOINED = [
  [1, 'work'],
  [2, 'home'],
]

describe('a node with two shards', () => {
  let cluster: TestCluster
  let bench: Workbench
  let postgresPort: number

  before(async () => {
    postgresPort = await freePorts(3)
    cluster = await openCluster({
      size: 1,
      flags: { shards: 2, 'postgres-port': postgresPort, 'redis-cluster-port': postgresPort + 1 },
    })
    bench = new Workbench(cluster.folder, cluster.node(0).options.redisPort)
  })
  after(() => cluster.close())

  test('imports INSERTs that alternate between groups, and its own export', async () => {
    const script = `CREATE TABLE tags (id INT PRIMARY KEY, name TEXT);
      CREATE USER TABLE notes (id INT PRIMARY KEY, tag INT CHECK (tag > 0));
      CREATE INDEX by_tag ON notes (tag);
      INSERT INTO tags VALUES (7, 'work');
      INSERT INTO notes VALUES (1, 7);
      INSERT INTO tags VALUES (8, 'home');`
    assert.deepEqual(errorsOf(await bench.import(bench.write('in.sql', script))), [])
    assert.deepEqual(
      errorsOf(await bench.import(bench.write('in.csv', 'id,tag\n2,8\n'), { table: 'notes' })),
      [],
    )
    await bench.export('out.sql')
    await bench.sql('DROP TABLE notes; DROP TABLE tags')
    assert.deepEqual(errorsOf(await bench.import(bench.path('out.sql'))), [])
    assert.deepEqual(await bench.sql(JOIN), JOINED)
  })

  test('M14: the client does not repeat a transaction that crosses groups', async (t) => {
    const client = await connect(originOf(cluster.node(0)))
    t.after(() => client.close())
    let attempts = 0
    const error = await client
      .sqlTransaction(
        async (transaction) => {
          attempts++
          await transaction.query('DELETE FROM notes')
          await transaction.query('DELETE FROM tags')
        },
        { retries: 2 },
      )
      .catch((thrown: KvorumError) => thrown)
    assert.deepEqual(
      [error?.code, error?.outcome, error?.retryable, attempts],
      ['CROSS_GROUP', 'none', false, 1],
    )
    assert.deepEqual(await bench.sql(JOIN), JOINED)
  })

  test('M15: pg_dump writes SHARED rows, and fails rather than omit sharded ones', {
    skip: lacksExecutables('pg_dump') ?? false,
  }, async () => {
    const dump = (option: string) =>
      runWithInput('pg_dump', [option, `postgres://root@127.0.0.1:${postgresPort}/postgres`])
    const { status, output } = await dump('--exclude-table-data=notes')
    assert.equal(status, 0, output)
    assert.match(output, /CREATE TABLE public\.notes.*^8\thome$/ms)
    const refused = await dump('--enable-row-security')
    assert.equal(refused.status, 1)
    assert.match(refused.output, /ERROR: .*notes/)
  })

  test('M6: the metrics have every group, and the sizes of the node include the shards', async () => {
    await bench.sql('CLUSTER SNAPSHOT')
    const metrics = new MetricsScrape((await httpRequest(cluster.node(0).options.httpPort, '/metrics')).text)
    assert.deepEqual(
      metrics.series('kvorum_group_has_quorum').map(({ labels, value }) => `${labels.group} ${value}`),
      ['meta 1', 'shard1 1', 'shard2 1'],
    )
    assert.ok(Number(metrics.value('kvorum_group_store_bytes', { group: 'shard2' })) > 0)
    assert.equal(
      Number(metrics.value('kvorum_store_table_bytes')) +
        Number(metrics.value('kvorum_store_memtable_bytes')),
      metrics.value('kvorum_group_store_bytes'),
    )
  })

  test('M6: the console lists the groups, and shows the rows and keys of shards', {
    skip: skipWithoutBrowser,
  }, async (t) => {
    const browser = await openBrowser()
    t.after(() => browser.close())
    const visit = await ConsoleDriver.begin(browser, cluster)
    await visit.go('members')
    await visit.page.getByRole('row', { name: /^shard2 n1 / }).waitFor()
    await visit.go('tables?schema=public&table=notes')
    await visit.page.getByText('8', { exact: true }).waitFor()
    await bench.import(bench.write('keys.csv', 'key,value\nanswer,forty-two\n'), { redisCluster: true })
    await visit.go('keys')
    const option = visit.page.getByRole('option', { name: /^Shard \d · 1 key$/ })
    await visit.page.getByLabel('Database').selectOption(await option.getAttribute('value'))
    await visit.page.getByText('answer', { exact: true }).click()
    await visit.page.getByText('forty-two').waitFor({ state: 'attached' })
    await visit.end()
  })
})
