/** Tests of FILE columns below the frontends: uploads, privileges, and the lifetime of a file. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Upload } from '../api/files.ts'
import { STAGED_FILE_TTL_MS } from '../engine/files/commands.ts'
import { must } from '../lib/assert.ts'
import { limits } from '../protocol/limits.ts'
import { fileRefText } from '../sql/types/file-ref.ts'
import { LOW_ROW_LIMIT, lowerLockLimits, lowerRowLimit } from '../testing/node-sim/transactions/row-limit.ts'
import { LocalSession, RecordedOutput } from '../testing/postgres/local-session.ts'
import { FileCluster } from '../testing/queries/file-cluster.ts'

const COLUMNS = '(id INT PRIMARY KEY, a FILE, b FILE, note TEXT)'
const INSERT = 'INSERT INTO docs (id, a) VALUES (1, FILE("a"))'
/** The records of a small file with one link: a chunk, the file and the link. */
const ONE_FILE = 'cfl'
const EXTERNAL = fileRefText({
  id: '123',
  sub: 'f0001',
  name: 'x',
  size: 1,
  mime: '',
  sha256: '0'.repeat(64),
})

function fixture(
  create = `CREATE TABLE docs ${COLUMNS}`,
  dialect: FileCluster['dialect'] = 'classic',
): FileCluster {
  const cluster = new FileCluster({ names: ['n1'] })
  cluster.dialect = dialect
  cluster.rows(create)
  return cluster
}

/** An INSERT of `count` rows that each have their own file. */
function insertMany(cluster: FileCluster, count: number): void {
  for (let first = 0; first < count; first += limits.requestFiles) {
    const ids = Array.from({ length: limits.requestFiles }, (_, at) => first + at)
    const text = `INSERT INTO docs (id, a) VALUES ${ids.map((id) => `(${id}, FILE("${id}"))`)}`
    assert.equal(cluster.send(text, Object.fromEntries(ids.map((id) => [id, '']))), 'ok')
  }
}

for (const dialect of ['classic', 'postgres'] as const) {
  test(`${dialect}: INSERT, UPDATE and ON CONFLICT take files, and release those that they replace`, () => {
    const cluster = fixture(undefined, dialect)
    const contentOf = (column: string): string =>
      cluster.download('docs', cluster.ref(`SELECT ${column} FROM docs`))
    const text = `INSERT INTO docs VALUES ($1, FILE("One"), file('two'), 'FILE("no")')`
    assert.equal(cluster.send(text, { One: '1', two: '2' }, { parameters: [1] }), 'ok')
    assert.deepEqual([contentOf('a'), contentOf('b')], ['1', '2'])
    const replaced = cluster.ref('SELECT a FROM docs')
    assert.equal(cluster.send('UPDATE docs SET a = FILE("a"), b = NULL WHERE id = 1', { a: '3' }), 'ok')
    assert.deepEqual([contentOf('a'), cluster.download('docs', replaced)], ['3', 'FILE_NOT_FOUND'])
    assert.equal(cluster.send(`${INSERT} ON CONFLICT (id) DO UPDATE SET a = excluded.a`, { a: '4' }), 'ok')
    assert.equal(contentOf('a'), '4')
    assert.equal(
      cluster.send(`${INSERT} ON CONFLICT (id) DO UPDATE SET a = FILE("b")`, { a: '5', b: '6' }),
      'ok',
    )
    assert.equal(cluster.send(`${INSERT} ON CONFLICT DO NOTHING`, { a: '7' }), 'ok')
    assert.equal(cluster.send('UPDATE docs SET a = FILE("a") WHERE id = 2', { a: '8' }), 'ok')
    assert.deepEqual([cluster.recordsAfter(), contentOf('a')], [ONE_FILE, '6'])
    cluster.rows('DELETE FROM docs')
    assert.equal(cluster.recordsAfter(), '')
  })
}

