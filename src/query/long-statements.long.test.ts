/** Statements of more than a mebibyte. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../protocol/limits.ts'
import { LocalSession } from '../testing/postgres/local-session.ts'

const COUNT = 130_000
const listOf = (value: (n: number) => string, count = COUNT): string =>
  Array.from({ length: count }, (_none, n) => value(n)).join(', ')
const uuidOf = (n: number): string => `${n}`.padStart(32, '0')

async function withItems(): Promise<(text: string) => Promise<string>> {
  const session = new LocalSession()
  const ask = async (text: string): Promise<string> => {
    const answer = await session.query(text)
    return 'rows' in answer ? answer.rows.join(' ') : `${answer.error.C} ${answer.error.M}`
  }
  await ask(`CREATE TABLE item (id int PRIMARY KEY, name text, tag uuid);
    INSERT INTO item VALUES (-1, '', NULL), (7, 'it''s "7" \\', '${uuidOf(7)}'), (200000, 'NULL', '${uuidOf(200_000)}'),
      (200001, NULL, NULL)`)
  return ask
}

test('an IN list with too many tokens finds what a short one would', async () => {
  const ask = await withItems()
  const where = (condition: string): Promise<string> =>
    ask(`SELECT id FROM item WHERE ${condition} ORDER BY id`)
  const numbers = listOf((n) => `${n - 1}`)
  const names = `'', 'NULL', ${listOf((n) => `'it''s "${n}" \\'`)}`
  assert.equal(await where(`id IN (${numbers})`), '-1 7')
  assert.equal(await where(`id NOT IN (\n${numbers}\n)`), '200000 200001')
  assert.equal(await where(`name IN (${names})`), '-1 7 200000')
  assert.equal(await where(`name NOT IN (${names})`), '')
  assert.equal(await where(`tag IN (${listOf((n) => `'${uuidOf(n)}'::uuid`)})`), '7')
  assert.equal(await ask(`DELETE FROM item WHERE id IN (${numbers}) RETURNING id`), '-1 7')
  assert.match(await where(`name IN (${numbers})`), /^42883 /)
  assert.match(await where(`id IN (${numbers}, 1.5)`), /^54001 .*sqlTokens/)
})

test('a query or write can have 16 MiB, and any other statement 1 MiB', async () => {
  const ask = await withItems()
  const text = `${'x'.repeat(8 * 1024 * 1024)}''`
  assert.equal(await ask(`SELECT length('${text}'), length(E'${text.slice(1000)}\\n')`), '8388609,8387610')
  assert.match(await ask(`SELECT '${text}${text}'`), /limit sqlBytes/)
  assert.match(await ask(`COMMENT ON TABLE item IS '${text}'`), /limit sqlDefinitionBytes/)
  for (const token of [`'${"''".repeat(limits.sqlEscapes + 1)}'`, `0x${'f'.repeat(limits.sqlEscapes)}`])
    assert.match(await ask(`SELECT ${token}`), /^54001 .*sqlEscapes/)
})

test('a literal with more jsonb than one value can have is refused before it is parsed', async () => {
  const ask = await withItems()
  const half = `[${'1,'.repeat(600_000)}1]`
  // Only parsing finds that these are malformed.
  for (const literal of [`'${half}${half}'::jsonb`, `'{"[","${half}","${half}"}'::jsonb[]`])
    assert.match(await ask(`SELECT ${literal} IS NULL`), /^54000 JSONB accepts/)
  assert.equal(await ask(`SELECT TRY_CAST('{"${half}","${half}"}' AS jsonb[]) IS NULL`), 't')
})

test('a leader sends heartbeats while it binds and plans a long statement, and not for a short one', async (t) => {
  const session = new LocalSession()
  await session.query('CREATE TABLE pair (a int PRIMARY KEY, b int)')
  const { mock } = t.mock.method(session.node.executor.group, 'sendHeartbeats')
  const heartbeats = async (count: number): Promise<number> => {
    mock.resetCalls()
    await session.query(`SELECT 1 FROM pair WHERE (a, b) IN (${listOf((n) => `(${n}, 1)`, count)})`)
    return mock.callCount()
  }
  assert.equal(await heartbeats(100), 0)
  assert.ok((await heartbeats(8_000)) >= 10)
})
