/** KalamDB's cases for names, tables, reads, writes and ALTER TABLE. */
import assert from 'node:assert/strict'
import { until } from '../processes/wait.ts'
import { type CaseStep, casesOn, DENIED, ERROR, OK, range } from './case-runner.ts'

const kalamCase = casesOn({ size: 1 })

const ITEMS: CaseStep = ['CREATE TABLE n.t (id BIGINT PRIMARY KEY, name TEXT, amount INT)']
const NAMES: readonly CaseStep[] = [
  ITEMS,
  [
    "INSERT INTO n.t (id, name) VALUES (1, 'Bob'), (2, 'Alice'), (3, 'Diana'), (4, 'Charlie')",
    /Inserted 4 row\(s\)/,
  ],
]
const ALICE = { as: 'alice' }
const count = (rows: number): CaseStep => ['SELECT COUNT(*) FROM n.t', [[String(rows)]]]
const refused = (statements: readonly string[]): CaseStep[] => statements.map((sql) => [sql, ERROR])
const typeOf = (table: string, type: string): CaseStep => [
  `SELECT table_type FROM system.tables WHERE namespace_id = 'n' AND table_name = '${table}'`,
  [[type]],
]

kalamCase(1, 'a namespace is created once', [
  ["CREATE NAMESPACE n2 WITH (compatability = 'postgresql')", /^400 .*did you mean compatibility/],
  ['CREATE NAMESPACE n2', /Namespace 'n2' created successfully/],
  ['CREATE NAMESPACE n2', /^400 .*already exists/],
  ['CREATE NAMESPACE IF NOT EXISTS n2'],
])
kalamCase(2, 'DROP NAMESPACE CASCADE drops its tables', [
  ITEMS,
  ['DROP NAMESPACE n', ERROR],
  ['DROP NAMESPACE n CASCADE', /Namespace 'n' dropped successfully/],
  ["SELECT namespace_id FROM system.namespaces WHERE namespace_id = 'n'", []],
  ['SELECT * FROM n.t', /^400 .*not found/],
])
kalamCase(3, 'dropping a missing namespace', [
  ['DROP NAMESPACE IF EXISTS never_there'],
  ['DROP NAMESPACE never_there', /^400 .*not found/],
])
kalamCase(
  4,
  'reserved namespaces',
  refused(
    ['system', 'SYS', 'root', 'KalamDB', 'information_schema', 'pg_catalog'].map(
      (name) => `CREATE NAMESPACE ${name}`,
    ),
  ),
)
kalamCase(5, 'table names', [
  ...refused(
    ['select', '"select"', 'table', '"table"', '1abc', '_x', '"a b"', 'x'.repeat(65)].map(
      (name) => `CREATE TABLE n.${name} (id INT PRIMARY KEY)`,
    ),
  ),
  [`CREATE TABLE n.${'x'.repeat(64)} (id INT PRIMARY KEY)`],
])
kalamCase(6, 'column names', [
  ...refused(['_seq', '_deleted', '_id'].map((name) => `CREATE TABLE n.t (id INT PRIMARY KEY, ${name} INT)`)),
  ['CREATE TABLE n.t (key INT PRIMARY KEY, message TEXT, name TEXT, value TEXT, timestamp TIMESTAMP)'],
])
kalamCase(7, 'a table in a missing namespace', [
  ['CREATE TABLE n4.t (id INT PRIMARY KEY)', /^400 .*CREATE NAMESPACE n4/],
  ['CREATE NAMESPACE n4'],
  ['CREATE TABLE n4.t (id INT PRIMARY KEY)'],
])
kalamCase(8, 'regular users cannot create or drop namespaces', [
  ['CREATE NAMESPACE mine', DENIED, ALICE],
  ['DROP NAMESPACE n', DENIED, ALICE],
  ["SELECT namespace_id FROM system.namespaces WHERE namespace_id IN ('n', 'mine')", [['n']]],
])