test('a request that fails leaves nothing behind, without waiting for the GC', () => {
  const cluster = fixture()
  cluster.rows(
    'INSERT INTO docs (id) VALUES (1); CREATE STREAM TABLE events (id INT PRIMARY KEY, a FILE) WITH (TTL_SECONDS = 9)',
  )
  const a = { a: 'x' }
  const tooMany = Object.fromEntries(Array.from({ length: limits.requestFiles + 1 }, (_, at) => [at, 'x']))
  for (const [text, files, code] of [
    [INSERT, a, 'DUPLICATE_KEY'],
    [INSERT, {}, 'MISSING_FILE'],
    [INSERT, undefined, 'FILE_MISUSE'],
    [INSERT, { ...a, b: 'y' }, 'EXTRA_FILE'],
    [INSERT, tooMany, 'TOO_MANY_FILES'],
    [INSERT, { ['a'.repeat(limits.fileNameBytes + 1)]: 'x' }, 'FILE_MISUSE'],
    [`${INSERT}; SELECT 1`, a, 'FILE_MISUSE'],
    ['SELECT FILE("a")', a, 'FILE_MISUSE'],
    ['UPDATE docs SET note = FILE("a")', a, 'FILE_MISUSE'],
    ['INSERT INTO docs VALUES (2, NULL, NULL, FILE("a"))', a, 'FILE_MISUSE'],
    ['UPDATE docs SET a = COALESCE(a, FILE("a"))', a, 'FILE_MISUSE'],
    ['UPDATE docs SET a = FILE(1)', a, 'FILE_MISUSE'],
    ['INSERT INTO events VALUES (1, FILE("a"))', a, 'FILE_MISUSE'],
    ['INSERT INTO nowhere VALUES (1, FILE("a"))', a, 'TABLE_NOT_FOUND'],
  ] as const) {
    assert.deepEqual([cluster.send(text, files), cluster.recordsAfter(50)], [code, ''], text)
  }
})

test('a retry with an idempotency key keeps the first file and drops its own', () => {
  const cluster = fixture()
  const idempotency = { key: Buffer.from('key'), fingerprint: Buffer.alloc(16) }
  assert.equal(cluster.send(INSERT, { a: 'x' }, { idempotency }), 'ok')
  const ref = cluster.ref('SELECT a FROM docs')
  assert.equal(cluster.send(INSERT, { a: 'x' }, { idempotency }), 'ok')
  assert.deepEqual([cluster.recordsAfter(50), cluster.download('docs', ref)], [ONE_FILE, 'x'])
})

test('a statement that arrives after its upload was closed fails', () => {
  const cluster = fixture()
  const upload = cluster.stage({ a: 'x' }) as Upload
  cluster.close(upload)
  assert.equal(cluster.send(INSERT, undefined, { files: upload.files }), 'FOREIGN_FILE')
  assert.deepEqual(cluster.rows('SELECT id FROM docs'), [])
})

test('a staged file outlives its TTL and its leader while its gateway runs, and expires when that dies', () => {
  const cluster = new FileCluster()
  cluster.rows(`CREATE TABLE docs ${COLUMNS}`)
  const upload = cluster.stage({ a: 'x' }) as Upload
  cluster.nodes.leader.kill()
  cluster.nodes.startAll()
  assert.equal(cluster.recordsAfter(STAGED_FILE_TTL_MS + 3_000), 'cfq')
  assert.equal(cluster.send(INSERT, undefined, { files: upload.files }), 'ok')
  cluster.stage({ lost: 'y' })
  cluster.gateway.kill()
  cluster.gateway = must(
    cluster.nodes.machines.find((machine) => machine !== cluster.gateway),
    'survivor',
  )
  assert.equal(cluster.recordsAfter(STAGED_FILE_TTL_MS + 5_000), ONE_FILE)
})

