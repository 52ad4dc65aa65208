/** postgres.js. drivers.ts describes the steps. */
import assert from 'node:assert/strict'
import { errors, library, schema, url, values } from './cases.mjs'

const { default: postgres } = library('postgres')
// The driver reads the array types when it connects, so the enum must exist by then.
const first = postgres(url)
for (const statement of schema) await first.unsafe(statement)
await first.end()
const sql = postgres(url, { max: 1 })

for (const [at, [type, text]] of values.entries()) {
  const table = sql(`t${at}`)
  await sql.unsafe(`CREATE TABLE t${at} (id integer PRIMARY KEY, v ${type})`)
  await sql.unsafe(`INSERT INTO t${at} VALUES (1, $1::text::${type}), (3, $2)`, [text, null])
  const [{ v }] = await sql`SELECT v FROM ${table} WHERE id = ${1}`
  // The driver encodes the value by the type that the server infers.
  await sql`INSERT INTO ${table} VALUES (2, ${type === 'boolean[]' ? sql.typed(v, 1000) : v})`
  const found = await sql`SELECT format('%s', v) FROM ${table} ORDER BY id`.values()
  assert.deepEqual([...found], [[text], [text], ['']], type)
}

for (const [code, statement] of errors) await assert.rejects(sql.unsafe(statement), { code }, statement)
await assert.rejects(sql`INSERT INTO people ${sql({ email: 'ann@example.com' })}`, {
  table_name: 'people',
  constraint_name: 'people_email_key',
})

// These are pipelined, and each is a transaction.
const emails = ['a', 'b', 'a', 'c']
const outcomes = await Promise.allSettled(
  emails.map((email) => sql`INSERT INTO people (email) VALUES (${email})`),
)
assert.deepEqual(
  outcomes.map(({ value, reason }) => value?.count ?? reason.code),
  [1, 1, '23505', 1],
)

// The driver prepares a statement again when its result type has changed.
const columns = async () => (await sql`SELECT * FROM people WHERE id = ${1}`).columns.length
assert.equal(await columns(), 3)
await sql`ALTER TABLE people ADD COLUMN note text`
assert.equal(await columns(), 4)

const sizes = []
for await (const rows of sql`SELECT generate_series(1, ${25}::integer)`.cursor(10)) sizes.push(rows.length)
assert.deepEqual(sizes, [10, 10, 5])

const aged = await sql.begin(async (transaction) => {
  await transaction`UPDATE people SET age = ${1}`
  const nested = transaction.savepoint((inner) => [inner`UPDATE people SET age = ${2}`, inner`SELECT 1 / 0`])
  await assert.rejects(nested, { code: '22012' })
  return transaction`SELECT DISTINCT age FROM people`
})
assert.deepEqual([...aged], [{ age: 1 }])
const payload = await new Promise((resolve) => sql.listen('news', resolve, () => sql.notify('news', 'é')))
assert.equal(payload, 'é')

const sleep = sql`SELECT pg_sleep(60)`.execute()
setTimeout(() => sleep.cancel(), 300)
await assert.rejects(sleep, { code: '57014' })

console.log('writing')
let count = 0
while ((await sql`SELECT FROM stop`).length === 0)
  assert.equal((await sql`INSERT INTO counted (n) VALUES (${++count}) RETURNING id`)[0].id, count)
assert.equal((await sql`SELECT count(*)::integer FROM counted WHERE id = n`)[0].count, count)
await sql.end()
