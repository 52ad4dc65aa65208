/** node-postgres. drivers.ts describes the steps. */
import assert from 'node:assert/strict'
import { errors, library, schema, url, values } from './cases.mjs'

const { Client } = library('pg')
const Cursor = library('pg-cursor')
const client = new Client(url)
await client.connect()
const rows = async (text, parameters) =>
  (await client.query({ text, values: parameters, rowMode: 'array' })).rows
for (const statement of schema) await client.query(statement)

/** The driver decodes binary values as UTF-8 first, so only these survive. */
const BINARY = ['boolean', 'text']
for (const [at, [type, text]] of values.entries()) {
  await client.query(`CREATE TABLE t${at} (id integer PRIMARY KEY, v ${type})`)
  await client.query(`INSERT INTO t${at} VALUES (1, $1), (3, $2)`, [text, null])
  const [[value]] = await rows(`SELECT v FROM t${at} WHERE id = $1`, [1])
  await client.query(`INSERT INTO t${at} VALUES (2, $1)`, [value])
  assert.deepEqual(await rows(`SELECT format('%s', v) FROM t${at} ORDER BY id`), [[text], [text], ['']], type)
  if (!BINARY.includes(type)) continue
  const binary = await client.query({ text: `SELECT v FROM t${at} WHERE id = $1`, values: [2], binary: true })
  assert.deepEqual(binary.rows, [{ v: value }], type)
}

for (const [code, statement] of errors) await assert.rejects(client.query(statement), { code }, statement)
await assert.rejects(client.query('INSERT INTO people (email) VALUES ($1)', ['ann@example.com']), {
  message: 'duplicate key value violates unique constraint "people_email_key"',
  detail: 'Key (email)=(ann@example.com) already exists.',
  schema: 'public',
  table: 'people',
  constraint: 'people_email_key',
})
await assert.rejects(client.query('INSERT INTO people DEFAULT VALUES'), { table: 'people', column: 'email' })
await assert.rejects(client.query('SELECT é, missing FROM (SELECT 1 AS é) AS s'), { position: '11' })

const update = {
  name: 'update',
  text: 'UPDATE people SET age = $1 WHERE id = ANY ($2)',
  values: [30, [1, 99]],
}
for (let run = 0; run < 2; run++) assert.equal((await client.query(update)).rowCount, 1)
assert.deepEqual(await rows('SELECT id, count(*), avg(age) FROM people GROUP BY id'), [
  [1, '1', '30.0000000000000000'],
])

const cursor = client.query(new Cursor('SELECT n FROM generate_series(1, $1::integer) AS n', [2_500]))
for (const count of [1_000, 1_000, 500, 0]) assert.equal((await cursor.read(1_000)).length, count)
await cursor.close()

const notified = new Promise((resolve) => client.once('notification', resolve))
await client.query('LISTEN news')
await client.query('BEGIN')
await client.query('UPDATE people SET age = $1', [31])
const own = client.query(new Cursor('SELECT age FROM people'))
assert.deepEqual(await own.read(1), [{ age: 31 }])
await own.close()
await client.query('SELECT pg_notify($1, $2)', ['news', 'é'])
await client.query('COMMIT')
const { payload, processId } = await notified
assert.deepEqual([payload, processId], ['é', client.processID])

await client.query('SET statement_timeout = 100')
await assert.rejects(client.query('SELECT pg_sleep(60)'), { code: '57014' })
await client.query('RESET statement_timeout')

console.log('writing')
let count = 0
while ((await rows('SELECT FROM stop')).length === 0)
  assert.deepEqual(await rows('INSERT INTO counted (n) VALUES ($1) RETURNING id', [++count]), [[count]])
assert.deepEqual(await rows('SELECT count(*)::integer FROM counted WHERE id = n'), [[count]])
await client.end()
