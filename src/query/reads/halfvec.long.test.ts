/** What postgres/scripts/vectors-half.sql cannot compare with pgvector: upgrades, messages and stored rows. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readPostgresBinary } from '../../sql/types/postgres/binary-form.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

/** The function returns the rows as text, or the message of the error. */
function connect(node = new SqlNode()): (text: string) => Promise<string> {
  const session = new LocalSession(node)
  return async (text) => {
    const answer = await session.query(text)
    return 'error' in answer ? `${answer.error.M}` : answer.rows.map((row) => row.join('|')).join('\n')
  }
}

test('a number between two halves goes to the nearer or the even one, by way of single precision', async () => {
  const run = connect()
  await run('CREATE EXTENSION vector; CREATE TABLE t (v halfvec)')
  await run("INSERT INTO t VALUES ('[2049, 2049.01, 2051, 2049.00001, -65504, 6e-8]')")
  assert.equal(await run('TABLE t'), '[2048,2050,2052,2048,-65504,5.9604645e-08]')
})

test('errors name the type', async () => {
  const run = connect()
  await run('CREATE EXTENSION vector')
  assert.equal(await run("SELECT '[1]'::halfvec <=> '[1,2]'"), 'different halfvec dimensions 1 and 2')
  assert.equal(await run("SELECT '[7e4]'::vector::halfvec"), '"70000" is out of range for type halfvec')
  const read = (hex: string): unknown => readPostgresBinary(Buffer.from(hex, 'hex'), { kind: 'halfvec' })
  assert.throws(() => read('000100007e00'), /NaN not allowed in halfvec/)
  assert.throws(() => read('00010000fc00'), /infinite value not allowed in halfvec/)
  assert.throws(() => read('000100003f800000'), { code: 'INVALID_BINARY' })
})

test('a search with LIMIT finds the rows of a full sort, also with a column or a query of the other type', async () => {
  const run = connect()
  await run(`CREATE EXTENSION vector; CREATE TABLE t (id int PRIMARY KEY, h halfvec(2), v vector(2));
    INSERT INTO t SELECT i, ARRAY[sin(i), cos(3 * i)], ARRAY[2048 + sin(i), 1] FROM generate_series(1, 600) i`)
  for (const key of ["h <=> '[1,2]'", "h::vector <#> '[1,2]'", "v <-> '[2047,1]'::halfvec"]) {
    const all = (await run(`SELECT id FROM t ORDER BY ${key}, id`)).split('\n')
    assert.equal(all.length, 600)
    assert.equal(await run(`SELECT id FROM t ORDER BY ${key}, id LIMIT 5`), all.slice(0, 5).join('\n'))
  }
})

test('F22: the calls that a database had before the type halfvec keep their meaning', async () => {
  const run = connect(new SqlNode())
  await run(`CREATE EXTENSION vector; CREATE VIEW d AS SELECT l2_normalize('[1,3]') AS v;
    CREATE FUNCTION l2_norm(vector) RETURNS int LANGUAGE sql AS 'SELECT 7';
    CREATE FUNCTION halfvec(vector) RETURNS int LANGUAGE sql AS 'SELECT 8'`)
  assert.equal(await run("SELECT '[0.1]'::halfvec, l2_norm('[3,4]'::halfvec)"), '[0.099975586]|5')
  assert.equal(
    await run("SELECT v, l2_norm(v), l2_norm('[1]'), halfvec(v) FROM d"),
    '[0.31622776,0.9486833]|7|7|8',
  )
})

test("F22: a user's type or table named halfvec keeps the name, unless that has a modifier", async () => {
  for (const own of ['TABLE halfvec (a int)', 'TYPE halfvec AS (a int)', 'DOMAIN halfvec AS text'])
    for (const order of [`EXTENSION vector; CREATE ${own}`, `${own}; CREATE EXTENSION vector`]) {
      const run = connect(new SqlNode())
      assert.equal(await run(`CREATE ${order}; CREATE VIEW v AS SELECT '(1)'::halfvec::text AS t`), '')
      const query = "SELECT t, '(2)'::public.halfvec, '{(3)}'::_halfvec, '[0.1]'::halfvec(1) FROM v"
      assert.equal(await run(query), '(1)|(2)|{(3)}|[0.099975586]', order)
    }
})

test('F22: a stored text keeps the type when a user takes its name', async () => {
  const run = connect()
  await run(`CREATE EXTENSION vector; CREATE VIEW v AS SELECT '[0.1]'::halfvec AS h;
    CREATE TYPE halfvec AS ENUM ('a')`)
  assert.equal(await run("SELECT h, 'a'::halfvec FROM v"), '[0.099975586]|a')
})