kalamCase(9, 'a primary key is required', [
  ['CREATE SHARED TABLE n.t (id TEXT, name TEXT)', /^400 .*PRIMARY KEY/],
  ['CREATE USER TABLE n.t (id TEXT, name TEXT)', /^400 .*PRIMARY KEY/],
])
kalamCase(10, 'the TYPE option', [
  ["CREATE TABLE n.t (id BIGINT PRIMARY KEY, name TEXT) WITH (TYPE = 'SHARED')"],
  typeOf('t', 'shared'),
  ['CREATE TABLE n.u (id INT PRIMARY KEY) WITH (NONSENSE = 1)', /^400 .*Unknown table option/],
])
kalamCase(11, 'the three types of table', [
  ['CREATE USER TABLE n.u (id INT PRIMARY KEY)', /User table n\.u created successfully/],
  ['CREATE SHARED TABLE n.s (id INT PRIMARY KEY)', /Shared table n\.s created successfully/],
  ['CREATE STREAM TABLE n.e (id INT) WITH (TTL_SECONDS=60)', /Stream table n\.e created successfully/],
  typeOf('u', 'user'),
  typeOf('s', 'shared'),
  typeOf('e', 'stream'),
  ['ALTER TABLE n.e SET TBLPROPERTIES (TTL_SECONDS = 90)', /altered successfully/],
  ['DROP STREAM TABLE n.e', /dropped successfully/],
])
kalamCase(12, 'options that do not fit the type', [
  ['CREATE STREAM TABLE n.t (id INT)', /^400 .*TTL_SECONDS/],
  ['CREATE USER TABLE n.t (id INT PRIMARY KEY) WITH (TTL_SECONDS = 60)', /^400 .*TTL_SECONDS/],
  ['CREATE SHARED TABLE n.t (id INT PRIMARY KEY) WITH (TTL_SECONDS = 60)', /^400 .*TTL_SECONDS/],
  ["CREATE USER TABLE n.t (id INT PRIMARY KEY) WITH (ACCESS_LEVEL = 'PUBLIC')", /^400 .*ACCESS_LEVEL/],
  [
    "CREATE STREAM TABLE n.t (id INT) WITH (TTL_SECONDS = 60, ACCESS_LEVEL = 'PUBLIC')",
    /^400 .*ACCESS_LEVEL/,
  ],
])
kalamCase(13, 'column names ignore case', [
  ['CREATE TABLE n.t (id INT PRIMARY KEY, Name TEXT, name TEXT)', /^400 .*Duplicate column name/],
])
kalamCase(14, 'a composite primary key, which KalamDB refuses, works', [
  ['CREATE TABLE n.t (a INT, b INT, PRIMARY KEY (a, b))'],
  ['INSERT INTO n.t VALUES (1, 1), (1, 2)'],
  ['INSERT INTO n.t VALUES (1, 2)', /^400 .*Primary key violation/],
])
kalamCase(16, 'every type is reported as it was declared', async (client) => {
  const simple =
    'Boolean Int BigInt Double Float Text Timestamp Date DateTime Time Json Bytes Uuid SmallInt File'
  const declared = [...simple.toUpperCase().split(' '), 'EMBEDDING(384)', 'DECIMAL(10,2)']
  const columns = declared.map((type, at) => `c${at} ${type}`)
  await client.run([`CREATE TABLE n.t (${columns}, PRIMARY KEY (c1))`])
  const { results } = (await client.send('SELECT * FROM n.t')).json<{
    results: { schema: { data_type: unknown }[] }[]
  }>()
  assert.deepEqual(
    results[0]?.schema.slice(0, -2).map((column) => column.data_type),
    [...simple.split(' '), { Embedding: 384 }, { Decimal: { precision: 10, scale: 2 } }],
  )
})

function generatesIncreasingIds(definition: string): CaseStep[] {
  return [
    [`CREATE TABLE n.t (id BIGINT ${definition} PRIMARY KEY, v INT)`],
    ['INSERT INTO n.t (v) VALUES (1), (2), (3)'],
    ['INSERT INTO n.t (v) VALUES (4)'],
    ['INSERT INTO n.t (v) VALUES (5)'],
    ['SELECT v FROM n.t WHERE id > 0 ORDER BY id', [[1], [2], [3], [4], [5]]],
  ]
}

kalamCase(17, 'AUTO_INCREMENT', generatesIncreasingIds('AUTO_INCREMENT'))
kalamCase(
  18,
  'limits of types',
  refused([
    'CREATE TABLE n.t (id INT PRIMARY KEY, v EMBEDDING(10000))',
    'CREATE TABLE n.t (id INT PRIMARY KEY, v DECIMAL(39, 2))',
  ]),
)