test('cells of one table share a file, which goes with the last of them', () => {
  const cluster = fixture()
  cluster.rows('INSERT INTO docs (id) VALUES (1), (2), (3)')
  assert.equal(cluster.send('UPDATE docs SET a = FILE("a") WHERE id > 0', { a: 'x' }), 'ok')
  const ref = cluster.ref('SELECT a FROM docs')
  const reordered = JSON.stringify({ ...{ sha256: '' }, ...ref }, null, 1)
  for (const text of [
    'DELETE FROM docs WHERE id > 1',
    'UPDATE docs SET b = a WHERE id = 1',
    'UPDATE docs SET a = NULL WHERE id = 1',
    'UPDATE docs SET a = b, b = a WHERE id = 1',
    'INSERT INTO docs SELECT id + 1, a, b, note FROM docs; DELETE FROM docs WHERE id = 1',
    `UPDATE docs SET a = '${reordered}' WHERE id = 2`,
    `BEGIN; DELETE FROM docs WHERE id = 2; INSERT INTO docs (id, b) VALUES (3, '${fileRefText(ref)}'); COMMIT`,
    'BEGIN; DELETE FROM docs WHERE id = 3; ROLLBACK',
  ]) {
    cluster.rows(text)
    assert.match(cluster.recordsAfter(), /^cfl+$/, text)
    assert.equal(cluster.download('docs', ref), 'x', text)
  }
  const reader = cluster.open('docs', ref)
  cluster.rows('DELETE FROM docs')
  assert.equal(cluster.download('docs', ref), 'FILE_NOT_FOUND')
  cluster.nodes.pass(5)
  assert.equal(cluster.send(`INSERT INTO docs (id, a) VALUES (1, '${fileRefText(ref)}')`), 'FOREIGN_FILE')
  assert.deepEqual([cluster.recordsAfter(), cluster.read(reader)], ['', 'FILE_REMOVED'])
})

test('a copied or forged reference reaches no file of another table or user', () => {
  const cluster = fixture(`CREATE USER TABLE docs ${COLUMNS}; CREATE USER TABLE other ${COLUMNS};
    CREATE STREAM TABLE events ${COLUMNS} WITH (TTL_SECONDS = 9);
    CREATE USER ann PASSWORD 'x'; CREATE USER bob PASSWORD 'x'`)
  cluster.logIn('ann')
  assert.equal(cluster.send(INSERT, { a: 'secret' }), 'ok')
  const ref = cluster.ref('SELECT a FROM docs')
  const insert = (text: string): string => cluster.send(`INSERT INTO docs (id, a) VALUES (2, '${text}')`)
  assert.equal(insert(fileRefText({ ...ref, mime: 'text/html' })), 'FOREIGN_FILE')
  assert.equal(insert(fileRefText({ ...ref, id: '1'.repeat(30) })), 'FOREIGN_FILE')
  assert.equal(cluster.send('INSERT INTO other SELECT * FROM docs'), 'FOREIGN_FILE')
  assert.equal(cluster.send('INSERT INTO events SELECT * FROM docs'), 'FOREIGN_FILE')
  assert.equal(
    cluster.send(`ALTER TABLE docs ADD COLUMN c FILE DEFAULT '${fileRefText(ref)}'`),
    'FILE_MISUSE',
  )
  assert.equal(cluster.download('other', ref), 'FILE_NOT_FOUND')
  cluster.logIn('bob')
  assert.equal(insert(fileRefText(ref)), 'FOREIGN_FILE')
  assert.equal(cluster.download('docs', ref), 'FILE_NOT_FOUND')
  assert.equal(insert(EXTERNAL), 'ok')
  assert.equal(cluster.download('docs', { id: '123' }), 'FILE_NOT_FOUND')
  cluster.rows('DELETE FROM docs')
  assert.equal(cluster.recordsAfter(), ONE_FILE)
})

