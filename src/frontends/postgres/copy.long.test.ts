/** COPY of any size, over sockets. The answers to small inputs are in exchanges.ts. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { lowerLimits, withoutLargeCommits } from '../../testing/node-sim/transactions/row-limit.ts'
import { COPY_DONE, copyData, exchange, query } from '../../testing/postgres/messages.ts'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'
import { scramLogin } from '../../testing/postgres/scram-client.ts'
import { fieldsOf, type WireClient, wireMessage } from '../../testing/postgres/wire-client.ts'

const COPY = query('COPY t FROM STDIN CSV')
/** More than one write can take, in several batches. */
const MANY = 8_000

function lines(count: number, lineOf: (n: number) => string = String): Buffer {
  return copyData(Array.from({ length: count }, (_, at) => `${lineOf(at + 1)}\n`).join(''))
}

async function withTable(t: TestContext, schema: string): Promise<WireClient> {
  const client = await (await postgresFixtureFor(t)).root()
  assert.doesNotMatch(await exchange(client, query(schema)), /E\(/)
  return client
}

/** The fields of the error that the messages lead to. */
async function errorOf(client: WireClient, ...messages: Buffer[]): Promise<Record<string, string>> {
  client.socket.write(Buffer.concat(messages))
  const answers = await client.untilReady()
  return fieldsOf(
    must(
      answers.find(({ type }) => type === 'E'),
      'error',
    ).body,
  )
}

async function rowOf(client: WireClient, text: string): Promise<string> {
  const answer = await client.query(text)
  assert.ok('rows' in answer, JSON.stringify(answer))
  return answer.rows.join(';')
}

async function until(client: WireClient, text: string, wanted: string): Promise<void> {
  while ((await rowOf(client, text)) !== wanted);
}

test('P23: a large COPY fills defaults and indexes, in any key order, and keeps the old rows', async (t) => {
  t.after(withoutLargeCommits())
  const client = await withTable(
    t,
    `CREATE TABLE t (id int PRIMARY KEY, u text UNIQUE, n serial, g int GENERATED ALWAYS AS (id % 7) STORED);
     CREATE INDEX ON t (g); INSERT INTO t VALUES (0, 'old')`,
  )
  const shuffled = lines(MANY, (n) => `${1 + ((n * 7_919) % MANY)},${n % 2 === 0 ? '' : `"é,${n}"`}`)
  const copy = query('COPY t (id, u) FROM STDIN CSV')
  assert.equal(await exchange(client, copy, shuffled, COPY_DONE), `G C(COPY ${MANY}) Z`)
  assert.equal(
    await rowOf(client, 'SELECT count(*), count(u), count(DISTINCT n), max(id) FROM t'),
    '8001,4001,8001,8000',
  )
  assert.equal(await rowOf(client, 'SELECT count(*) FROM t'), '8001')
  assert.equal(await rowOf(client, "SELECT id FROM t WHERE u = 'é,1'"), '7920')
  assert.equal(await rowOf(client, 'SELECT count(*) FROM t WHERE g = 0'), '1143')
})

test('COPY reads the names that it writes for reg types', async (t) => {
  const client = await withTable(t, 'CREATE TABLE t (r regclass, types regtype[], owner regrole)')
  const rows = lines(1_000, (n) => (n === 1 ? '1259,,' : 'public.t,"{int4,NULL}",root'))
  assert.equal(await exchange(client, COPY, rows, COPY_DONE), 'G C(COPY 1000) Z')
  assert.equal(
    await rowOf(client, 'SELECT *, count(*) FROM t GROUP BY 1, 2, 3 ORDER BY 4'),
    'pg_class,,,1;t,{integer,NULL},root,999',
  )
  const { C: code, W: where } = await errorOf(client, COPY, copyData('missing,,\n'), COPY_DONE)
  assert.deepEqual([code, where], ['42P01', 'COPY t, line 1, column r: "missing"'])
})

test('O16: a COPY of many values adds them to a table with rows in place', async (t) => {
  t.after(lowerLimits({ sqlTokens: 1_000 }))
  const client = await withTable(t, 'CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (0)')
  assert.equal(
    await exchange(client, query('COPY t FROM STDIN'), lines(MANY), COPY_DONE),
    `G C(COPY ${MANY}) Z`,
  )
})

// A key of a table to itself rules out a load. Keys are then checked at the end, as in PostgreSQL.
for (const ownKey of ['', 'REFERENCES t'])
  test(`P23: an error late in a large COPY names its line, and leaves nothing ${ownKey}`, async (t) => {
    t.after(withoutLargeCommits())
    const client = await withTable(
      t,
      `CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (1);
     CREATE TABLE t (id int PRIMARY KEY, u varchar(4) UNIQUE, p int NOT NULL REFERENCES p, up int ${ownKey})`,
    )
    const good = lines(MANY, (n) => `${n},${n},1,${MANY + 1 - n}`)
    for (const [line, code, context] of [
      ['x,a,1,', '22P02', 'COPY t, line 8001, column id: "x"'],
      ['9000,abcde,1,', '22001', 'COPY t, line 8001, column u: "abcde"'],
      ['9000,a', '22P04', 'COPY t, line 8001: "9000,a"'],
      ['7,a,1,', '23505', 'COPY t, line 8001'],
      ['9000,7,1,', '23505', 'COPY t, line 8001'],
      ['9000,a,,', '23502', 'COPY t, line 8001'],
      ['9000,a,2,', '23503', ownKey ? undefined : 'COPY t, line 8001'],
      ...(ownKey ? [['9000,a,1,9001', '23503', undefined]] : []),
    ]) {
      const { C, W } = await errorOf(client, COPY, good, copyData(`${line}\n`), COPY_DONE)
      assert.deepEqual([C, W], [code, context], line)
    }
    assert.equal(await exchange(client, COPY, good, wireMessage('f', 'no')), 'G E(57014) Z')
    assert.equal(await rowOf(client, 'SELECT count(*), count(u) FROM t'), '0,0')
    assert.equal(await exchange(client, COPY, good, COPY_DONE), `G C(COPY ${MANY}) Z`)
  })

test('P23: a COPY of few rows that runs out of locks continues without them', async (t) => {
  const columns = Array.from({ length: 20 }, (_, at) => `c${at} int UNIQUE`)
  const client = await withTable(t, `CREATE TABLE t (${columns})`)
  const data = lines(1_100, (n) => columns.map(() => n).join())
  assert.equal(await exchange(client, COPY, data, COPY_DONE), 'G C(COPY 1100) Z')
  assert.equal(await rowOf(client, 'SELECT count(c7) FROM t'), '1100')
})

test('all steps of a COPY or DO share one now()', async (t) => {
  t.after(withoutLargeCommits())
  const client = await withTable(t, 'CREATE TABLE t (id int, at timestamptz DEFAULT now())')
  const counts = 'SELECT count(*), count(DISTINCT at) FROM t'
  await exchange(client, query('COPY t (id) FROM STDIN'), lines(MANY), COPY_DONE)
  assert.equal(await rowOf(client, counts), '8000,1')
  await client.query(
    'DO $$ BEGIN INSERT INTO t VALUES (0); PERFORM pg_sleep(0.01); INSERT INTO t VALUES (0); END $$',
  )
  assert.equal(await rowOf(client, counts), '8002,2')
})

test('a small COPY names the line of an error, after a byte order mark too', async (t) => {
  const client = await withTable(t, 'CREATE TABLE t (id int PRIMARY KEY)')
  const contextOf = async (data: string) => (await errorOf(client, COPY, copyData(data), COPY_DONE)).W
  assert.equal(await contextOf('\ufeff1\r\nx\r\n'), 'COPY t, line 2, column id: "x"')
  assert.equal(await contextOf('1\n2\n1\n'), 'COPY t, line 3')
})

test('COPY refuses files and programs on the server', async (t) => {
  const client = await withTable(t, 'CREATE TABLE t (id int)')
  for (const rest of ["FROM 'file'", "TO 'file'", "FROM PROGRAM 'true'", "TO PROGRAM 'true'"]) {
    const { C, M } = await errorOf(client, query(`COPY t ${rest}`))
    assert.match(`${C} ${M}`, /^0A000 .*file or program/, rest)
  }
})

test('P23: a large COPY enforces checks, and draws only the identity values that it is not given', async (t) => {
  t.after(withoutLargeCommits())
  const client = await withTable(
    t,
    'CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY, v int CHECK (v > 0))',
  )
  const given = lines(MANY, (n) => `${-n},${n}`)
  const { C, W } = await errorOf(client, COPY, given, copyData('0,0\n'), COPY_DONE)
  assert.deepEqual([C, W], ['23514', 'COPY t, line 8001'])
  await exchange(client, COPY, given, copyData('0,\n'), COPY_DONE)
  await exchange(client, query('COPY t (v) FROM STDIN'), lines(MANY), COPY_DONE)
  assert.equal(
    await rowOf(client, 'SELECT count(*), count(*) FILTER (WHERE id = v), sum(id) FROM t'),
    '16001,8000,0',
  )
})

test('P18, P23: a COPY whose client stalls fails once it blocks other writers', async (t) => {
  t.after(withoutLargeCommits())
  const fixture = await postgresFixtureFor(t)
  const [client, other] = [await fixture.root(), await fixture.root()]
  await client.query('CREATE TABLE t (id int); SET idle_in_transaction_session_timeout = 50')
  client.socket.write(Buffer.concat([COPY, lines(1)]))
  await other.query('SELECT pg_sleep(0.1)')
  assert.equal(await exchange(client, COPY_DONE), 'G C(COPY 1) Z')
  const { C, M } = await errorOf(client, COPY, lines(MANY))
  assert.match(`${C} ${M}`, /^57014 .*no input for 50 ms/)
  await other.query('INSERT INTO t VALUES (2)')
  assert.equal(await rowOf(client, 'SELECT count(*) FROM t'), '2')
})

test('P23: a savepoint undoes a large COPY, and a key can be added to its rows', async (t) => {
  t.after(withoutLargeCommits())
  const client = await withTable(t, 'CREATE TABLE t (id int); BEGIN; INSERT INTO t VALUES (0); SAVEPOINT s')
  await exchange(client, COPY, lines(MANY), COPY_DONE)
  await exchange(client, query('ROLLBACK TO s'))
  await exchange(client, COPY, lines(MANY), COPY_DONE)
  await exchange(client, query('COMMIT'))
  assert.equal(await exchange(client, query('ALTER TABLE t ADD PRIMARY KEY (id)')), 'C(ALTER TABLE) Z')
  assert.equal(await rowOf(client, 'SELECT count(*), max(id) FROM t'), '8001,8000')
})

test('P23: other sessions see the progress of a COPY, and no rows after a cancel or disconnect', async (t) => {
  t.after(withoutLargeCommits())
  const fixture = await postgresFixtureFor(t)
  const other = await fixture.root()
  await other.query('CREATE TABLE t (id int PRIMARY KEY)')
  const progress =
    'SELECT relid::regclass::text, command, bytes_processed, tuples_processed FROM pg_stat_progress_copy'
  for (const isCanceled of [true, false]) {
    const client = await fixture.root()
    client.socket.write(Buffer.concat([COPY, lines(2 * MANY)]))
    await until(other, progress, 't,COPY FROM,84894,16000')
    assert.equal(await rowOf(other, 'SELECT count(*) FROM t'), '0')
    if (isCanceled) {
      await other.query('SELECT pg_cancel_backend(pid) FROM pg_stat_progress_copy')
      assert.equal((await errorOf(client)).C, '57014')
    } else client.close()
    await until(other, progress, '')
    await until(other, 'SELECT count(*) FROM pg_locks', '0')
    assert.equal(await rowOf(other, 'SELECT count(id) FROM t'), '0')
  }
})

test('P23: in batches, an error says how many rows were committed', async (t) => {
  t.after(withoutLargeCommits())
  const client = await withTable(t, "CREATE TABLE t (id int PRIMARY KEY); SET wide_statements = 'batches'")
  for (const last of [copyData('1\n'), copyData('x\n')]) {
    const { M = '', W } = await errorOf(client, COPY, lines(MANY), last, COPY_DONE)
    assert.match(M, /^7500 row\(s\) were inserted and committed in 3 batch/)
    assert.match(W ?? '', /^COPY t, line 8001/)
    assert.equal(await rowOf(client, 'SELECT count(*), max(id) FROM t'), '7500,7500')
    await client.query('TRUNCATE t')
  }
  await client.query('BEGIN')
  await exchange(client, COPY, lines(MANY), COPY_DONE)
  await client.query('ROLLBACK')
  assert.equal(await exchange(client, COPY, lines(MANY), COPY_DONE), `G C(COPY ${MANY}) Z`)
})

test('P23: in batches, INSERT reads one snapshot, and says how many rows were committed', async (t) => {
  const client = await withTable(t, "CREATE TABLE t (id int PRIMARY KEY); SET wide_statements = 'batches'")
  const insert = (rest: string): Buffer => query(`INSERT INTO t SELECT ${rest}`)
  const { M } = await errorOf(client, insert('n % 6500 FROM generate_series(1, 7000) n'))
  assert.match(M ?? '', /^6000 row\(s\) were inserted and committed in 6 batch.*duplicate key/)
  assert.equal(
    await exchange(client, insert('id + 5000 FROM t ON CONFLICT DO NOTHING')),
    'C(INSERT 0 5000) Z',
  )
  assert.equal(await rowOf(client, 'SELECT count(*), max(id) FROM t'), '11000,11000')
})

test('Q12: COPY reaches only the rows, tables and progress that an account may use', async (t) => {
  t.after(withoutLargeCommits())
  const fixture = await postgresFixtureFor(t)
  const root = await fixture.root()
  await fixture.sql(`CREATE USER ann WITH PASSWORD 'one'; CREATE USER bob WITH PASSWORD 'two';
    CREATE USER TABLE t (id INT PRIMARY KEY); CREATE SHARED TABLE secret (id INT PRIMARY KEY)`)
  const open = async (user: string, password: string): Promise<WireClient> => {
    const client = fixture.raw()
    await scramLogin(client, user, password, 1)
    return client
  }
  const [ann, bob] = [await open('ann', 'one'), await open('bob', 'two')]
  for (const text of ['secret FROM STDIN', 'secret TO STDOUT', '(TABLE secret) TO STDOUT'])
    assert.equal(await exchange(ann, query(`COPY ${text}`)), 'E(42501) Z')
  assert.equal(await exchange(ann, COPY, lines(MANY), COPY_DONE), 'G E(54000) Z')
  await ann.query("SET wide_statements = 'batches'")
  ann.socket.write(Buffer.concat([COPY, lines(MANY)]))
  await until(root, 'SELECT tuples_processed FROM pg_stat_progress_copy', `${MANY}`)
  assert.equal(await rowOf(bob, 'TABLE pg_stat_progress_copy'), '')
  assert.equal(await exchange(ann, COPY_DONE), `G C(COPY ${MANY}) Z`)
  assert.equal(await exchange(bob, COPY, lines(1), COPY_DONE), 'G C(COPY 1) Z')
  assert.equal(await exchange(bob, query('COPY t TO STDOUT')), 'H d(1\n) c C(COPY 1) Z')
})
