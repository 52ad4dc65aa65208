/** psql, with one connection that reads statements from a pipe. drivers.ts describes the steps. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { errors, schema, url, values } from './cases.mjs'

const psql = spawn('psql', ['-X', '-q', '-A', '-t', url], { stdio: ['pipe', 'pipe', 'inherit'] })
const output = createInterface(psql.stdout)[Symbol.asyncIterator]()

/** Returns the lines that the input prints, if it ends with the SQLSTATE `state`. */
async function run(input, state = '00000') {
  psql.stdin.write(`${input}\n\\echo state :SQLSTATE\n`)
  const lines = []
  while (!lines.at(-1)?.startsWith('state ')) lines.push((await output.next()).value ?? 'state closed')
  assert.equal(lines.pop(), `state ${state}`, input)
  return lines
}

for (const statement of schema) await run(statement)
for (const [at, [type, text]] of values.entries()) {
  await run(`CREATE TABLE t${at} (v ${type});`)
  assert.deepEqual(await run(`INSERT INTO t${at} VALUES ('${text}') RETURNING v;`), [text])
  assert.deepEqual(await run(`SELECT * FROM t${at};`), [text])
}
for (const [state, statement] of errors) await run(`${statement};`, state)

assert.match((await run('\\echo :SERVER_VERSION_NUM :ENCODING', errors.at(-1)[0]))[0], /^15\d{4} UTF8$/)
assert.deepEqual(await run('SELECT 1.5 AS n, id, email FROM people \\gdesc'), [
  'n|numeric',
  'id|integer',
  'email|character varying(50)',
])
assert.match((await run('\\dt peo*')).join('\n'), /^public\|people\|table\|\w+$/)
assert.deepEqual(await run('\\d people'), [
  "id|integer||not null|nextval('people_id_seq'::regclass)",
  'email|character varying(50)||not null|',
  'age|integer|||',
])

await run('CREATE TABLE copied (id int, v text);')
await run('\\copy copied FROM STDIN CSV HEADER\nid,v\n1,"a,b"\n2,\n\\.')
assert.deepEqual(await run('\\copy (SELECT * FROM copied ORDER BY id) TO STDOUT'), ['1\ta,b', '2\t\\N'])

console.log('writing')
let count = 0
while ((await run('SELECT 1 FROM stop;')).length === 0)
  assert.deepEqual(await run(`INSERT INTO counted (n) VALUES (${++count}) RETURNING id;`), [`${count}`])
assert.deepEqual(await run('SELECT count(*) FROM counted WHERE id = n;'), [`${count}`])
psql.stdin.end()