test('reading a file takes the privileges of reading its row, and impersonation is audited', () => {
  const cluster =
    fixture(`CREATE USER TABLE docs ${COLUMNS}; CREATE USER ann PASSWORD 'x'; CREATE USER bob PASSWORD 'x';
    CREATE USER sam PASSWORD 'x' ROLE service;
    CREATE SHARED TABLE open ${COLUMNS} WITH (ACCESS_LEVEL = 'PUBLIC'); CREATE SHARED TABLE closed ${COLUMNS}`)
  const [own, open, closed] = ['docs', 'open', 'closed'].map((table) => {
    assert.equal(cluster.send(INSERT.replace('docs', table), { a: table }), 'ok')
    return cluster.ref(`SELECT a FROM ${table}`)
  })
  cluster.logIn('sam')
  assert.equal(cluster.send(`EXECUTE AS USER 'ann' (${INSERT})`, { a: 'of ann' }), 'ok')
  cluster.logIn('ann')
  const anns = cluster.ref('SELECT a FROM docs')
  for (const [reader, table, ref, user, expected] of [
    ['ann', 'docs', anns, undefined, 'of ann'],
    ['ann', 'docs', anns, 'ann', 'of ann'],
    ['bob', 'docs', anns, 'ann', 'CANNOT_ACT_AS'],
    ['sam', 'docs', anns, undefined, 'FILE_NOT_FOUND'],
    ['sam', 'docs', anns, 'ann', 'of ann'],
    ['sam', 'docs', own, 'root', 'CANNOT_ACT_AS'],
    ['bob', 'open', open, undefined, 'open'],
    ['bob', 'open', closed, undefined, 'FILE_NOT_FOUND'],
    ['bob', 'closed', closed, undefined, 'TABLE_HIDDEN'],
    ['bob', 'nowhere', closed, undefined, 'TABLE_HIDDEN'],
    ['sam', 'closed', closed, undefined, 'closed'],
    ['sam', 'closed', closed, 'ann', 'SHARED_AS_USER'],
  ] as const) {
    cluster.logIn(reader)
    assert.equal(cluster.download(table, must(ref, 'file'), { user }), expected, `${reader} ${table} ${user}`)
  }
  cluster.logIn('')
  assert.deepEqual(
    cluster.rows(`SELECT action, target, CAST(SUM(times) AS INT) FROM system.audit_log WHERE action LIKE 'EXECUTE%'
      GROUP BY 1, 2 ORDER BY 1, 2`),
    [
      ['EXECUTE_AS_USER', 'user:ann', 2],
      ['EXECUTE_AS_USER_DENIED', 'user:ann', 1],
      ['EXECUTE_AS_USER_DENIED', 'user:root', 1],
    ],
  )
})

for (const [dialect, text] of [
  ['classic', 'ALTER TABLE docs DROP COLUMN a'],
  ['classic', 'ALTER TABLE docs MODIFY COLUMN a TEXT'],
  ['classic', 'TRUNCATE TABLE docs'],
  ['classic', 'DROP TABLE docs'],
  ['postgres', 'DROP SCHEMA public CASCADE'],
  ['postgres', 'ALTER TABLE docs ALTER COLUMN a TYPE text'],
  ['postgres', 'ALTER TABLE docs DROP COLUMN a, ADD CHECK (id > 0)'],
  ['postgres', 'BEGIN; ALTER TABLE docs DROP COLUMN a; DELETE FROM docs; COMMIT'],
  [
    'postgres',
    'BEGIN; ALTER TABLE docs ALTER a TYPE text; DELETE FROM docs; ALTER TABLE docs ALTER a TYPE file USING a::file; COMMIT',
  ],
  ['postgres', 'ALTER TABLE docs ALTER a TYPE file USING NULL'],
  ['postgres', 'BEGIN; DROP TABLE docs; CREATE TABLE docs (id INT PRIMARY KEY, a FILE); COMMIT'],
  ['classic', "SET wide_statements = 'batches'; DELETE FROM docs"],
  ['postgres', 'BEGIN; SELECT * FROM docs FOR UPDATE; TRUNCATE docs; COMMIT'],
  ['postgres', 'WITH gone AS (DELETE FROM docs RETURNING id) SELECT count(*) FROM gone'],
  ['postgres', 'DELETE FROM parents'],
] as const) {
  test(`${text} removes the file`, () => {
    const cluster = fixture(
      `CREATE TABLE parents (id INT PRIMARY KEY); INSERT INTO parents VALUES (1);
      CREATE TABLE docs (id INT PRIMARY KEY REFERENCES parents ON DELETE CASCADE, a FILE)`,
      dialect,
    )
    assert.equal(cluster.send(INSERT, { a: 'x' }), 'ok')
    const ref = cluster.ref('SELECT a FROM docs')
    cluster.rows(text)
    assert.match(cluster.download('docs', ref), /^(FILE|TABLE)_NOT_FOUND$/)
    assert.equal(cluster.recordsAfter(), '')
  })
}

