/** Vector search in both dialects. postgres/scripts/vectors.sql compares the type and its functions with pgvector. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { postgresBinary, readPostgresBinary } from '../../sql/types/postgres/binary-form.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

/** Returns the rows as text, or the SQLSTATE and the message. */
async function run(session: LocalSession, text: string): Promise<string> {
  const answer = await session.query(text)
  return 'error' in answer
    ? `${answer.error.C} ${answer.error.M}`
    : answer.rows.map((row) => row.join('|')).join('\n')
}

async function documents(): Promise<SqlNode> {
  const node = new SqlNode()
  await node.rows(`CREATE NAMESPACE app;
    CREATE SHARED TABLE app.docs (id BIGINT PRIMARY KEY, title TEXT, v EMBEDDING(2));
    INSERT INTO app.docs VALUES (1, 'a', '[3,4]'), (2, 'b', '[1,0]'), (3, 'c', '[0,0]'),
      (4, 'd', NULL), (5, 'e', '[-2,0]')`)
  return node
}

test('vector_search scores rows by the metric of their column, as KalamDB does', async () => {
  const node = await documents()
  const search = async (): Promise<string> =>
    (await node.rows("SELECT * FROM vector_search('app.docs', 'v', '[1,0]')")).join(' ')
  assert.equal(await search(), '2,1 1,0.6 3,0 5,-1')
  assert.equal(
    await node.message('ALTER TABLE app.docs CREATE VECTOR INDEX v USING L2'),
    'Vector index enabled on app.docs.v (L2)',
  )
  assert.equal(await search(), '2,0 3,-1 5,-9 1,-20')
  const [[statements] = []] = await node.rows(
    "SELECT CAST(statements AS TEXT) FROM system.definitions WHERE object_name = 'docs'",
  )
  assert.match(String(statements), /ALTER TABLE app.docs CREATE INDEX v USING L2/)
  await node.rows('ALTER TABLE app.docs CREATE INDEX v USING DOT')
  assert.equal(await search(), '1,3 2,1 3,0 5,-2')
  assert.equal(await node.message('ALTER TABLE app.docs DROP INDEX v'), 'Vector index disabled on app.docs.v')
  assert.equal(await search(), '2,1 1,0.6 3,0 5,-1')
  assert.deepEqual(
    await node.rows(
      `SELECT title FROM vector_search('app.docs', 'v', $1, $2) s JOIN app.docs d ON CAST(d.id AS TEXT) = s.row_id
      ORDER BY score`,
      { json: '[3,4]' },
      2,
    ),
    [['b'], ['a']],
  )
  await node.rows(
    `INSERT INTO app.docs (id, v) SELECT value, ARRAY[value, 1] FROM generate_series(10, 30) g (value)`,
  )
  assert.deepEqual(await node.rows("SELECT count(*) FROM vector_search('app.docs', 'v', ARRAY[1, 0])"), [
    [10],
  ])
})

test("a name in the vector of a search is the caller's, not a column of the searched table", async () => {
  const node = await documents()
  await node.rows('ALTER TABLE app.docs DROP COLUMN title')
  for (const name of ['v', 'docs.v'])
    assert.deepEqual(
      await node.rows(`SELECT (SELECT row_id FROM vector_search('app.docs', 'v', ${name}, 1))
        FROM app.docs WHERE id IN (1, 2, 5) ORDER BY id`),
      [['1'], ['2'], ['5']],
    )
})

test('vector_search refuses what it cannot search', async () => {
  const node = await documents()
  await node.rows('CREATE TABLE app.pairs (a INT, b INT, v EMBEDDING(1), PRIMARY KEY (a, b))')
  for (const [args, message] of [
    ["'docs', 'v', '[1,0]'", /'namespace.table'/],
    ["'app.nothing', 'v', '[1,0]'", /nothing/],
    ["'app.docs', 'title', '[1,0]'", /'title' has type TEXT, but vector_search requires an EMBEDDING/],
    ["'app.docs', 'v', '[1,0,0]'", /2.*3/],
    ["'app.docs', 'v', '[1,0]', -1", /negative/],
    ["'app.pairs', 'v', '[1]'", /primary key of one column/],
  ] as const)
    assert.match(await node.message(`SELECT * FROM vector_search(${args})`), message)
  assert.match(
    await node.message("CREATE VIEW app.near AS SELECT * FROM vector_search('app.docs', 'v', '[1,0]')"),
    /in a view/,
  )
  assert.match(await node.message('ALTER TABLE app.docs CREATE INDEX title'), /requires an EMBEDDING/)
  assert.match(await node.message('ALTER TABLE app.docs CREATE INDEX v USING hnsw'), /HNSW is not supported/)
})

