/** Columns of composite types and of arrays of domains (F10), where PostgreSQL has no answer to compare with. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FieldReader } from '../../sql/copy/copy-values.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const TYPES = 'CREATE DOMAIN small AS int CHECK (VALUE < 10); CREATE TYPE box2 AS (low small, others small[])'

async function assertOutcomes(
  session: LocalSession,
  steps: readonly (readonly [string, RegExp?])[],
): Promise<void> {
  for (const [text, expected = /^$/] of steps) {
    const answer = await session.query(text)
    assert.match('error' in answer ? `${answer.error.C} ${answer.error.M}` : '', expected, text)
  }
}

test('F10: ALTER DOMAIN tests every element and field that has the domain', async () => {
  await assertOutcomes(new LocalSession(), [
    [TYPES],
    ['CREATE TABLE t (id int PRIMARY KEY, list small[], boxes box2[])'],
    [`INSERT INTO t VALUES (1, '{1,2}', ARRAY[NULL, ROW(3, '{4,NULL}')::box2]), (2, NULL, NULL)`],
    ['ALTER DOMAIN small ADD CHECK (VALUE <> 2)', /^23514 column "list"/],
    ['ALTER DOMAIN small ADD CHECK (VALUE <> 3)', /^23514 column "boxes"/],
    ['ALTER DOMAIN small ADD CHECK (VALUE <> 4)', /^23514 column "boxes"/],
    ['ALTER DOMAIN small SET NOT NULL', /^23502 column "boxes"/],
    ['ALTER DOMAIN small ADD CONSTRAINT odd CHECK (VALUE % 2 = 1) NOT VALID'],
    ['ALTER DOMAIN small VALIDATE CONSTRAINT odd', /^23514/],
    // Nothing is cast here, so only the table's copy of the constraint can fail.
    ['INSERT INTO t (id, list) SELECT 3, list FROM t WHERE id = 1', /^23514 .*domain small .*"odd"/],
    ['DELETE FROM t WHERE id = 1'],
    ['ALTER DOMAIN small VALIDATE CONSTRAINT odd'],
    ['ALTER DOMAIN small DROP CONSTRAINT odd'],
    ["INSERT INTO t VALUES (4, '{2}')"],
    ["CREATE FUNCTION ok(int) RETURNS boolean LANGUAGE sql AS 'SELECT $1 <> 7'"],
    ["INSERT INTO t (id, boxes[1].others) VALUES (5, '{1,7}')"],
    ["ALTER DOMAIN small ADD CHECK (VALUE::text !~ '7')", /^23514 column "boxes"/],
    ['ALTER DOMAIN small ADD CHECK (ok(VALUE))', /^23514 column "boxes"/],
    ['ALTER DOMAIN small ADD CONSTRAINT lucky CHECK (ok(VALUE)) NOT VALID'],
    ['INSERT INTO t (id, boxes) SELECT 6, boxes FROM t WHERE id = 5', /^23514 .*"lucky"/],
    ['INSERT INTO t (id, list) SELECT 6, list FROM t WHERE id = 4'],
    ['DROP FUNCTION ok CASCADE'],
    ['INSERT INTO t (id, boxes) SELECT 7, boxes FROM t WHERE id = 5'],
  ])
})

test('F10: an index can use the enum fields of a composite value, but not their labels', async () => {
  const mutable = /^42P17 .*IMMUTABLE/
  await assertOutcomes(new LocalSession(), [
    ["CREATE TYPE mood AS ENUM ('sad', 'ok'); CREATE TYPE entry AS (note text, mood mood)"],
    ['CREATE TABLE t (e entry, list entry[], s text, m mood)'],
    ['CREATE INDEX ON t ((e::text))', mutable],
    ['CREATE INDEX ON t ((list::text))', mutable],
    ['CREATE INDEX ON t ((to_jsonb(e)))', mutable],
    ['CREATE INDEX ON t ((s::entry))', mutable],
    ['CREATE INDEX ON t (((e).mood::text))', mutable],
    ['CREATE INDEX ON t ((ROW(m, s)::entry))', mutable],
    ['CREATE INDEX ON t ((CASE WHEN s > m::text THEN e END))', mutable],
    ['ALTER TABLE t ADD g text GENERATED ALWAYS AS (e::text) STORED', /^42P17/],
    ['CREATE INDEX ON t (((e).mood), ((e).note), ((list[1]).mood))'],
    ['CREATE INDEX ON t ((ROW(s, m)::entry))'],
    ["CREATE UNIQUE INDEX ON t (s) WHERE (e).mood = 'ok'"],
    ['ALTER TABLE t ADD g mood GENERATED ALWAYS AS ((e).mood) STORED'],
    ["INSERT INTO t (e, s) VALUES ('(,ok)', 'a'), ('(,sad)', 'a')"],
    ["ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'"],
    ["INSERT INTO t (e, s) VALUES ('(,fine)', 'a')", /^23505/],
  ])
})

test('F10: SET NOT NULL accepts a composite value whose fields are NULL', async () => {
  await assertOutcomes(new LocalSession(), [
    ['CREATE TYPE pair AS (a int, b json); CREATE TABLE t (p pair)'],
    ["INSERT INTO t VALUES ('(,)'), ('(1,)')"],
    ['ALTER TABLE t ALTER p SET NOT NULL'],
    ['INSERT INTO t VALUES (NULL)', /^23502/],
    ['ALTER TABLE t ALTER p DROP NOT NULL'],
    ['INSERT INTO t VALUES (NULL)'],
    ['ALTER TABLE t ALTER p SET NOT NULL', /^23502/],
  ])
})

test('F10: writes in `classic` obey the domains of elements and fields', async () => {
  const node = new SqlNode()
  await assertOutcomes(new LocalSession(node), [
    [TYPES],
    ['CREATE TABLE t (id int PRIMARY KEY, list small[], b box2)'],
  ])
  await node.rows("INSERT INTO t VALUES (1, '{1}', '(2,{3})')")
  assert.deepEqual(await node.rows('SELECT list, b FROM t'), [[[1], [2, [3]]]])
  await assert.rejects(node.rows("UPDATE t SET list = '{11}'"), /small_check/)
  await assert.rejects(node.rows("UPDATE t SET b = '(2,{30})'"), /small_check/)
})

test('F10: COPY rounds the fields of a composite value to their types', () => {
  const price: SqlType = { kind: 'numeric', modifiers: [3, 1] }
  const named = { oid: 20_000, arrayOid: 20_001, owner: 20_000, name: 'offer' }
  const element: SqlType = { kind: 'record', named, fields: [{ name: 'price', type: price }] }
  const reader = new FieldReader({ kind: 'array', element }, { timeZone: 'UTC' })
  assert.deepEqual(reader.ofText('{(1.26)}'), [[{ units: 13n, scale: 1 }]])
})