test('a column that becomes FILE again before the sweep does not keep the files of its deleted rows', () => {
  const cluster = fixture(undefined, 'postgres')
  assert.equal(cluster.send(INSERT, { a: 'x' }), 'ok')
  for (const text of [
    'ALTER TABLE docs ALTER a TYPE text',
    'DELETE FROM docs',
    'ALTER TABLE docs ALTER a TYPE file USING a::file',
  ])
    cluster.rows(text)
  assert.equal(cluster.recordsAfter(), '')
})

test('a rewrite keeps the files of its table, and a copy of the table is refused', () => {
  const cluster = fixture(undefined, 'postgres')
  assert.equal(cluster.send(INSERT, { a: 'x' }), 'ok')
  const ref = cluster.ref('SELECT a FROM docs')
  cluster.rows('ALTER TABLE docs ALTER COLUMN id TYPE text; ALTER TABLE docs RENAME TO papers')
  assert.deepEqual([cluster.recordsAfter(), cluster.download('papers', ref)], [ONE_FILE, 'x'])
  assert.equal(cluster.send('CREATE TABLE copy AS SELECT * FROM papers'), 'FOREIGN_FILE')
  cluster.rows('DELETE FROM papers')
  assert.equal(cluster.recordsAfter(), '')
})

const series = (count: number): string => `generate_series(2, ${count + 1})`

test('a large transaction keeps the uploaded files of its table', (t) => {
  t.after(lowerRowLimit())
  const cluster = new FileCluster({ names: ['n1'] })
  cluster.dialect = 'postgres'
  cluster.rows(`CREATE TABLE parents (id INT PRIMARY KEY); INSERT INTO parents SELECT ${series(LOW_ROW_LIMIT + 1)};
      CREATE TABLE docs (id INT PRIMARY KEY, a FILE, parent INT REFERENCES parents ON DELETE CASCADE)`)
  assert.equal(cluster.send(INSERT, { a: 'x' }), 'ok')
  assert.equal(cluster.send(`INSERT INTO docs (id) SELECT ${series(LOW_ROW_LIMIT + 1)}`), 'ok')
  assert.equal(cluster.send('DELETE FROM parents WHERE id > 0'), 'ok')
  assert.equal(cluster.download('docs', cluster.ref('SELECT a FROM docs WHERE id = 1')), 'x')
})

test('O16: a large commit links and releases uploaded files', (t) => {
  t.after(lowerLockLimits())
  const cluster = fixture('CREATE TABLE docs (id INT PRIMARY KEY, a FILE)', 'postgres')
  assert.equal(cluster.send(INSERT, { a: 'x' }), 'ok')
  assert.equal(cluster.send(`INSERT INTO docs SELECT n, a FROM docs, ${series(2 * LOW_ROW_LIMIT)} n`), 'ok')
  assert.equal(cluster.send('DELETE FROM docs WHERE id <> 5'), 'ok')
  assert.equal(cluster.download('docs', cluster.ref('SELECT a FROM docs')), 'x')
})