kalamCase(19, 'rows are counted and sorted', [
  ...NAMES,
  count(4),
  ['SELECT name FROM n.t ORDER BY name', [['Alice'], ['Bob'], ['Charlie'], ['Diana']]],
])
kalamCase(20, 'a duplicate key', [
  ...NAMES,
  ["INSERT INTO n.t (id, name) VALUES (1, 'Eve')", /^400 .*Primary key violation/],
  ['SELECT name FROM n.t WHERE id = 1', [['Bob']]],
])
kalamCase(21, 'one of three concurrent inserts of a key succeeds', async (client) => {
  await client.run(ITEMS)
  const responses = await Promise.all(
    range(1, 3).map((v) => client.send(`INSERT INTO n.t VALUES (1, 'a', ${v})`)),
  )
  assert.deepEqual(responses.map(({ status }) => status).sort(), [200, 400, 400])
  await client.run(count(1))
})
kalamCase(22, 'NOT NULL', [
  ['CREATE TABLE n.t (id INT PRIMARY KEY, name TEXT NOT NULL)'],
  ['INSERT INTO n.t (id) VALUES (1)', /^400 .*NOT NULL/],
  ['INSERT INTO n.t (id, name) VALUES (1, NULL)', /^400 .*NOT NULL/],
  count(0),
])
kalamCase(23, 'a value of the wrong type', [
  ITEMS,
  ["INSERT INTO n.t (id, amount) VALUES (1, 'not_a_number')", ERROR],
  count(0),
])
kalamCase(24, 'BIGINT is a string in JSON, and INT a number', [
  ITEMS,
  ['INSERT INTO n.t (id, amount) VALUES (9007199254740993, 42), (42, 1), (-9007199254740993, 0)'],
  [
    'SELECT id, amount FROM n.t ORDER BY id DESC',
    [
      ['9007199254740993', 42],
      ['42', 1],
      ['-9007199254740993', 0],
    ],
  ],
])
kalamCase(25, '* ends with _seq and _deleted', [
  ...NAMES,
  ['SELECT * FROM n.t WHERE id = 1', /"_seq".*"_deleted".*"rows":\[\["1","Bob",null,"\d+",false\]\]/],
])
kalamCase(26, 'SELECT without FROM', [["SELECT 1 AS n, 'hello' AS s", [[1, 'hello']]]])
kalamCase(27, 'parameters are converted to the type of their column', [
  ['CREATE TABLE n.t (id BIGINT PRIMARY KEY, name TEXT, done BOOLEAN, at TIMESTAMP)'],
  ['INSERT INTO n.t (id, name, done) VALUES ($1, $2, $3)', OK, { params: [2, 'parameterised', false] }],
  ['INSERT INTO n.t (id, at) VALUES ($1, $2)', OK, { params: ['42', '2026-03-08T11:15:00Z'] }],
  ['SELECT name, done FROM n.t WHERE id = $1', [['parameterised', false]], { params: [2] }],
  ['SELECT at FROM n.t WHERE id = $1', [[1772968500000000]], { params: [42] }],
])
kalamCase(28, 'a batch takes no parameters', [
  ITEMS,
  ["INSERT INTO n.t VALUES ($1, 'x', 0); SELECT 1", /^400 .*"PARAMS_WITH_BATCH"/, { params: [7] }],
  count(0),
])
kalamCase(29, 'aggregates', [
  ITEMS,
  ["INSERT INTO n.t VALUES (1, 'A', 10), (2, 'A', 20), (3, 'B', 30), (4, 'B', 40), (5, 'C', 50)"],
  [
    'SELECT COUNT(*), SUM(amount), AVG(amount), MIN(amount), MAX(amount) FROM n.t',
    [['5', '150', 30, 10, 50]],
  ],
  [
    'SELECT name, COUNT(*), SUM(amount) FROM n.t GROUP BY name ORDER BY name',
    [
      ['A', '2', '30'],
      ['B', '2', '70'],
      ['C', '1', '50'],
    ],
  ],
])
kalamCase(30, 'the default order is that of the primary key', [
  ITEMS,
  ['INSERT INTO n.t (id) VALUES (3), (1), (2)'],
  ['SELECT id FROM n.t', [['1'], ['2'], ['3']]],
])
kalamCase(31, 'a missing table', [
  ['SELECT * FROM n.missing', /^400 .*not found/],
  ['SELECT * FROM secret.missing', /^403 (?!.*"message":"[^"]*(secret|missing))/, ALICE],
])
kalamCase(32, 'an unknown column', [ITEMS, ['SELECT nonsense FROM n.t', /^400 .*column.*nonsense/]])
kalamCase(33, 'the length of a statement', [
  [`SELECT '${'x'.repeat(16 * 1024 * 1024)}'`, /^400 .*SQL query too long/],
])
kalamCase(34, 'an empty statement, and a body that is not JSON', async (client) => {
  await client.run(['', /^400 .*"EMPTY_SQL"/])
  const headers = {
    authorization: `Bearer ${await client.token('root')}`,
    'content-type': 'application/json',
  }
  assert.equal((await client.post('/v1/api/sql', { headers, body: '{"sql": ' })).status, 400)
})
kalamCase(35, 'a join with GROUP BY', [
  ...NAMES,
  ['CREATE TABLE n.orders (id INT PRIMARY KEY, item BIGINT, amount INT)'],
  ['INSERT INTO n.orders VALUES (7, 1, 10), (8, 1, 20), (9, 2, 5)'],
  [
    'SELECT i.name, SUM(o.amount) FROM n.t i JOIN n.orders o ON o.item = i.id GROUP BY i.name ORDER BY 1',
    [
      ['Alice', '5'],
      ['Bob', '30'],
    ],
  ],
  // Clients turn rows into objects, so the columns of a join get unique names.
  [
    'SELECT i.id, o.id, o.amount AS id_2 FROM n.t i JOIN n.orders o ON o.item = i.id WHERE o.id = 9',
    /"name":"id",.*"name":"id_3",.*"name":"id_2",.*"rows":\[\["2",9,5\]\]/,
  ],
  ['SELECT * FROM n.t, n.orders', /"name":"_seq",.*"name":"id_2",.*"name":"_seq_2",/],
  ['SELECT id, id FROM n.t', /"name":"id",.*"name":"id",/],
])
kalamCase(36, 'quoted names', [...NAMES, ['INSERT INTO "n"."t" ("id") VALUES (5)'], count(5)])

