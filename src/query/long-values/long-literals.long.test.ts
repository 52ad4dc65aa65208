/** Tests that long literals are cast in time slices and only once, with the results and errors of short ones (F22). */

import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { arrayOfList } from '../../sql/parser/long-lists.ts'
import type { TypeDescriptor } from '../../sql/types/descriptor.ts'
import { descriptors } from '../../sql/types/descriptors.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { LocalSession, RecordedOutput, runAll } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const COUNT = 20_000
const session = new LocalSession(new SqlNode({ clock: realClock }).withBackfill())
const uuid = descriptors.uuid as { readText: TypeDescriptor['readText'] }
const { readText } = uuid
/** The UUIDs that were read, and the most of them in one event-loop iteration. */
const reads = { all: 0, most: 0 }

const listOf = (count: number, item: (at: number) => string, separator = ','): string =>
  Array.from({ length: count }, (_, at) => item(at)).join(separator)
const uuidOf = (at: number): string => `${at}`.padStart(32, '0')
const arrayOf = (count: number, first = 0): string => `'{${listOf(count, (at) => uuidOf(first + at))}}'`
const SPACES = ' '.repeat(200_000)

before(async () => {
  let inIteration = 0
  const reset = (): void => {
    inIteration = 0
  }
  uuid.readText = (...args) => {
    if (inIteration === 0) setImmediate(reset)
    reads.most = Math.max(reads.most, ++inIteration)
    reads.all++
    // A time slice must not have room for all of them, however fast the machine is.
    if (reads.all % 1_000 === 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2)
    return readText(...args)
  }
  const created = await runAll(
    session,
    `CREATE TABLE t (u uuid, us uuid[]); INSERT INTO t VALUES ('${uuidOf(7)}')`,
    "CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE TYPE pair AS (n numeric(3,1), j json)",
  )
  assert.equal(created, '')
})

after(() => {
  uuid.readText = readText
})

for (const [name, text, expected] of [
  ['an array', `SELECT count(*) FROM t WHERE u = ANY (${arrayOf(COUNT)})`, '1'],
  ['a list', `SELECT count(*) FROM t WHERE u IN (${listOf(COUNT, (at) => `'${uuidOf(at)}'`)})`, '1'],
  ['a cast of text', `SELECT cardinality(${arrayOf(COUNT)}::text::uuid[])`, `${COUNT}`],
  [
    'the rows of an INSERT',
    `INSERT INTO t (us) VALUES ${listOf(200, (at) => `(${arrayOf(100, 100 * at)})`)}`,
    '',
  ],
  [
    'several statements',
    listOf(200, (at) => `INSERT INTO t (us) VALUES (${arrayOf(100, 100 * at)})`, ';'),
    '',
  ],
  ['a DELETE', `DELETE FROM t WHERE u = ANY (${arrayOf(COUNT, 8)})`, ''],
  ['a failing cast', `SELECT ${arrayOf(COUNT - 1).replace('}', ',x}')}::uuid[]`, '22P02'],
] as const) {
  test(`F22: ${name}`, async () => {
    await new Promise(setImmediate)
    Object.assign(reads, { all: 0, most: 0 })
    assert.equal(await runAll(session, text), expected)
    assert.equal(reads.all, COUNT)
    assert.ok(reads.most < COUNT / 2, `${reads.most} values were read without a pause`)
  })
}

async function answerOf(text: string): Promise<unknown> {
  const connection = await session.connection()
  const output = new RecordedOutput(connection)
  connection.query(text, output)
  const error = await output.ended
  return error === null ? output.rows : { ...error, message: error.message.replace(/"\{.*/s, '') }
}

test('F22: a literal has the same value or error when spaces make it long', async () => {
  for (const text of [
    `SELECT '{"b": 1e2, "a": [], "b": "\\u00e9"}~'::jsonb`,
    "SELECT 1, '[1,]~'::json",
    `SELECT '["\\u0000"]~'::json::jsonb`,
    "SELECT '{{1.26,NULL},{3,4}}~'::numeric(3,1)[]",
    "SELECT 'b:2,1A a b:3~'::tsvector",
    "SELECT '{abc}~'::varchar(2)[]",
    "SELECT '{1000}~'::numeric(3,1)[]",
    "SELECT '{x,{1}}~'::int[]",
    "SELECT '{glad,sad}~'::mood[]",
    `SELECT '{"(1.26,[])"}~'::pair[]`,
    `SELECT '{"[1,  2]~"}'::jsonb[]`,
    "SELECT 'x'::int, '{y}~'::int[]",
    "SELECT 1 WHERE true OR '{y}~'::int[] IS NULL",
    "SELECT ('{now}~'::timestamptz[])[1] = now()",
    "SET TIME ZONE 'Asia/Tokyo'; SELECT '{2020-01-01}~'::timestamptz[]",
  ])
    assert.deepEqual(
      await answerOf(text.replace('~', SPACES)),
      await answerOf(text.replace(/~(.*?')/, `$1${SPACES}`)),
      text,
    )
})

test('the strings of a long list keep their quotes and backslashes', () => {
  const strings = ["''", "''''", "'::text'", `'é"\\'`, "'a'',''b'"]
  const text = `{"", "'", "::text", "é\\"\\\\", "a','b"}`
  assert.deepEqual(arrayOfList(strings.join(', ')), { text, type: undefined })
  assert.deepEqual(arrayOfList(strings.map((one) => `${one}::text`).join(', ')), { text, type: 'text' })
})

test('F22: long JSON is not parsed at once, in either dialect', async (context) => {
  const parse = context.mock.method(JSON, 'parse')
  assert.equal(await runAll(session, `SELECT '[1${SPACES}]'::jsonb`), '[1]')
  assert.deepEqual(await session.node.rows(`SELECT CAST('[1${SPACES}]' AS JSON) IS NULL`), [[false]])
  assert.ok(parse.mock.calls.every((call) => call.arguments[0].length < SPACES.length))
})

test('F22: a literal whose cast cannot pause has a lower limit', async () => {
  const text = 'a'.padEnd(limits.sqlSlowLiteralLength)
  assert.equal(await runAll(session, `SELECT '${text}'::tsvector`), "'a'")
  assert.equal(await runAll(session, `SELECT '${text} '::tsvector`), '54000')
  assert.equal(await runAll(session, `SELECT '(1,${text})'::pair`), '54000')
})
