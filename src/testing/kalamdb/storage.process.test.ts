/** KalamDB's cases for flushes, storages and backups. Each has its own table name, and so its own directory. */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { after } from 'node:test'
import { askDuckDb } from '../duckdb.ts'
import { makeTemporaryFolder } from '../processes/temporary-folder.ts'
import { until } from '../processes/wait.ts'
import { type CaseClient, type CaseStep, casesOn, DENIED, OK, range } from './case-runner.ts'

const backups = await makeTemporaryFolder('backups')
const kalamCase = casesOn({ size: 1, flags: { 'backup-root': backups } })
after(() => rmSync(backups, { recursive: true }))

const create = (table: string, options = ''): CaseStep => [
  `CREATE TABLE n.${table} (id INT PRIMARY KEY, v INT) ${options}`,
]
const insert = (table: string, from: number, to = from): CaseStep => [
  `INSERT INTO n.${table} VALUES ${range(from, to).map((id) => `(${id}, ${10 * id})`)}`,
]
const pathOf = ({ cluster }: CaseClient, ...names: string[]) =>
  join(cluster.node(0).options.data, 'storage', ...names)
const filesOf = (client: CaseClient, table: string) =>
  existsSync(pathOf(client, 'n', table)) ? readdirSync(pathOf(client, 'n', table)).sort() : []
const segmentsOf = (client: CaseClient, table: string) =>
  JSON.parse(readFileSync(pathOf(client, 'n', table, 'manifest.json'), 'utf8')).segments

/** The ids of the current rows in the Parquet files of a directory. */
function idsIn(directory: string): unknown[] {
  const newest = 'QUALIFY row_number() OVER (PARTITION BY id ORDER BY _seq DESC) = 1 AND NOT _deleted'
  return askDuckDb(`SELECT id FROM '${directory}/batch-*.parquet' ${newest} ORDER BY id`).map(({ id }) => id)
}

async function flushed(client: CaseClient, table: string, rows: number): Promise<void> {
  await client.run(create(table), insert(table, 0, rows - 1))
  await client.job(`FLUSH TABLE n.${table}`)
  // A job waits only a second for this node's manifest.
  await until('the manifest', () => filesOf(client, table).includes('manifest.json'))
}

async function restart({ cluster }: CaseClient): Promise<void> {
  await cluster.node(0).kill()
  await cluster.node(0).restart()
}