kalamCase(37, 'UPDATE counts the rows that change', [
  ...NAMES,
  ["UPDATE n.t SET name = 'x' WHERE id = 1", /Updated 1 row\(s\)/],
  ["UPDATE n.t SET name = 'x' WHERE id = 99", /Updated 0 row\(s\)/],
  ["UPDATE n.t SET name = 'x' WHERE id = 1", /Updated 0 row\(s\)/],
])
kalamCase(38, 'UPDATE by another column', [
  ...NAMES,
  ["UPDATE n.t SET name = 'Bobby' WHERE name = 'Bob'", /Updated 1 row\(s\)/],
  ['SELECT name FROM n.t ORDER BY name', [['Alice'], ['Bobby'], ['Charlie'], ['Diana']]],
])

const updates = (last: number): CaseStep[] =>
  range(1, last).map((v) => [`UPDATE n.t SET amount = ${v} WHERE id = 1`, /Updated 1 row/])

kalamCase(39, 'updates leave one version with a higher _seq', async (client) => {
  await client.run(...NAMES)
  const [seq] = (await client.rows('SELECT _seq FROM n.t WHERE id = 1')).flat()
  await client.run(...updates(5), [`SELECT amount, _seq > ${seq} FROM n.t WHERE id = 1`, [[5, true]]])
})
kalamCase(40, 'ten concurrent updates of one row all succeed', async (client) => {
  await client.run(...NAMES)
  await Promise.all(updates(10).map((step) => client.run(step)))
  await client.run(['SELECT amount BETWEEN 1 AND 10 FROM n.t WHERE id = 1', [[true]]])
})
kalamCase(41, 'the last of twenty updates stays', [
  ...NAMES,
  ...updates(20),
  ['SELECT amount FROM n.t WHERE id = 1', [[20]]],
])
kalamCase(42, 'a deleted row is visible only on request', [
  ...NAMES,
  ['DELETE FROM n.t WHERE id = 1', /Deleted 1 row\(s\)/],
  ['DELETE FROM n.t WHERE id = 1', /Deleted 0 row\(s\)/],
  count(3),
  ['SELECT id FROM n.t WHERE _deleted = true', [['1']]],
])
kalamCase(43, 'DELETE by another column', [
  ...NAMES,
  ["DELETE FROM n.t WHERE name IN ('Bob', 'Alice')", /Deleted 2 row\(s\)/],
  ['SELECT id FROM n.t', [['3'], ['4']]],
])
kalamCase(44, 'a deleted key can be inserted again', [
  ...NAMES,
  ['DELETE FROM n.t WHERE id = 1'],
  ["INSERT INTO n.t (id, name) VALUES (1, 'again')"],
  ['SELECT name FROM n.t WHERE id = 1', [['again']]],
])
kalamCase(45, 'a string matches a BIGINT key', [
  ...NAMES,
  ["DELETE FROM n.t WHERE id = '3'", /Deleted 1 row\(s\)/],
  ['SELECT id FROM n.t', [['1'], ['2'], ['4']]],
])
kalamCase(46, 'nobody writes to system tables', [
  ...['root', 'alice'].flatMap((as) =>
    [
      "INSERT INTO system.users (user_id) VALUES ('x')",
      "UPDATE system.users SET role = 'dba' WHERE user_id = 'alice'",
      'SELECT 1; DELETE FROM system.users',
    ].map((sql): CaseStep => [sql, /^40[03] .*"status":"error"/, { as }]),
  ),
  ["SELECT role FROM system.users WHERE user_id IN ('alice', 'x')", [['user']]],
])

