/** Tests of text search that have no counterpart in PostgreSQL: limits, cluster versions and database copies. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CostLimitExceeded, CostMeter } from '../protocol/cost-meter.ts'
import { atOnce } from '../sql/expression/long-calls.ts'
import { vectorOf } from '../sql/functions/postgres/text-search/documents.ts'
import { searchObject } from '../sql/functions/postgres/text-search/search-objects.ts'
import { LocalSession } from '../testing/postgres/local-session.ts'

/** The cells of the result, or the SQLSTATE. */
async function run(session: LocalSession, text: string): Promise<string | undefined> {
  const answer = await session.query(text)
  return 'error' in answer ? answer.error.C : answer.rows.join()
}

test('F22: the parser charges for failed lookahead, and reads a chain of labels only once', () => {
  const parse = (text: string): void => {
    const meter = new CostMeter()
    meter.begin(true, 10_000_000)
    atOnce(vectorOf(searchObject('configuration', 'simple'), text, meter))
  }
  // One blank token of this length is within the limit, but not if it is first read as an unfinished tag.
  const blank = ' '.repeat(300_000)
  assert.doesNotThrow(() => parse(`a${blank}`))
  assert.throws(() => parse(`<a${blank}`), CostLimitExceeded)
  for (const piece of ['a ', 'a_']) assert.doesNotThrow(() => parse(piece.repeat(5000)))
})

test('documents and headlines have limited lengths', async () => {
  const session = new LocalSession()
  assert.equal(await run(session, "SELECT to_tsvector(repeat(' ', 4194304))"), '')
  assert.equal(await run(session, "SELECT to_tsvector(repeat(' ', 4194305))"), '54000')
  assert.equal(await run(session, "SELECT plainto_tsquery(repeat(' ', 100001))"), '54000')
  const words = Array.from({ length: 20 }, (_, at) => `w${at} `).join('')
  assert.equal(
    await run(session, `SELECT ts_rank(to_tsvector(repeat('${words}', 300)), plainto_tsquery('${words}'))`),
    '54000',
  )
  const options = "'HighlightAll=1, StartSel=' || repeat('<', 30000)"
  assert.equal(
    await run(session, `SELECT ts_headline(repeat('x ', 20000), 'x'::tsquery, ${options})`),
    '54000',
  )
})

test('a built-in trigger works in the copy of a database, and reports its misuse', async () => {
  const admin = new LocalSession()
  await run(admin, 'CREATE DATABASE source')
  const trigger = (event: string): string => `CREATE TRIGGER "${event}" BEFORE ${event} ON notes FOR EACH ROW
    EXECUTE FUNCTION tsvector_update_trigger_column(words, config, body)`
  await run(
    new LocalSession(admin.node, { database: 'source' }),
    `CREATE TABLE notes (body text, config regconfig DEFAULT 'english', words tsvector);
    ${trigger('INSERT')}; ${trigger('DELETE')}`,
  )
  assert.equal(await run(admin, 'CREATE DATABASE copied TEMPLATE source'), '')
  const copy = new LocalSession(admin.node, { database: 'copied' })
  assert.equal(await run(copy, "INSERT INTO notes VALUES ('cats') RETURNING words"), "'cat':1")
  assert.equal(await run(copy, "INSERT INTO notes VALUES (repeat(' ', 4194305))"), '54000')
  assert.equal(await run(copy, 'DELETE FROM notes'), '39P01')
})
