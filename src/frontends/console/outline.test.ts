/** Tests of the outlines from which the SQL editor splits a text and asks for confirmation. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { atOnce } from '../../lib/long-work.ts'
import { outlineOf } from './outline.ts'

const MERGE = 'MERGE INTO t USING s ON t.id = s.id WHEN'
const DESTROYED = {
  'WITH d AS (DELETE FROM a.t WHERE id = 1 RETURNING *) SELECT * FROM d': 'a.t',
  'WITH s AS (SELECT 1 WHERE true) DELETE FROM t': 't',
  'UPDATE t SET a = (SELECT max(b) FROM u WHERE b > 0)': 't',
  'UPDATE t SET a = 1 WHERE id = 1': '',
  'INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET a = 1': '',
  'SELECT * FROM t FOR UPDATE': '',
  [`${MERGE} MATCHED THEN DELETE`]: 't',
  [`${MERGE} MATCHED THEN UPDATE SET a = 1`]: '',
  [`${MERGE} NOT MATCHED BY SOURCE THEN UPDATE SET a = 1`]: 't',
  'EXPLAIN DELETE FROM t': '',
  'EXPLAIN (ANALYZE false) DELETE FROM t': '',
  'EXPLAIN (ANALYZE) DELETE FROM t': 't',
  "EXECUTE AS USER 'ann' (DELETE FROM t)": 't',
  'COPY (DELETE FROM t RETURNING *) TO STDOUT': 't',
  'DO $$ BEGIN IF true THEN TRUNCATE t; END IF; END $$': 't',
  "DO $$ BEGIN EXECUTE 'DROP TABLE ' || 't'; END $$": 'DO',
  'DO $$ BEGIN COPY (DELETE FROM t RETURNING *) TO STDOUT; END $$': 't',
  'DO $$ BEGIN DO $a$ BEGIN DELETE FROM t; END $a$; END $$': 't',
  "DO $$ BEGIN RAISE NOTICE 'DROP TABLE t'; END $$": '',
  'CREATE FUNCTION f() RETURNS void LANGUAGE sql AS $$ DELETE FROM t $$': '',
  'ALTER TABLE t ALTER a DROP DEFAULT, ALTER a DROP NOT NULL, DROP b, DROP CONSTRAINT c': 'b c',
  'DROP SCHEMA a, b; DROP VIEW v; DROP INDEX i; DROP FUNCTION f(int); DROP OWNED BY r': 'a b v i f r',
  'DROP DATABASE d; DROP TRIGGER g ON t; DROP SEQUENCE s; DROP ROLE r; DROP TOPIC a.p': 'd g s r a.p',
}

function outline(sql: string) {
  const { statements, error } = atOnce(outlineOf(sql, 'postgres'))
  assert.equal(error, undefined, sql)
  return statements
}

test('it names what a text destroys', () => {
  for (const [sql, names] of Object.entries(DESTROYED)) {
    const found = outline(sql).flatMap(({ destroys }) => destroys)
    assert.equal(found.join(' '), names, sql)
  }
})

test('it finds the statements, also where a body has semicolons', () => {
  const texts = ["SELECT ';😀'", 'CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT 1; SELECT 2; END']
  const sql = `-- ${texts[0]}\n;${texts.join(' ; /* ; */ ')};`
  assert.deepEqual(
    outline(sql).map(({ start, end }) => sql.slice(start, end)),
    texts,
  )
})

test('it reads only so much of the blocks of a text, and has the others confirmed', () => {
  const block = `DO $$ BEGIN /* ${'x'.repeat(100_000)} */ END $$;`
  assert.deepEqual(
    outline(block.repeat(3)).map(({ destroys }) => destroys),
    [[], [], ['DO']],
  )
})

test('it tells which statements run a prepared one', () => {
  assert.deepEqual(
    outline('EXECUTE p; EXPLAIN EXECUTE p; EXPLAIN ANALYZE EXECUTE p').map(({ prepared }) => prepared),
    ['p', undefined, 'p'],
  )
})

test('a text that does not parse has an error and no statement', () => {
  for (const sql of ['DELETE FROM t; SELECT (', "DELETE FROM t; SELECT 'a"]) {
    const { statements, error } = atOnce(outlineOf(sql, 'postgres'))
    assert.deepEqual([statements, error?.code], [[], '42601'])
  }
})