kalamCase(47, 'SNOWFLAKE_ID()', generatesIncreasingIds('DEFAULT SNOWFLAKE_ID()'))
kalamCase(48, 'functions as defaults', async (client) => {
  await client.run([
    'CREATE USER TABLE n.t (id INT PRIMARY KEY, u TEXT DEFAULT UUID_V7(), l TEXT DEFAULT ULID(), ' +
      'who TEXT DEFAULT CURRENT_USER(), at TIMESTAMP DEFAULT NOW())',
  ])
  const startMs = Date.now()
  await client.run(
    ['INSERT INTO n.t (id) VALUES (1)', OK, ALICE],
    ['SELECT LENGTH(u), SUBSTRING(u, 15, 1), LENGTH(l), who FROM n.t', [[36, '7', 26, 'alice']], ALICE],
  )
  const atMs = Number((await client.rows('SELECT at FROM n.t', ALICE))[0]?.[0]) / 1000
  assert.ok(atMs > startMs - 5000 && atMs < Date.now() + 5000, `${atMs} is not near ${startMs}`)
})
kalamCase(49, 'a literal as default', [
  ['CREATE TABLE n.t (id INT PRIMARY KEY, ok BOOLEAN DEFAULT true)'],
  ['INSERT INTO n.t (id) VALUES (1)'],
  ['SELECT ok FROM n.t', [[true]]],
])

const events = (ttl: number): CaseStep[] => [
  [`CREATE STREAM TABLE n.t (id TEXT, type TEXT) WITH (TTL_SECONDS = ${ttl})`],
  [
    "INSERT INTO n.t VALUES ('1', 'click'), ('2', 'move'), ('3', 'click'); SELECT COUNT(*) FROM n.t",
    /\[\["3"\]\]/,
  ],
]

kalamCase(72, 'rows of a STREAM table expire', async (client) => {
  await client.run(...events(2))
  await until('the rows to expire', async () => (await client.rows('SELECT id FROM n.t')).length === 0)
})
kalamCase(73, 'DELETE in a STREAM table leaves nothing', [
  ...events(600),
  ["DELETE FROM n.t WHERE type = 'click'", /Deleted 2 row\(s\)/],
  ['SELECT id FROM n.t', [['2']]],
  ['SELECT id FROM n.t WHERE _deleted = true', []],
])
kalamCase(74, 'a STREAM table refuses UPDATE and FLUSH', [
  ...events(600),
  ["UPDATE n.t SET type = 'x' WHERE id = '2'", /^400 .*UPDATE not supported for STREAM tables/],
  ['FLUSH TABLE n.t', /^400 .*STREAM/],
])