test('a large transaction can write any reference but that of an uploaded file', async (t) => {
  t.after(lowerRowLimit())
  const count = LOW_ROW_LIMIT + 1
  const session = new LocalSession()
  const run = async (text: string): Promise<string | undefined> => {
    const answer = await session.query(text)
    return 'error' in answer ? answer.error.M : answer.tag
  }
  const uploaded = EXTERNAL.replace('123', '1'.repeat(30))
  await run(`CREATE TABLE parents (id INT PRIMARY KEY); INSERT INTO parents SELECT ${series(count)};
    CREATE TABLE docs (id INT PRIMARY KEY REFERENCES parents ON DELETE CASCADE, a FILE)`)
  assert.equal(
    await run(`INSERT INTO docs (id, a) SELECT ${series(count)}, '${EXTERNAL}'`),
    `INSERT 0 ${count}`,
  )
  for (const text of [
    `UPDATE docs SET a = '${uploaded}'`,
    `ALTER TABLE docs ALTER a TYPE file USING '${uploaded}'`,
  ])
    assert.match((await run(text)) ?? '', /cannot be part of a large transaction/, text)
  assert.equal(await run('DELETE FROM parents WHERE id > 0'), `DELETE ${count}`)
})

test('a change of the type of a FILE column warns that it removes files', () => {
  for (const dialect of ['classic', 'postgres'] as const) {
    const cluster = fixture(undefined, dialect)
    assert.equal(cluster.send(INSERT, { a: 'x' }), 'ok')
    const resultOf = (change: string): string =>
      JSON.stringify(cluster.answer(`ALTER TABLE docs ${change}`).results)
    assert.doesNotMatch(resultOf('ALTER COLUMN id TYPE BIGINT'), /warning/i)
    assert.match(resultOf('ALTER COLUMN a TYPE TEXT'), /warning: .* column 'a' are removed.*"WARNING"/)
  }
})

test('COPY TO warns that it leaves the files out', async () => {
  const connection = await new LocalSession().connection()
  const warningsOf = async (text: string): Promise<number> => {
    const output = new RecordedOutput(connection)
    connection.query(text, output)
    assert.equal(await output.ended, null)
    return output.notices.length
  }
  assert.equal(await warningsOf(`CREATE TABLE docs ${COLUMNS}; COPY docs (id, note) TO STDOUT`), 0)
  assert.equal(await warningsOf('COPY docs (id, a) TO STDOUT'), 1)
})

test('a dropped column and a purged user lose their files in several batches, and others keep theirs', () => {
  const cluster = fixture(`CREATE USER TABLE docs ${COLUMNS}; CREATE USER ann PASSWORD 'x'`)
  insertMany(cluster, 260)
  cluster.rows('UPDATE docs SET b = a WHERE id = 7; ALTER TABLE docs DROP COLUMN a')
  assert.equal(cluster.recordsAfter(), ONE_FILE)
  cluster.rows('ALTER TABLE docs ADD COLUMN a FILE')
  cluster.logIn('ann')
  insertMany(cluster, 260)
  cluster.logIn('')
  cluster.rows('DROP USER ann')
  assert.equal(cluster.recordsAfter().length, 261 * ONE_FILE.length)
  cluster.rows('DROP USER ann PURGE')
  assert.equal(cluster.recordsAfter(4_000), ONE_FILE)
})

test('references without contents, as early releases stored them, can be read, copied, rewritten and replaced', () => {
  const cluster = new FileCluster({ names: ['n1'] })
  cluster.dialect = 'postgres'
  cluster.rows(`CREATE TABLE docs ${COLUMNS}; INSERT INTO docs (id, a) VALUES (1, '${EXTERNAL}')`)
  cluster.rows('UPDATE docs SET b = a; ALTER TABLE docs ALTER id TYPE text')
  assert.equal(cluster.download('docs', cluster.ref('SELECT a FROM docs')), 'FILE_NOT_FOUND')
  assert.equal(cluster.send('UPDATE docs SET a = FILE("a")', { a: 'x' }), 'ok')
  assert.deepEqual([cluster.rows('SELECT b FROM docs'), cluster.recordsAfter()], [[[EXTERNAL]], ONE_FILE])
})