kalamCase(82, 'a flush completes and changes no row', async (client) => {
  await flushed(client, 't82', 200)
  await client.run(
    ['SELECT COUNT(*) FROM n.t82', [['200']]],
    ['SELECT v FROM n.t82 WHERE id IN (0, 50, 100, 150, 199)', [[0], [500], [1000], [1500], [1990]]],
  )
})
kalamCase(83, 'each flush adds a file and a segment', async (client) => {
  await flushed(client, 't83', 3)
  assert.deepEqual(filesOf(client, 't83'), ['batch-0.parquet', 'manifest.json'])
  assert.ok(statSync(pathOf(client, 'n', 't83', 'batch-0.parquet')).size > 0)
  await client.run(insert('t83', 3))
  await client.job('FLUSH TABLE n.t83')
  assert.deepEqual(filesOf(client, 't83'), ['batch-0.parquet', 'batch-1.parquet', 'manifest.json'])
  await until('the second segment', () => segmentsOf(client, 't83').length === 2)
})
kalamCase(84, 'a USER table has one directory per user', async (client) => {
  await client.run(
    create('t84', "WITH (TYPE = 'USER')"),
    [insert('t84', 1, 2)[0], OK, { as: 'alice' }],
    [insert('t84', 3)[0], OK, { as: 'bob' }],
  )
  await client.job('FLUSH TABLE n.t84')
  assert.deepEqual(idsIn(pathOf(client, 'n', 't84', 'alice')), [1, 2])
  assert.deepEqual(idsIn(pathOf(client, 'n', 't84', 'bob')), [3])
})
kalamCase(85, 'flushed and new rows are read together', async (client) => {
  await flushed(client, 't85', 50)
  await client.run(
    insert('t85', 50, 99),
    ['SELECT COUNT(*) FROM n.t85', [['100']]],
    ['SELECT id, v FROM n.t85 WHERE id BETWEEN 45 AND 55', range(45, 55).map((id) => [id, 10 * id])],
  )
})
kalamCase(86, 'flushed rows can be changed, and keep their keys', async (client) => {
  await flushed(client, 't86', 3)
  await client.run(
    ['UPDATE n.t86 SET v = 7 WHERE id = 0; DELETE FROM n.t86 WHERE id = 1'],
    [insert('t86', 2)[0], /^400 .*Primary key violation/],
    [
      'SELECT id, v FROM n.t86',
      [
        [0, 7],
        [2, 20],
      ],
    ],
  )
})
kalamCase(87, 'a flush policy counts rows', async (client) => {
  const policy = "WITH (FLUSH_POLICY = 'rows:5')"
  await client.run(create('t87', policy), insert('t87', 1, 4), create('due', policy), insert('due', 1, 5))
  // The file of the second table shows that the policies have been evaluated.
  await until('the file of the other table', () => filesOf(client, 'due').includes('manifest.json'))
  assert.deepEqual(filesOf(client, 't87'), [])
  await client.run(insert('t87', 5))
  await until('the file', () => filesOf(client, 't87').includes('batch-0.parquet'))
})
kalamCase(88, 'a flush without changes writes no file', async (client) => {
  await flushed(client, 't88', 3)
  await client.run(['STORAGE FLUSH TABLE n.t88', /^200 .*skipped/])
  assert.deepEqual(filesOf(client, 't88'), ['batch-0.parquet', 'manifest.json'])
})
kalamCase(89, 'writes during a flush are neither lost nor doubled', async (client) => {
  await client.run(create('t89'), insert('t89', 0, 1999))
  const writes = range(0, 19).flatMap((id): CaseStep[] => [
    insert('t89', 2000 + id),
    [`UPDATE n.t89 SET v = -1 WHERE id = ${100 + id}; DELETE FROM n.t89 WHERE id = ${id}`],
  ])
  await Promise.all([client.job('FLUSH TABLE n.t89'), client.run(...writes)])
  await client.run(insert('t89', 2020))
  await client.job('FLUSH TABLE n.t89')
  const rows = range(20, 2020).map((id) => [id, id >= 100 && id < 120 ? -1 : 10 * id])
  await client.run(['SELECT id, v FROM n.t89', rows])
  assert.deepEqual(idsIn(pathOf(client, 'n', 't89')), range(20, 2020))
})
kalamCase(90, 'an emptied table loses its files', async (client) => {
  await flushed(client, 't90', 3)
  await client.run(['DELETE FROM n.t90 WHERE id >= 0'])
  await client.job('FLUSH TABLE n.t90')
  await until('the files to be removed', () => filesOf(client, 't90').join() === 'manifest.json')
  await until('the segments to be removed', () => segmentsOf(client, 't90').length === 0)
  await client.run(['SELECT COUNT(*) FROM n.t90', [['0']]])
})
kalamCase(91, 'the templates of a storage choose the directories', async (client) => {
  const templates =
    "SHARED_TABLES_TEMPLATE 'all/{namespace}-{tableName}' USER_TABLES_TEMPLATE '{userId}/{namespace}/{tableName}'"
  await client.run(
    [`CREATE STORAGE s91 TYPE 'filesystem' PATH '${pathOf(client, 'own')}' ${templates}`],
    create('s', "WITH (STORAGE_ID = 's91')"),
    create('u', "WITH (TYPE = 'USER', STORAGE_ID = 's91')"),
    insert('s', 1),
    insert('u', 2),
  )
  await client.job('FLUSH TABLE n.s')
  await client.job('FLUSH TABLE n.u')
  assert.deepEqual(idsIn(pathOf(client, 'own', 'all', 'n-s')), [1])
  assert.deepEqual(idsIn(pathOf(client, 'own', 'root', 'n', 'u')), [2])
})
kalamCase(92, 'a flush needs a table and a role', [
  ['FLUSH TABLE n.missing', /^400 .*not found/],
  create('t92', "WITH (TYPE = 'USER')"),
  ['FLUSH TABLE n.t92', DENIED, { as: 'alice' }],
])
kalamCase(93, 'a restart after a flush', async (client) => {
  await flushed(client, 't93', 50)
  const rows = await client.rows('SELECT * FROM n.t93')
  await restart(client)
  await client.run(['SELECT * FROM n.t93', rows])
})
kalamCase(94, 'DuckDB reads the file', async (client) => {
  await flushed(client, 't94', 2)
  const rows = askDuckDb(`SELECT * FROM '${pathOf(client, 'n', 't94', 'batch-0.parquet')}'`)
  assert.deepEqual(Object.keys(rows[0] ?? {}), ['id', 'v', '_seq', '_deleted'])
  assert.deepEqual(
    rows.map(({ v }) => v),
    [0, 10],
  )
})
kalamCase(95, 'STORAGE CHECK', [
  ['STORAGE CHECK local', /"rows":\[\["local","healthy",true,true,/],
  ['STORAGE CHECK unknown', /^400 .*not found/],
])
kalamCase(96, 'a deleted row does not come back', async (client) => {
  await flushed(client, 't96', 2)
  await client.run(['DELETE FROM n.t96 WHERE id = 0'], insert('t96', 2))
  await client.job('FLUSH TABLE n.t96')
  await client.run(['SELECT id FROM n.t96', [[1], [2]]])
  await restart(client)
  await client.run(['UPDATE n.t96 SET v = 0 WHERE id = 2'])
  await client.job('FLUSH TABLE n.t96')
  await client.run(['SELECT id FROM n.t96', [[1], [2]]])
  assert.deepEqual(idsIn(pathOf(client, 'n', 't96')), [1, 2])
})
kalamCase(130, 'storages are listed, created and dropped', async (client) => {
  const storage = `CREATE STORAGE s130 TYPE 'filesystem' PATH '${pathOf(client, 's130')}'`
  await client.run(
    ['SHOW STORAGES', /\["local",/],
    [
      "SELECT created_at > NOW() - INTERVAL '1 day' FROM system.storages WHERE storage_id = 'local'",
      [[true]],
    ],
    [storage],
    [storage, /^400 .*already exists/],
    create('t130', "WITH (STORAGE_ID = 's130')"),
    ['DROP STORAGE s130', /^400 .*still using it/],
  )
})
kalamCase(133, 'an administrator backs up the database to a directory', async (client) => {
  const directory = join(backups, 'monday')
  await client.run(
    ["KILL JOB 'x'", DENIED, { as: 'alice' }],
    [`BACKUP DATABASE TO '${backups}/../monday'`, /^400 .*Invalid backup path/],
  )
  assert.match(await client.job(`BACKUP DATABASE TO '${directory}'`), /^BK-/)
  assert.notDeepEqual(readdirSync(directory), [])
})
