/** Tests that the functions that read documents let the event loop run, wherever a statement calls them (F22). */

import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { TextParser } from '../sql/functions/postgres/text-search/text-parser.ts'
import { LocalSession } from '../testing/postgres/local-session.ts'

const WORDS = 150_000
const TEXT = `repeat('cats dogs ', ${WORDS / 2})`
const session = new LocalSession()
const { next } = TextParser.prototype
/** The most tokens that were parsed in one event-loop iteration. */
let most = 0

async function run(text: string): Promise<string | undefined> {
  const answer = await session.query(text)
  return 'error' in answer ? answer.error.M : answer.rows.join()
}

before(async () => {
  let tokens = 0
  const reset = (): void => {
    tokens = 0
  }
  // A mock would record every call.
  TextParser.prototype.next = function () {
    if (tokens === 0) setImmediate(reset)
    most = Math.max(most, ++tokens)
    return next.call(this)
  }
  const created = await run(`CREATE TABLE d (id int PRIMARY KEY, t text, v tsvector);
    INSERT INTO d VALUES (1, ${TEXT}), (2, 'cat'), (3, 'hen');
    CREATE TABLE made (t text, v tsvector GENERATED ALWAYS AS (to_tsvector('english', t)) STORED);
    CREATE TABLE fired (t text, v tsvector);
    CREATE TRIGGER f BEFORE INSERT ON fired FOR EACH ROW
      EXECUTE FUNCTION tsvector_update_trigger(v, 'pg_catalog.english', t);
    CREATE FUNCTION words(t text) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN length(to_tsvector(t)); END';
    CREATE SEQUENCE s`)
  assert.equal(created, '')
})

after(() => {
  TextParser.prototype.next = next
})

for (const [text, expected] of [
  [`SELECT length(to_tsvector(${TEXT}))`, '2'],
  [`SELECT CASE WHEN id = 0 THEN ts_headline(${TEXT}, 'a'::tsquery, 'bad') ELSE 'x' END FROM d`, 'x,x,x'],
  ['SELECT length(to_tsvector(t)) FROM d WHERE id = 1', '2'],
  ["SELECT nextval('s') * length(to_tsvector(to_jsonb(t))) FROM d", '2,2,3'],
  ["SELECT id FROM d WHERE t @@ 'cat'::tsquery ORDER BY id OFFSET 1", '2'],
  ['SELECT id FROM d ORDER BY length(to_tsvector(t)), id LIMIT 2', '2,3'],
  ['SELECT sum(length(to_tsvector(t))) FROM d', '4'],
  ["SELECT left(ts_headline(t, 'hen'::tsquery), 4) FROM d", 'cats,cat,<b>h'],
  ['SELECT words(t) FROM d', '2,1,1'],
  ['SELECT lexeme FROM d, unnest(to_tsvector(t)) WHERE id = 1', 'cat,dog'],
  ["SELECT a.id FROM d a JOIN d b ON to_tsvector(a.t || b.t) @@ 'dog' WHERE b.id = 2", '1'],
  ["SELECT b.id FROM d a LEFT JOIN d b ON b.id = a.id AND to_tsvector(b.t) @@ 'dog' WHERE a.id = 1", '1'],
  ["SELECT id FROM d WHERE id - 1 IN (SELECT id FROM d WHERE to_tsvector(t) @@ 'dog')", '2'],
  ['SELECT max(length(to_tsvector(t))) OVER () FROM d', '2,2,2'],
  ['UPDATE d SET v = to_tsvector(t) RETURNING length(v)', '2,1,1'],
  ['UPDATE d SET v = NULL WHERE id = 1 RETURNING length(to_tsvector(t))', '2'],
  [`INSERT INTO d VALUES (4, '', to_tsvector('english', ${TEXT})) RETURNING length(v)`, '2'],
  [`BEGIN; UPDATE d SET v = to_tsvector(${TEXT}) WHERE id = 4; COMMIT`, ''],
  [`INSERT INTO made VALUES (${TEXT}) RETURNING length(v)`, '2'],
  [`INSERT INTO fired VALUES (${TEXT}) RETURNING length(v)`, '2'],
  ["DELETE FROM d WHERE to_tsvector(t) @@ 'fox'", ''],
  ["CREATE INDEX ON d USING gin (to_tsvector('english', t))", ''],
] as const) {
  test(`F22: ${text}`, async () => {
    await new Promise(setImmediate)
    most = 0
    assert.equal(await run(text), expected)
    // Each word is followed by a blank token.
    assert.ok(most < 2 * WORDS, `${most} tokens were parsed without a pause`)
  })
}