kalamCase(75, 'ADD COLUMN', [
  ...NAMES,
  ['ALTER TABLE n.t ADD COLUMN age INT', /altered successfully/],
  ['SELECT age FROM n.t WHERE id = 1', [[null]]],
  ["ALTER TABLE n.t ADD COLUMN status TEXT DEFAULT 'active'"],
  ['INSERT INTO n.t (id) VALUES (5)'],
  ['SELECT status FROM n.t WHERE id = 5', [['active']]],
])
kalamCase(76, 'a new NOT NULL column needs a default', [
  ...NAMES,
  ['ALTER TABLE n.t ADD COLUMN x TEXT NOT NULL', /^400 .*(NOT NULL|DEFAULT)/],
])
kalamCase(77, 'DROP COLUMN', [
  ...NAMES,
  ['ALTER TABLE n.t DROP COLUMN amount'],
  ['SELECT * FROM n.t', /^200 (?!.*amount)/],
  ...refused(['SELECT amount FROM n.t', 'ALTER TABLE n.t DROP COLUMN _deleted']),
])
kalamCase(78, 'RENAME COLUMN keeps flushed values', async (client) => {
  await client.run(...NAMES)
  await client.job('FLUSH TABLE n.t')
  await client.run(
    ['ALTER TABLE n.t RENAME COLUMN name TO title'],
    ['SELECT title FROM n.t WHERE id = 1', [['Bob']]],
  )
})
kalamCase(79, 'MODIFY COLUMN', [
  ...NAMES,
  ['ALTER TABLE n.t MODIFY COLUMN amount BIGINT'],
  ['UPDATE n.t SET amount = 9007199254740993 WHERE id = 1'],
  ['SELECT amount FROM n.t WHERE id = 1', [['9007199254740993']]],
  ['ALTER TABLE n.t MODIFY name TEXT NOT NULL'],
  ['INSERT INTO n.t (id, name) VALUES (5, NULL)', /^400 .*NOT NULL/],
])
kalamCase(80, 'columns are added between flushes', async (client) => {
  await client.run(['CREATE TABLE n.t (id INT PRIMARY KEY); INSERT INTO n.t VALUES (1)'])
  await client.job('FLUSH TABLE n.t')
  await client.run(['ALTER TABLE n.t ADD COLUMN a INT; INSERT INTO n.t VALUES (2, 2)'])
  await client.job('FLUSH TABLE n.t')
  await client.run(
    ['ALTER TABLE n.t ADD COLUMN b INT; INSERT INTO n.t VALUES (3, 3, 3)'],
    [
      'SELECT id, a, b FROM n.t',
      [
        [1, null, null],
        [2, 2, null],
        [3, 3, 3],
      ],
    ],
  )
})
kalamCase(81, 'the history of a definition', [
  [
    'CREATE TABLE n.t (id INT PRIMARY KEY); ALTER TABLE n.t ADD COLUMN a INT; ALTER TABLE n.t ADD COLUMN b INT',
  ],
  ["SELECT schema_version FROM system.schemas WHERE table_id = 'n:t' ORDER BY 1", [[1], [2], [3]]],
  ['DESCRIBE TABLE n.t HISTORY', /\["id",[^\]]*,1\].*\["a",[^\]]*,2\].*\["b",[^\]]*,3\]/],
  ['DROP TABLE n.t'],
  ["SELECT schema_version FROM system.schemas WHERE table_id = 'n:t'", []],
])

kalamCase(128, 'a transaction is all or nothing', [
  ITEMS,
  ['BEGIN; INSERT INTO n.t (id) VALUES (1); INSERT INTO n.t (id) VALUES (2); COMMIT'],
  ['BEGIN; INSERT INTO n.t (id) VALUES (3); INSERT INTO n.t (id) VALUES (1); COMMIT', /^400 .*Statement 3 f/],
  ['SELECT 1; BEGIN; SELECT 2; INSERT INTO n.t (idd) VALUES (3); COMMIT', /^400 .*Statement 4 f/],
  ['BEGIN; INSERT INTO n.t (id) VALUES (4)', ERROR],
  count(2),
])
kalamCase(129, 'JSON operators', [
  ['CREATE TABLE n.t (id INT PRIMARY KEY, doc JSON)'],
  [
    'INSERT INTO n.t VALUES (1, $1)',
    OK,
    { params: [{ name: 'Ann', status: 'active', address: { zip: '1010' } }] },
  ],
  ['INSERT INTO n.t VALUES (2, \'{"status":"new"}\')'],
  ["SELECT doc->>'name', doc->'address'->>'zip' FROM n.t WHERE doc->>'status' = 'active'", [['Ann', '1010']]],
])
