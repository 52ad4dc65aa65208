/** Tests of what only a node can show about imported files: names, media types and resuming. All share one node. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { connect } from '../client/client.ts'
import { askDuckDb, skipWithoutDuckDb } from '../testing/duckdb.ts'
import type { TestCluster } from '../testing/processes/cluster.ts'
import { openSharedCluster } from '../testing/processes/shared-cluster.ts'
import { errorsOf, Workbench } from './testing/workbench.ts'

let cluster: TestCluster
let bench: Workbench

before(async () => {
  cluster = await openSharedCluster(1)
  bench = new Workbench(cluster.folder, cluster.node(0).options.redisPort)
})
after(() => cluster.close())

test('the client reads JSON values as values, also after an export and another import', async (t) => {
  const client = await connect(`http://127.0.0.1:${cluster.node(0).options.httpPort}`)
  t.after(() => client.close())
  const values = [{ a: 1 }, 5, [true], false, '5']
  const lines = values.map((value, at) => `${JSON.stringify({ key: `k${at}`, value, ttl: 600 })}\n`)
  await bench.import(bench.write('values.jsonl', lines.join('')))
  for (const name of ['again.jsonl', 'again.csv']) await bench.export(name)
  await bench.import(bench.path('again.jsonl'), { keyPrefix: 'json:' })
  await bench.import(bench.path('again.csv'), { keyPrefix: 'csv:' })
  for (const prefix of ['', 'json:', 'csv:'])
    assert.deepEqual(await Promise.all(values.map((_, at) => client.get(`${prefix}k${at}`))), values)
  assert.equal(await client.command(['GET', 'k0']), '{"a":1}')
})

test('P2: a table with any names is created, updated and exported', async () => {
  const content = 'Nr.,Straße,"a ""b""",When,=x\n1,Weg,t,2024-01-31 10:00:00+00,1.5\n2,=1+1,f,,\n'
  const path = bench.write('names.csv', content)
  for (const [table, primaryKey] of [
    ['"Größen"', ['nr']],
    ['n.keyless', []],
  ] as const) {
    assert.deepEqual(errorsOf(await bench.import(path, { table, create: true, primaryKey })), [])
    if (primaryKey.length > 0)
      assert.deepEqual(errorsOf(await bench.import(path, { table, onConflict: 'replace' })), [])
    const { warnings } = await bench.export('out.csv', { table, force: true })
    assert.equal(bench.read('out.csv'), content.replace(',t,', ',true,').replace(',f,', ',false,'))
    assert.match(warnings.join(), /--escape-formulas.*"=x" and 1 more/)
  }
  const { warnings } = await bench.export('safe.csv', { table: 'n.keyless', escapeFormulas: true })
  assert.deepEqual([warnings, bench.read('safe.csv').match(/'=\w/g)], [[], ["'=x", "'=1"]])
  const query = "SELECT '00501' AS zip, '1/2' AS part, 501 AS n, true AS yes"
  await bench.export('text.csv', { query, escapeFormulas: true })
  assert.equal(bench.read('text.csv'), "\ufeffzip,part,n,yes\n'00501,'1/2,501,true\n")
})

test('P2: names that differ in case, contain delimiters or are those of system columns round-trip', async () => {
  const content = 'id,ID,"a;b;c;d;e",_seq\n1,x,y,7\n'
  const path = bench.write('odd.csv', content)
  const columns = ['id', 'ID', 'a;b;c;d;e', '_seq']
  await bench.import(path, { table: 'n.odd', create: true, columns })
  for (const name of ['odd.parquet', 'odd.csv']) {
    await bench.export(name, { table: 'n.odd', force: true })
    await bench.sql('DELETE FROM n.odd')
    assert.deepEqual(errorsOf(await bench.import(bench.path(name), { table: 'n.odd' })), [])
  }
  assert.equal(bench.read('odd.csv'), content)
  for (const [at, some] of [['id', 'ID'], ['ID']].entries()) {
    assert.deepEqual(
      errorsOf(await bench.import(path, { table: `n.ids${at}`, create: true, columns: some })),
      [],
    )
    assert.deepEqual(await bench.sql(`SELECT "${some.length > 1 ? 'ID' : 'id'}" FROM n.ids${at}`), [['x']])
  }
  assert.deepEqual(errorsOf(await bench.import(path, { keyColumn: 'ID' })), [])
})

test('infinite times round-trip, and change no other value', { skip: skipWithoutDuckDb() }, async () => {
  const content = 'id,a,b,c\n1,-infinity,-infinity,-infinity\n2,2024-01-31 10:00+02,infinity,infinity\n'
  const wanted = [
    ['-infinity', '-infinity', '-infinity'],
    ['2024-01-31 08:00:00', 'infinity', 'infinity'],
  ]
  const options = { create: true, columnType: ['a=TIMESTAMP', 'b=DATETIME', 'c=DATE'] }
  await bench.import(bench.write('ends.csv', content), { table: 'n.ends', ...options })
  await bench.export('ends.parquet', { table: 'n.ends' })
  await bench.import(bench.path('ends.parquet'), { table: 'n.ends_again', create: true })
  const select = 'SELECT CAST(a AS TEXT) AS a, CAST(b AS TEXT) AS b, CAST(c AS TEXT) AS c FROM'
  assert.deepEqual(await bench.sql(`${select} n.ends_again ORDER BY id`), wanted)
  assert.deepEqual(askDuckDb(`${select} '${bench.path('ends.parquet')}'`).map(Object.values), wanted)
})

test('an array on one line is resumed by element, with the same reading of its dates', async () => {
  const rows = [1, 1, 2].map((id, at) => ({ id, day: at === 0 ? '31/01/2024' : '01/02/2024' }))
  const path = bench.write('array.json', JSON.stringify(rows))
  const options = { table: 'n.days', create: true }
  const { stopped } = await bench.import(path, options)
  assert.deepEqual([stopped?.place, stopped?.resume_at], ['row', 2])
  assert.deepEqual(errorsOf(await bench.import(path, { ...options, resumeAt: 3 })), [])
  assert.deepEqual(await bench.sql('SELECT CAST(day AS TEXT) FROM n.days ORDER BY id'), [
    ['2024-01-31'],
    ['2024-02-01'],
  ])
})