test('Q12: a search reaches only the rows that its caller may read', async () => {
  const node = await documents()
  await node.rows(`CREATE USER TABLE app.notes (id TEXT PRIMARY KEY, v EMBEDDING(2));
    CREATE USER ann WITH PASSWORD 'long enough 1' ROLE user; CREATE USER bob WITH PASSWORD 'long enough 2' ROLE user`)
  const [ann, bob] = [await node.principalOf('ann'), await node.principalOf('bob')]
  await node.rowsAs(ann, "INSERT INTO app.notes VALUES ('of ann', '[1,0]')")
  await node.rowsAs(bob, "INSERT INTO app.notes VALUES ('of bob', '[0,1]')")
  const search = (table: string, column = 'v'): string =>
    `SELECT * FROM vector_search('app.${table}', '${column}', '[1,0]')`
  assert.deepEqual(await node.rowsAs(bob, search('notes')), [['of bob', 0]])
  assert.deepEqual(await node.rowsAs(ann, search('notes')), [['of ann', 1]])
  const hidden = await node.message('SELECT * FROM app.docs', ann)
  assert.notEqual(hidden, 'rows')
  for (const text of [
    search('docs'),
    search('docs', 'title'),
    search('nothing'),
    `SELECT EXISTS (${search('docs')})`,
  ])
    assert.equal(await node.message(text, ann), hidden)
  assert.match(await node.message('ALTER TABLE app.notes CREATE INDEX v USING L2', ann), /alter table/)
  assert.match(await run(new LocalSession(node, { principal: ann }), 'CREATE EXTENSION vector'), /^42501/)
})

test('the extension changes no call on embeddings, and belongs to one database', async () => {
  const node = await documents()
  const session = new LocalSession(node)
  const calls = "SELECT l2_distance(v, '[0.1,0.2]'), v || v FROM app.docs WHERE id = 1"
  const before = await run(session, calls)
  assert.match(await run(session, "SELECT v <-> '[0,0]' FROM app.docs"), /^42883/)
  await run(session, 'CREATE EXTENSION vector; CREATE TABLE t (v vector(2))')
  assert.equal(await run(session, calls), before)
  assert.equal(await run(session, "SELECT v <-> '[0,0]', v::vector FROM app.docs WHERE id = 1"), '5|[3,4]')
  assert.equal(
    await run(session, "UPDATE app.docs SET v = v + '[1,1]'::vector WHERE id = 1 RETURNING v"),
    '{4,5}',
  )

  await run(session, 'CREATE DATABASE other')
  const other = new LocalSession(node, { database: 'other' })
  assert.match(await run(other, "SELECT '[1]'::vector"), /^42704/)
  assert.equal(await run(other, 'CREATE EXTENSION vector; DROP EXTENSION vector'), '')
  assert.equal(await run(session, "INSERT INTO t VALUES ('[1,2]') RETURNING v"), '[1,2]')
  assert.deepEqual(await node.rows("SELECT v <-> '[1,0]' FROM t"), [[2]])
})

test("the binary form is pgvector's", () => {
  const type = { kind: 'vector' } as const
  const read = (hex: string): unknown => readPostgresBinary(Buffer.from(hex, 'hex'), type)
  assert.equal(postgresBinary(Float32Array.of(1, -2.5), type).toString('hex'), '000200003f800000c0200000')
  assert.deepEqual(read('000200003f800000c0200000'), Float32Array.of(1, -2.5))
  assert.throws(() => read('000200003f800000'), { code: 'INVALID_BINARY' })
  assert.throws(() => read('00000000'), /at least 1 dimension/)
  assert.throws(() => read('000100013f800000'), /expected unused to be 0, not 1/)
  assert.throws(() => read('000100007fc00000'), /NaN not allowed/)
})
