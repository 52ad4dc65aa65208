/**
 * KalamDB's own test cases, as HTTP requests to one node. Each step is a statement and a pattern for its response.
 * Every test has its own namespace, `n`.
 */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { type Json, JsonNumber, writeJson } from '../../../lib/exact-json.ts'
import { type FrontendFixture, openFixture } from '../../../testing/frontends/frontend-fixture.ts'

type Step = readonly [sql: string, wanted: RegExp, params?: readonly unknown[]]

const OK = /^200 /
const ERROR = /^400 .*"status":"error"/
const ITEMS = 'CREATE TABLE n.items (id BIGINT PRIMARY KEY, name TEXT, amount INT)'

/** A pattern for these rows in a response. */
function rows(...expected: readonly (readonly unknown[])[]): RegExp {
  return new RegExp(`"rows":${JSON.stringify(expected).replace(/[[\]{}()*+?.\\^$|]/g, '\\$&')},`)
}

const NAMES: readonly Step[] = [
  [ITEMS, /Shared table n\.items created successfully/],
  [
    "INSERT INTO n.items (id, name) VALUES (1, 'Bob'), (2, 'Alice'), (3, 'Diana'), (4, 'Charlie')",
    /Inserted 4 row\(s\)/,
  ],
]

const cases: Readonly<Record<string, readonly Step[]>> = {
  'a namespace is made once': [
    ["CREATE NAMESPACE n2 WITH (compatability = 'postgresql')", /^400 .*did you mean compatibility/],
    ['CREATE NAMESPACE n2', /Namespace 'n2' created successfully/],
    ['CREATE NAMESPACE n2', /^400 .*already exists/],
    ['CREATE NAMESPACE IF NOT EXISTS n2', OK],
    ['DROP NAMESPACE n2', /Namespace 'n2' dropped successfully/],
    ['DROP NAMESPACE IF EXISTS n2', OK],
    ['DROP NAMESPACE n2', /^400 .*not found/],
  ],
  'a namespace goes with its tables when asked to': [
    ['CREATE NAMESPACE n3; CREATE TABLE n3.t (id INT PRIMARY KEY)', OK],
    ['DROP NAMESPACE n3', ERROR],
    ['DROP NAMESPACE n3 CASCADE', OK],
    ["SELECT namespace_id FROM system.namespaces WHERE namespace_id = 'n3'", /"row_count":0/],
    ['SELECT * FROM n3.t', /^400 .*not found/],
  ],
  'reserved names are refused, in any letters': [
    'system',
    'SYS',
    'root',
    'kalamdb',
    'information_schema',
    'pg_catalog',
  ].map((name) => [`CREATE NAMESPACE ${name}`, ERROR] as const),
  'names of tables': [
    ...['"select"', '"table"', '1abc', '_x', '"a b"', 'x'.repeat(65)].map(
      (name) => [`CREATE TABLE n.${name} (id INT PRIMARY KEY)`, ERROR] as const,
    ),
    [`CREATE TABLE n.${'x'.repeat(64)} (id INT PRIMARY KEY)`, OK],
  ],
  'names of columns': [
    ...['_seq', '_deleted', '_id'].map(
      (name) => [`CREATE TABLE n.t (id INT PRIMARY KEY, ${name} INT)`, ERROR] as const,
    ),
    ['CREATE TABLE n.t (key INT PRIMARY KEY, message TEXT, name TEXT, value TEXT, timestamp TIMESTAMP)', OK],
  ],
  'a missing namespace is named with what makes it': [
    ['CREATE TABLE n4.t (id INT PRIMARY KEY)', /^400 .*CREATE NAMESPACE n4/],
    ['CREATE NAMESPACE n4', OK],
    ['CREATE TABLE n4.t (id INT PRIMARY KEY)', OK],
  ],
  'a table wants a primary key': [['CREATE TABLE n.t (id TEXT, name TEXT)', /^400 .*PRIMARY KEY/]],
  'a shared table says so, and the same definition again is no error': [
    ["CREATE TABLE n.t (id BIGINT PRIMARY KEY, name TEXT) WITH (TYPE = 'SHARED')", /"status":"success"/],
    ["SELECT table_type FROM system.tables WHERE namespace_id = 'n' AND table_name = 't'", rows(['shared'])],
    ["CREATE TABLE n.t (id BIGINT PRIMARY KEY, name TEXT) WITH (TYPE = 'SHARED')", /"status":"success"/],
    ['CREATE TABLE n.t (id BIGINT PRIMARY KEY)', /^400 .*already exists/],
  ],
  'options that do not fit the table are refused': [
    ['CREATE TABLE n.t (id INT PRIMARY KEY) WITH (TTL_SECONDS = 60)', ERROR],
    ['CREATE TABLE n.t (id INT PRIMARY KEY) WITH (NONSENSE = 1)', /^400 .*Unknown table option/],
    ['CREATE TABLE n.t (id INT PRIMARY KEY, Name TEXT, name TEXT)', /^400 .*Duplicate column name/],
  ],
  'a stream table has events for a while': [
    ['CREATE STREAM TABLE n.e (id TEXT, type TEXT)', /^400 .*TTL_SECONDS/],
    [
      'CREATE STREAM TABLE n.e (id TEXT, type TEXT) WITH (TTL_SECONDS = 60)',
      /Stream table n\.e created successfully/,
    ],
    ["SELECT table_type FROM system.tables WHERE namespace_id = 'n' AND table_name = 'e'", rows(['stream'])],
    ["INSERT INTO n.e VALUES ('1', 'click'), ('2', 'move'), ('3', 'click')", /Inserted 3 row\(s\)/],
    ["DELETE FROM n.e WHERE type = 'click'", /Deleted 2 row\(s\)/],
    ['SELECT id FROM n.e', rows(['2'])],
    ["UPDATE n.e SET type = 'x' WHERE id = '2'", /^400 .*UPDATE not supported for STREAM tables/],
    ['FLUSH TABLE n.e', /^400 .*STREAM/],
    ['ALTER TABLE n.e SET TBLPROPERTIES (TTL_SECONDS = 90)', /altered successfully/],
    ['DROP STREAM TABLE n.e', /dropped successfully/],
  ],
  'every type is told as it was declared': [
    [
      'CREATE TABLE n.t (id INT PRIMARY KEY, a BOOLEAN, b BIGINT, c DOUBLE, d FLOAT, e TEXT, f TIMESTAMP, ' +
        'g DATE, h DATETIME, i TIME, j JSON, k BYTES, l EMBEDDING(384), m UUID, n DECIMAL(10,2), o SMALLINT)',
      OK,
    ],
    [
      'SELECT * FROM n.t',
      new RegExp(
        [
          ...[
            'Int',
            'Boolean',
            'BigInt',
            'Double',
            'Float',
            'Text',
            'Timestamp',
            'Date',
            'DateTime',
            'Time',
            'Json',
            'Bytes',
          ],
          '\\{"Embedding":384\\}',
          'Uuid',
          '\\{"Decimal":\\{"precision":10,"scale":2\\}\\}',
          'SmallInt',
        ]
          .map((type) => `"data_type":${type.startsWith('\\') ? type : `"${type}"`}`)
          .join('.*'),
      ),
    ],
    ['CREATE TABLE n.u (id INT PRIMARY KEY, v EMBEDDING(10000))', ERROR],
    ['CREATE TABLE n.u (id INT PRIMARY KEY, v DECIMAL(39, 2))', ERROR],
  ],
  'rows are counted and ordered': [
    ...NAMES,
    ['SELECT COUNT(*) FROM n.items', rows(['4'])],
    ['SELECT name FROM n.items ORDER BY name', rows(['Alice'], ['Bob'], ['Charlie'], ['Diana'])],
    ['SELECT COUNT(*) FROM "n"."items"', rows(['4'])],
  ],
  'a key is there once': [
    ...NAMES,
    ["INSERT INTO n.items (id, name) VALUES (1, 'Eve')", /^400 .*Primary key violation/],
    ['SELECT name FROM n.items WHERE id = 1', rows(['Bob'])],
  ],
  'values that do not fit leave no row': [
    ['CREATE TABLE n.t (id INT PRIMARY KEY, name TEXT NOT NULL)', OK],
    ['INSERT INTO n.t (id) VALUES (1)', /^400 .*null/i],
    ['INSERT INTO n.t (id, name) VALUES (1, NULL)', /^400 .*null/i],
    ["INSERT INTO n.t (id, name) VALUES ('not_a_number', 'a')", ERROR],
    ['SELECT COUNT(*) FROM n.t', rows(['0'])],
  ],
  'BIGINT is text, INT a number': [
    [ITEMS, OK],
    ['INSERT INTO n.items (id, amount) VALUES (9007199254740993, 42), (42, 1), (-9007199254740993, 0)', OK],
    [
      'SELECT id, amount FROM n.items ORDER BY id DESC',
      rows(['9007199254740993', 42], ['42', 1], ['-9007199254740993', 0]),
    ],
  ],
  '* ends with the version and whether the row is deleted': [
    ...NAMES,
    ['SELECT * FROM n.items WHERE id = 1', /"rows":\[\["1","Bob",null,"\d+",false\]\]/],
    ["SELECT 1 AS n, 'hello' AS s", rows([1, 'hello'])],
  ],
  'parameters are taken as the column wants them': [
    ['CREATE TABLE n.t (id BIGINT PRIMARY KEY, name TEXT, at TIMESTAMP, done BOOLEAN)', OK],
    ['INSERT INTO n.t VALUES ($1, $2, $3, $4)', OK, ['42', 'parameterised', '2026-03-08T11:15:00Z', false]],
    ['SELECT * FROM n.t WHERE id = $1', /"rows":\[\["42","parameterised",1772968500000000,false,/, [42]],
    ['INSERT INTO n.t (id) VALUES ($1); SELECT 1', /^400 .*"PARAMS_WITH_BATCH"/, [7]],
    ['SELECT COUNT(*) FROM n.t', rows(['1'])],
  ],
  'numbers that no double holds are exact parameters': [
    ['SELECT $1 + 1', rows(['9007199254740994']), [new JsonNumber('9007199254740993')]],
    ['SELECT $1 * 2', rows(['0.20000000000000000002']), [new JsonNumber('0.10000000000000000001')]],
  ],
  aggregates: [
    ['CREATE TABLE n.t (id INT PRIMARY KEY, category TEXT, amount INT)', OK],
    [
      "INSERT INTO n.t VALUES (1, 'A', 10), (2, 'A', 20), (3, 'B', 30), (4, 'B', 40), (5, 'C', 50)",
      /Inserted 5 row/,
    ],
    [
      'SELECT COUNT(*), SUM(amount), AVG(amount), MIN(amount), MAX(amount) FROM n.t',
      rows(['5', '150', 30, 10, 50]),
    ],
    [
      'SELECT category, COUNT(*) AS c, SUM(amount) AS s FROM n.t GROUP BY category ORDER BY category',
      rows(['A', '2', '30'], ['B', '2', '70'], ['C', '1', '50']),
    ],
  ],
  'a join with GROUP BY, and unique names for clients that make objects of rows': [
    ...NAMES,
    ['CREATE TABLE n.orders (id INT PRIMARY KEY, item BIGINT, amount INT)', OK],
    ['INSERT INTO n.orders VALUES (7, 1, 10), (8, 1, 20), (9, 2, 5)', OK],
    [
      'SELECT i.name, SUM(o.amount) FROM n.items i JOIN n.orders o ON o.item = i.id GROUP BY i.name ORDER BY 1',
      rows(['Alice', '5'], ['Bob', '30']),
    ],
    [
      'SELECT i.id, o.id, o.amount AS id_2 FROM n.items i JOIN n.orders o ON o.item = i.id WHERE o.id = 9',
      /"name":"id",.*"name":"id_3",.*"name":"id_2",.*"rows":\[\["2",9,5\]\]/,
    ],
    ['SELECT * FROM n.items, n.orders', /"name":"_seq",.*"name":"id_2",.*"name":"_seq_2",/],
    ['SELECT id, id FROM n.items', /"name":"id",.*"name":"id",/],
  ],
  'without ORDER BY rows come by their key': [
    [ITEMS, OK],
    ['INSERT INTO n.items (id) VALUES (3), (1), (2)', OK],
    ['SELECT id FROM n.items', rows(['1'], ['2'], ['3'])],
  ],
  'what is not there is named': [
    ['SELECT * FROM n.missing', /^400 .*not found/],
    [ITEMS, OK],
    ['SELECT nonsense FROM n.items', /^400 .*column/],
    ['', /^400 .*"EMPTY_SQL"/],
    [`SELECT '${'x'.repeat(1024 * 1024)}'`, /^400 .*SQL query too long/],
  ],
  'updates change what matches, once': [
    ...NAMES,
    ["UPDATE n.items SET name = 'Bobby' WHERE name = 'Bob'", /Updated 1 row\(s\)/],
    ["UPDATE n.items SET name = 'Bobby' WHERE id = 1", /Updated 0 row\(s\)/],
    ["UPDATE n.items SET name = 'x' WHERE id = 99", /Updated 0 row\(s\)/],
    ['SELECT name FROM n.items ORDER BY id', rows(['Bobby'], ['Alice'], ['Diana'], ['Charlie'])],
    ...Array.from({ length: 5 }, (_, at) => [`UPDATE n.items SET amount = ${at} WHERE id = 1`, OK] as const),
    ['SELECT amount FROM n.items WHERE id = 1', rows([4])],
  ],
  'deleted rows are gone, and can be seen': [
    ...NAMES,
    ['DELETE FROM n.items WHERE id = 1', /Deleted 1 row\(s\)/],
    ['DELETE FROM n.items WHERE id = 1', /Deleted 0 row\(s\)/],
    ['SELECT COUNT(*) FROM n.items', rows(['3'])],
    ['SELECT id FROM n.items WHERE _deleted = true', rows(['1'])],
    ["INSERT INTO n.items (id, name) VALUES (1, 'again')", /Inserted 1 row/],
    ["DELETE FROM n.items WHERE id = '3'", /Deleted 1 row\(s\)/],
    ["DELETE FROM n.items WHERE name IN ('again', 'Alice')", /Deleted 2 row\(s\)/],
  ],
  'nobody writes to the tables of the system': [
    ["INSERT INTO system.namespaces (name) VALUES ('x')", /"status":"error"/],
    ['SELECT 1; DELETE FROM system.tables', /"status":"error"/],
  ],
  'generated values': [
    [
      'CREATE TABLE n.t (id BIGINT AUTO_INCREMENT PRIMARY KEY, u TEXT DEFAULT UUID_V7(), l TEXT DEFAULT ULID(), ' +
        'who TEXT DEFAULT CURRENT_USER(), ok BOOLEAN DEFAULT true, v INT)',
      OK,
    ],
    ['INSERT INTO n.t (v) VALUES (1), (2), (3), (4), (5)', OK],
    ['SELECT v FROM n.t ORDER BY id', rows([1], [2], [3], [4], [5])],
    ['SELECT COUNT(DISTINCT id) FROM n.t WHERE id > 0', rows(['5'])],
    [
      'SELECT DISTINCT LENGTH(u), SUBSTRING(u, 15, 1), LENGTH(l), who, ok FROM n.t',
      rows([36, '7', 26, 'root', true]),
    ],
  ],
  'columns come and go': [
    ...NAMES,
    ['ALTER TABLE n.items ADD COLUMN age INT', /altered successfully/],
    ["ALTER TABLE n.items ADD COLUMN status TEXT DEFAULT 'active'", OK],
    ["INSERT INTO n.items (id, name) VALUES (5, 'Eve')", OK],
    ['SELECT age, status FROM n.items WHERE id = 5', rows([null, 'active'])],
    ['ALTER TABLE n.items ADD COLUMN x TEXT NOT NULL', /^400 .*(NOT NULL|DEFAULT)/],
    ['ALTER TABLE n.items DROP COLUMN amount', OK],
    ['SELECT amount FROM n.items', ERROR],
    ['ALTER TABLE n.items DROP COLUMN _deleted', ERROR],
    ['ALTER TABLE n.items RENAME COLUMN name TO title', OK],
    ['SELECT title FROM n.items WHERE id = 1', rows(['Bob'])],
    ['ALTER TABLE n.items MODIFY COLUMN age BIGINT', OK],
    ['UPDATE n.items SET age = 9007199254740993 WHERE id = 1', OK],
    ['SELECT age FROM n.items WHERE id = 1', rows(['9007199254740993'])],
  ],
  'a transaction is all or nothing': [
    [ITEMS, OK],
    ['BEGIN; INSERT INTO n.items (id) VALUES (1); INSERT INTO n.items (id) VALUES (2); COMMIT', OK],
    [
      'BEGIN; INSERT INTO n.items (id) VALUES (3); INSERT INTO n.items (id) VALUES (1); COMMIT',
      /^400 .*Statement 3 f/,
    ],
    ['SELECT 1; BEGIN; SELECT 2; INSERT INTO n.items (idd) VALUES (3); COMMIT', /^400 .*Statement 4 f/],
    ['BEGIN; INSERT INTO n.items (id) VALUES (4)', ERROR],
    ['SELECT COUNT(*) FROM n.items', rows(['2'])],
  ],
  'JSON is looked into': [
    ['CREATE TABLE n.t (id INT PRIMARY KEY, doc JSON)', OK],
    ['INSERT INTO n.t VALUES (1, $1)', OK, [{ name: 'Ann', status: 'active', address: { zip: '1010' } }]],
    ['INSERT INTO n.t VALUES (2, \'{"status":"new"}\')', OK],
    [
      "SELECT doc->>'name', doc->'address'->>'zip' FROM n.t WHERE doc->>'status' = 'active'",
      rows(['Ann', '1010']),
    ],
  ],
}

describe('as KalamDB', () => {
  let fixture: FrontendFixture

  before(async () => {
    fixture = await openFixture()
  })
  after(() => fixture.close())

  async function ask(
    sql: string,
    params?: readonly unknown[],
    headers: Readonly<Record<string, string>> = {},
  ): Promise<string> {
    const response = await fetch(`http://127.0.0.1:${fixture.frontends.httpPort}/v1/api/sql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...headers },
      body: writeJson({ sql, ...(params === undefined ? {} : { params: params as Json[] }) }),
    })
    const replayed = response.headers.get('idempotency-replayed') === 'true' ? ' (replayed)' : ''
    return `${response.status} ${await response.text()}${replayed}`
  }

  for (const [title, steps] of Object.entries(cases)) {
    test(title, async () => {
      assert.match(await ask('DROP NAMESPACE IF EXISTS n CASCADE; CREATE NAMESPACE n'), OK)
      for (const [sql, expected, params] of steps) {
        const answer = await ask(sql, params)
        assert.ok(expected.test(answer), `${sql.slice(0, 200)}\n${answer.slice(0, 1000)}\nwanted ${expected}`)
      }
    })
  }

  test('a request that comes again with its Idempotency-Key changes nothing', async () => {
    await ask('DROP NAMESPACE IF EXISTS n CASCADE; CREATE NAMESPACE n')
    await ask('CREATE TABLE n.items (id BIGINT AUTO_INCREMENT PRIMARY KEY, amount INT)')
    const insert = 'INSERT INTO n.items (amount) VALUES (1); INSERT INTO n.items (amount) VALUES (2), (3)'
    const headers = { 'idempotency-key': 'k1' }
    for (let tries = 0; tries < 3; tries++) {
      const answer = await ask(insert, undefined, headers)
      assert.match(answer, /^200 .*Inserted 3 row\(s\)/)
      assert.equal(answer.endsWith(' (replayed)'), tries > 0)
    }
    assert.match(await ask('SELECT COUNT(*) FROM n.items'), rows(['3']))
    const other = await ask('INSERT INTO n.items (amount) VALUES (1)', undefined, headers)
    assert.match(other, /"IDEMPOTENCY_REUSED","message":"Statement 1 failed: this idempotency key [^:"]*"/)
  })

  test('root is as old everywhere', async () => {
    const response = await fetch(`http://127.0.0.1:${fixture.frontends.httpPort}/v1/api/auth/me`)
    const { created_at: createdAt } = (await response.json()) as { created_at: string }
    const micros = /"rows":\[\[(\d+)\]\]/.exec(await ask('SELECT created_at FROM system.users'))?.[1]
    assert.equal(Date.parse(createdAt), Math.floor(Number(micros) / 1_000))
  })

  test('of three inserts of one key at once one succeeds', async () => {
    await ask('DROP NAMESPACE IF EXISTS n CASCADE; CREATE NAMESPACE n')
    await ask(ITEMS)
    const answers = await Promise.all(
      [1, 2, 3].map((amount) => ask(`INSERT INTO n.items (id, amount) VALUES (1, ${amount})`)),
    )
    assert.equal(answers.filter((answer) => OK.test(answer)).length, 1)
    assert.match(await ask('SELECT COUNT(*) FROM n.items'), rows(['1']))
  })

  test('of ten updates of one row at once all succeed, and one value stays', async () => {
    await ask('DROP NAMESPACE IF EXISTS n CASCADE; CREATE NAMESPACE n')
    await ask(`${ITEMS}; INSERT INTO n.items (id, amount) VALUES (1, 0)`)
    const amounts = Array.from({ length: 10 }, (_, at) => at + 1)
    const answers = await Promise.all(
      amounts.map((amount) => ask(`UPDATE n.items SET amount = ${amount} WHERE id = 1`)),
    )
    for (const answer of answers) assert.match(answer, /Updated 1 row/)
    assert.match(await ask('SELECT amount FROM n.items'), /"rows":\[\[(?:[1-9]|10)\]\],/)
  })
})
