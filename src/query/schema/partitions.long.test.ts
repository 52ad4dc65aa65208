/** Partitions (F23) on the routes and at the limits that PostgreSQL lacks. partitions.sql has the other cases. */

import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { SeededRandom } from '../../lib/random.ts'
import { limits } from '../../protocol/limits.ts'
import { Schema } from '../../sql/schema/schema.ts'
import { lowerRowLimit } from '../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { COPY_DONE, copyData, exchange, query } from '../../testing/postgres/messages.ts'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'
import { fieldsOf } from '../../testing/postgres/wire-client.ts'
import { setTableVersions } from '../../testing/queries/table-versions.ts'

after(lowerRowLimit())

const MANY = 4 * limits.sqlChangedRows
/** `high` has its columns in another order. */
const TABLES = `CREATE TABLE t (id int PRIMARY KEY, n int DEFAULT 0) PARTITION BY RANGE (id);
  CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (20);
  CREATE TABLE high (n int, id int NOT NULL);
  ALTER TABLE t ATTACH PARTITION high FOR VALUES FROM (20) TO (1000)`
const COUNTS = 'SELECT (SELECT count(*) FROM low), (SELECT count(*) FROM high), sum(n) FROM t'

/** The rows of the last result, or the SQLSTATE of the first error. */
async function run(
  session: Pick<LocalSession, 'query'>,
  ...statements: string[]
): Promise<string | undefined> {
  let rows = ''
  for (const text of statements) {
    const answer = await session.query(text)
    if ('error' in answer) return answer.error.C
    rows = answer.rows.join(';')
  }
  return rows
}

async function sessionWith(...setup: string[]): Promise<LocalSession> {
  const session = new LocalSession()
  assert.equal(await run(session, TABLES, ...setup), '')
  return session
}

test('F23: the classic dialect reads and writes through the parent', async () => {
  const session = await sessionWith('CREATE TABLE plain (id int PRIMARY KEY)')
  const { node } = session
  await node.message('INSERT INTO t (id) VALUES (1), (21), (22)')
  await node.message('UPDATE t SET n = 5 WHERE id = 21')
  await node.message('DELETE FROM t WHERE id = 22')
  await node.message('INSERT INTO plain SELECT id FROM t')
  assert.deepEqual(await node.rows('SELECT n FROM t WHERE id = 21'), [[5]])
  assert.deepEqual(await node.rows('SELECT COUNT(*) FROM t'), [[2]])
  await node.answer('BEGIN; INSERT INTO t (id) VALUES (2); UPDATE t SET n = n + 1; COMMIT')
  assert.equal(await run(session, COUNTS), '2,1,8')
  assert.equal(await run(session, 'SELECT count(*) FROM plain'), '2')
  assert.match(await node.message('INSERT INTO low (id) VALUES (30)'), /violates partition constraint/)
  assert.match(await node.message('ALTER TABLE t ADD COLUMN x INT'), /not supported/)
})

test('P23: a large statement writes each row of each partition once, or none', async () => {
  const session = await sessionWith()
  assert.equal(await run(session, `INSERT INTO t SELECT generate_series(${MANY}, -1, -1)`), '23514')
  assert.equal(
    await run(session, `INSERT INTO t SELECT generate_series(1, ${MANY})`, COUNTS),
    `19,${MANY - 19},0`,
  )
  const upsert = `INSERT INTO t SELECT generate_series(0, ${MANY}) ON CONFLICT (id) DO UPDATE SET n = t.n + 1`
  assert.equal(await run(session, 'UPDATE t SET n = n + 1', upsert, COUNTS), `20,${MANY - 19},${2 * MANY}`)
  assert.equal(await run(session, 'DELETE FROM t WHERE id > 1', COUNTS), '2,0,2')
  assert.equal(await run(session, 'INSERT INTO low VALUES (20)'), '23514')
  const inBatches = ["SET wide_statements = 'batches'", `INSERT INTO t SELECT generate_series(2, ${MANY})`]
  assert.equal(await run(session, ...inBatches, COUNTS), `20,${MANY - 19},2`)
})

test('F23: a COPY of any size is routed, and an error names its line', async (t) => {
  const client = await (await postgresFixtureFor(t)).root()
  const copy = (ids: readonly number[]): Buffer[] => [
    query('COPY t (id) FROM STDIN'),
    copyData(ids.map((id) => `${id}\n`).join('')),
    COPY_DONE,
  ]
  await run(client, TABLES)
  for (const rows of [4, MANY]) {
    const ids = Array.from({ length: rows }, (_none, at) => (at % 4 === 0 ? at / 4 : 20 + at))
    for (const [last, state] of [
      [-1, '23514'],
      [21, '23505'],
    ] as const) {
      client.socket.write(Buffer.concat(copy([...ids, last])))
      const errors = (await client.untilReady())
        .filter(({ type }) => type === 'E')
        .map(({ body }) => fieldsOf(body))
      assert.deepEqual(
        errors.map(({ C, W }) => [C, W]),
        [[state, `COPY t, line ${rows + 1}`]],
      )
    }
    assert.equal(await exchange(client, ...copy(ids)), `G C(COPY ${rows}) Z`)
    assert.equal(await run(client, COUNTS), `${rows / 4},${rows - rows / 4},0`)
    await run(client, 'TRUNCATE t')
  }
})

test('F23: a query reads only the partitions that its values allow, through their indexes', async () => {
  const session = await sessionWith(
    'INSERT INTO t SELECT g, g FROM generate_series(0, 999) g',
    'CREATE INDEX ON t (n)',
  )
  const plan = async (text: string): Promise<string> => `${await run(session, `EXPLAIN ANALYZE ${text}`)}`
  const next = await plan('SELECT id FROM t WHERE id >= 20 ORDER BY n LIMIT 1 FOR UPDATE SKIP LOCKED')
  assert.match(next, /high_n_idx/)
  assert.doesNotMatch(next, /\blow\b|Sort/)
  assert.doesNotMatch(await plan('SELECT id FROM t ORDER BY id DESC LIMIT 1'), /Sort|Merge/)
  assert.match(await plan('SELECT id FROM t ORDER BY n LIMIT 1'), /Merge partitions/)
  assert.match(await plan('SELECT id FROM t WHERE id < extract(month FROM now())::int'), /\bhigh\b[^;]*never/)
})

test('F23: IN with a short subquery looks up its rows in the partitions', async () => {
  const session = await sessionWith('INSERT INTO t SELECT g, g FROM generate_series(0, 999) g')
  const next = 'SELECT id FROM t WHERE id >= 19 ORDER BY id LIMIT 2 FOR UPDATE SKIP LOCKED'
  const repeated = 'SELECT x FROM (VALUES (5), (5), (NULL), (30), (2000)) v (x)'
  for (const [text, rows] of [
    [`UPDATE t SET n = 0 WHERE id IN (${next}) RETURNING id`, '19;20'],
    [`SELECT n FROM t WHERE id IN (${repeated}) ORDER BY n`, '5;30'],
  ] as const) {
    assert.doesNotMatch(`${await run(session, `EXPLAIN ${text}`)}`, /semi join/)
    assert.equal(await run(session, text), rows)
  }
})

test('F23: a join on a range reads only that range of the partitions', async () => {
  const session = await sessionWith('INSERT INTO t SELECT g, g FROM generate_series(0, 999) g', 'ANALYZE t')
  const join = 'FROM generate_series(15, 35, 10) g LEFT JOIN t ON id >= g AND id < g + 10'
  for (const [filter, rows] of [
    ['', '10;10;10'],
    ['AND n <> 26', '10;9;10'],
  ]) {
    const text = `SELECT count(id) ${join} ${filter} GROUP BY g ORDER BY g`
    assert.match(`${await run(session, `EXPLAIN ${text}`)}`, /high as t where id >= /)
    assert.equal(await run(session, text), rows)
  }
})

test('F23: pruning, ordering and routing agree with an ordinary table', async () => {
  const random = new SeededRandom(23)
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)] as T
  const value = (): string => pick(['NULL', ...Array.from({ length: 12 }, (_none, at) => `${at - 1}`)])
  const comparison = (): string =>
    pick([
      `a ${pick(['=', '<', '<=', '>', '>=', '<>'])} ${value()}`,
      `a IN (${value()}, ${value()})`,
      `a = ANY (ARRAY[${value()}, ${value()}]::int[])`,
      `a ${pick(['=', '<', '>='])} (SELECT ${value()}::int)`,
      `(a, b) > (${value()}, ${value()})`,
      pick(['a IS NULL', 'a IS NOT NULL', 'b = 1', 'a < 2.5']),
    ])
  for (const [key, ...bounds] of [
    ['LIST (a)', 'IN (1, 7)', 'IN (2, NULL)', 'IN (9)'],
    ['RANGE (a)', 'FROM (MINVALUE) TO (1)', 'FROM (1) TO (4)', 'FROM (6) TO (8)'],
    ['RANGE (a, b)', 'FROM (0, 1) TO (2, MAXVALUE)', 'FROM (4, MINVALUE) TO (4, 2)', 'FROM (4, 2) TO (8, 1)'],
  ]) {
    const session = await sessionWith(
      `CREATE TABLE p (a int, b int) PARTITION BY ${key}; CREATE INDEX ON p (a, b)`,
      'CREATE TABLE rest (b int, a int); ALTER TABLE p ATTACH PARTITION rest DEFAULT',
      ...bounds.map((bound, at) => `CREATE TABLE p${at} PARTITION OF p FOR VALUES ${bound}`),
      'CREATE TABLE plain AS SELECT nullif(a, 10) a, nullif(b, 3) b FROM generate_series(0, 10) a, generate_series(0, 3) b',
      'INSERT INTO p TABLE plain',
    )
    for (let round = 0; round < 75; round++) {
      if (round === 50) await run(session, 'DROP TABLE rest; TRUNCATE plain; INSERT INTO plain TABLE p')
      const where = [comparison(), comparison()].slice(random.below(2)).join(pick([' AND ', ' OR ']))
      const rest = `WHERE ${where} ORDER BY ${pick(['a, b', 'a DESC, b DESC', 'b, a'])} LIMIT ${pick([3, 99])}`
      const expected = await run(session, `SELECT a, b FROM plain ${rest}`)
      assert.equal(await run(session, `SELECT a, b FROM p ${rest}`), expected, `${key}: ${rest}`)
    }
  }
})

test('P17: a snapshot does not outlive a change of the partitions that it has relied on', async () => {
  const session = await sessionWith('CREATE TABLE other (id int)')
  const second = new LocalSession(session.node)
  await run(session, 'BEGIN ISOLATION LEVEL SERIALIZABLE', 'SELECT count(*) FROM t')
  await run(
    second,
    'CREATE TABLE rest PARTITION OF t DEFAULT',
    'INSERT INTO t SELECT -1 - count(*) FROM other',
  )
  assert.equal(await run(session, 'INSERT INTO other VALUES (1)', 'COMMIT'), '40001')
  await run(session, 'BEGIN ISOLATION LEVEL REPEATABLE READ', 'SELECT count(*) FROM t')
  await run(second, 'CREATE TABLE newer PARTITION OF t FOR VALUES FROM (1000) TO (2000)')
  assert.equal(await run(session, 'INSERT INTO t VALUES (1000)'), '40001')
})

test('F23: attaching a table with a foreign key does not deadlock with the writers of the partitions', async () => {
  const session = await sessionWith(
    'CREATE TABLE kinds (n int PRIMARY KEY); INSERT INTO kinds VALUES (0)',
    'CREATE TABLE rest PARTITION OF t (n REFERENCES kinds INITIALLY DEFERRED) DEFAULT',
  )
  const { node } = session
  await run(session, 'BEGIN', 'INSERT INTO rest VALUES (-1)')
  const attached = run(
    new LocalSession(node),
    `CREATE TABLE newer (id int NOT NULL, n int REFERENCES kinds);
      ALTER TABLE t ATTACH PARTITION newer FOR VALUES FROM (1000) TO (2000)`,
  )
  const observer = new LocalSession(node)
  while ((await run(observer, 'SELECT count(*) FROM pg_locks WHERE NOT granted')) === '0')
    await setImmediate()
  assert.equal(await run(session, 'INSERT INTO t VALUES (1)', 'COMMIT'), '')
  assert.equal(await attached, '')
})

test('P12: SET CONSTRAINTS reaches the foreign keys that partitions have under other names', async () => {
  const session = await sessionWith(
    'CREATE TABLE target (n int PRIMARY KEY)',
    'ALTER TABLE high ADD CONSTRAINT own FOREIGN KEY (n) REFERENCES target DEFERRABLE',
    'ALTER TABLE t ADD CONSTRAINT shared FOREIGN KEY (n) REFERENCES target DEFERRABLE',
  )
  assert.equal(
    await run(session, 'BEGIN', 'SET CONSTRAINTS shared DEFERRED', 'INSERT INTO t VALUES (30, 1)'),
    '',
  )
  assert.equal(await run(session, 'SET CONSTRAINTS shared IMMEDIATE'), '23503')
})

test('F23: the view that pg-boss reads before it rebuilds indexes exists', async () => {
  assert.equal(await run(new LocalSession(), 'SELECT count(relid) FROM pg_stat_progress_create_index'), '0')
})

test('F24: the privileges and policies of the parent govern access through it', async () => {
  const session = await sessionWith(
    'INSERT INTO t VALUES (1, 1), (2, 2), (21, 1), (22, 2)',
    'CREATE ROLE web; GRANT CONNECT ON DATABASE kvorum TO web; GRANT CREATE ON SCHEMA public TO web',
    'GRANT SELECT, INSERT, UPDATE, TRUNCATE ON t TO web',
    'ALTER TABLE t ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON t USING (n = 1)',
    'SET ROLE web',
  )
  assert.equal(await run(session, 'INSERT INTO t VALUES (23, 1)', 'SELECT id FROM t ORDER BY id'), '1;21;23')
  for (const text of [
    'INSERT INTO t VALUES (24, 2)',
    'UPDATE t SET n = 2 WHERE id = 21',
    'INSERT INTO t VALUES (22, 1) ON CONFLICT (id) DO UPDATE SET n = 1',
    'SELECT * FROM high',
    'TRUNCATE high',
    'CREATE TABLE mine PARTITION OF t DEFAULT',
    'CREATE TABLE mine (LIKE t); ALTER TABLE t ATTACH PARTITION mine DEFAULT',
    'CREATE TABLE mine (LIKE t) PARTITION BY LIST (id); ALTER TABLE mine ATTACH PARTITION high DEFAULT',
    'ALTER TABLE t DETACH PARTITION high',
  ])
    assert.equal(await run(session, text), '42501', text)
  assert.equal(await run(session, 'TRUNCATE t', 'RESET ROLE', COUNTS), '0,0,')
})

test('F23: what is missing is refused by name', async () => {
  const session = await sessionWith(
    'INSERT INTO t VALUES (1), (21)',
    'CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NEW; END $$',
    'CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f()',
    'CREATE TOPIC changes',
  )
  for (const text of [
    'CREATE TABLE p (a jsonb) PARTITION BY HASH (a)',
    'CREATE TABLE p (a int) PARTITION BY LIST ((a + 1))',
    'CREATE TABLE p PARTITION OF t DEFAULT PARTITION BY LIST (n)',
    'CREATE TABLE p (LIKE t) PARTITION BY LIST (n); ALTER TABLE t ATTACH PARTITION p DEFAULT',
    'INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET id = 30',
    'UPDATE t SET n = DEFAULT',
    'CREATE TABLE p (a int REFERENCES t)',
    'ALTER TABLE ONLY t DISABLE TRIGGER g',
    'ALTER TOPIC changes ADD SOURCE t ON INSERT',
    'ALTER TABLE t ADD COLUMN s serial',
    'ALTER TABLE t DETACH PARTITION low CONCURRENTLY',
  ])
    assert.equal(await run(session, text), '0A000', text)
  assert.equal(await run(session, COUNTS), '1,1,0')
})

const SMALL_IDS = Array.from({ length: 30 }, (_, at) => 1000 + at)
const SMALL_PARTITIONS = SMALL_IDS.flatMap((id) => [
  `CREATE TABLE p${id} PARTITION OF t FOR VALUES FROM (${id}) TO (${id + 1})`,
  `INSERT INTO t VALUES (${id}, 1)`,
])

test('F23: CREATE INDEX on the parent does not overlay all earlier partitions again for each one', async (t) => {
  const session = await sessionWith(...SMALL_PARTITIONS)
  const { mock } = t.mock.method(Schema.prototype, 'overlaid')
  assert.equal(await run(session, 'CREATE INDEX ON t (n)', 'SELECT count(*) FROM t WHERE n = 1'), '30')
  const overlaid = mock.calls.flatMap(({ arguments: [change] }) => change.tables).length
  assert.ok(overlaid < 5 * SMALL_IDS.length, `${overlaid} tables were overlaid`)
})

test('F23, P17: a large write under a snapshot does not overlay all earlier copies again for each one', async (t) => {
  const session = await sessionWith(...SMALL_PARTITIONS)
  assert.equal(await run(session, 'BEGIN ISOLATION LEVEL REPEATABLE READ', 'SAVEPOINT s'), '')
  const { mock } = t.mock.method(Schema.prototype, 'overlaid')
  const fill = `INSERT INTO t SELECT generate_series(1, ${MANY})`
  assert.equal(await run(session, fill, COUNTS), `19,${MANY - 19},30`)
  const overlaid = mock.calls.flatMap(({ arguments: [change] }) => change.tables).length
  assert.ok(overlaid < 5 * SMALL_IDS.length, `${overlaid} tables were overlaid`)
  assert.equal(await run(session, 'ROLLBACK TO s', COUNTS), '0,0,30')
  assert.equal(await run(session, fill, 'COMMIT', COUNTS), `19,${MANY - 19},30`)
})

test('F11: ON COMMIT acts on the partitions that a large or batched write has reached through the parent', async () => {
  const session = new LocalSession()
  const create = (onCommit: string): string => `CREATE TEMP TABLE t (id int PRIMARY KEY, n int DEFAULT 0)
    PARTITION BY RANGE (id) ON COMMIT ${onCommit};
    CREATE TEMP TABLE low PARTITION OF t FOR VALUES FROM (0) TO (20);
    CREATE TEMP TABLE high PARTITION OF t DEFAULT ON COMMIT DELETE ROWS`
  const fill = `INSERT INTO t SELECT generate_series(0, ${MANY})`
  assert.equal(await run(session, `${create('DROP')}; ${fill}`, "SELECT to_regclass('low') IS NULL"), 't')
  assert.equal(await run(session, create('PRESERVE ROWS'), fill, COUNTS), '20,0,0')
  assert.equal(await run(session, 'TRUNCATE t', "SET wide_statements = 'batches'", fill, COUNTS), '20,0,0')
  assert.deepEqual(await session.node.rows('CHECK DATABASE'), [])
})

test('F23: partitions come and go, and rows keep their layouts, beyond 65,535 versions', async () => {
  const session = await sessionWith('CREATE TABLE rest PARTITION OF t DEFAULT; INSERT INTO t VALUES (-1, 1)')
  await setTableVersions(session.node, 65_533)
  for (const n of [2, 3, 4]) {
    const churn = 'CREATE TABLE brief PARTITION OF t FOR VALUES FROM (1000) TO (2000); DROP TABLE brief'
    assert.equal(await run(session, churn, `ALTER TABLE t ADD c${n} int DEFAULT 0`), '')
    assert.equal(await run(session, `INSERT INTO t (id, n, c${n}) VALUES (-${n}, ${n}, 9)`), '')
  }
  assert.equal(await run(session, 'TABLE t ORDER BY n'), '-1,1,0,0,0;-2,2,9,0,0;-3,3,0,9,0;-4,4,0,0,9')
  await setTableVersions(session.node, 16_000_000)
  assert.equal(await run(session, 'ALTER TABLE t DROP c2'), '54000')
  assert.equal(await run(session, 'UPDATE t SET c4 = 1', 'SELECT sum(c4) FROM rest'), '4')
})

test('F23: a large write goes on if a partition is dropped while it waits for the parent', async () => {
  const session = await sessionWith()
  const other = new LocalSession(session.node, { processId: 2 })
  await run(other, 'BEGIN; DROP TABLE low')
  const rows = Array.from({ length: MANY }, (_, at) => `(${20 + at}, 1)`)
  const written = run(session, 'BEGIN', `INSERT INTO t VALUES ${rows}`, 'COMMIT', 'SELECT sum(n) FROM t')
  while (!session.node.executor.engine.locks.holders().some(({ waiting }) => waiting)) await setImmediate()
  await run(other, 'COMMIT')
  assert.equal(await written, `${MANY}`)
})

test('P17, F23: partitions that have changed since the snapshot cannot be altered or copied', async () => {
  for (const [concurrent, own, answer] of [
    ['DROP TABLE low', 'ALTER TABLE t ADD d int', '40001'],
    ['ALTER TABLE t ADD d int', 'ALTER TABLE t DETACH PARTITION high', '40001'],
    ['ALTER TABLE t DROP n', 'CREATE INDEX ON low (id)', '40001'],
    ['ALTER TABLE t DETACH PARTITION low', 'ALTER TABLE t ALTER n TYPE text', '40001'],
    ['ALTER TABLE t DROP n; ALTER TABLE t ADD n int DEFAULT 7', 'CREATE INDEX ON low (id)', '40001'],
    [
      'DROP TABLE low; ALTER TABLE t ADD d int',
      `INSERT INTO t SELECT generate_series(20, ${20 + MANY})`,
      '40001',
    ],
    [
      `ALTER TABLE t DETACH PARTITION low; DELETE FROM low;
        ALTER TABLE t ATTACH PARTITION low FOR VALUES FROM (5) TO (9)`,
      'CREATE INDEX ON low (n)',
      '40001',
    ],
    [
      'CREATE UNIQUE INDEX ON t (id, n)',
      'ALTER TABLE t DETACH PARTITION high; INSERT INTO t VALUES (2) ON CONFLICT (id, n) DO NOTHING',
      '40001',
    ],
    ['INSERT INTO t VALUES (2)', 'ALTER TABLE t ADD d int DEFAULT 7', '1,0,7'],
  ] as const) {
    const session = await sessionWith('INSERT INTO t VALUES (1)')
    await run(session, 'BEGIN ISOLATION LEVEL REPEATABLE READ', 'SELECT FROM t')
    assert.equal(await run(new LocalSession(session.node), concurrent), '')
    assert.equal(await run(session, own, 'SELECT * FROM t'), answer, own)
  }
})

test('F16, F23: a function cannot read a parent while its partitions are rewritten', async () => {
  const session = await sessionWith(
    'INSERT INTO t VALUES (1), (20)',
    "CREATE FUNCTION counted() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT count(*) FROM t); END'",
  )
  for (const action of ['ALTER n TYPE int USING counted()', 'ADD d int DEFAULT counted()'])
    assert.equal(await run(session, `ALTER TABLE t ${action}`), '0A000', action)
})

test('F5, F23: a function does not copy a partition while its caller writes or locks the parent', async () => {
  const session = await sessionWith(
    'INSERT INTO t VALUES (20)',
    `CREATE FUNCTION fill() RETURNS int LANGUAGE plpgsql AS
      'BEGIN FOR i IN 1..${limits.sqlCommitRows + 1} LOOP
        INSERT INTO high VALUES (1, 100 + i); END LOOP; RETURN 0; END'`,
  )
  for (const text of [
    'INSERT INTO t VALUES (21, fill())',
    'UPDATE t SET n = 0 WHERE n = fill()',
    'MERGE INTO t USING (SELECT 21 AS i) s ON id = i WHEN NOT MATCHED THEN INSERT VALUES (i, fill())',
    'SELECT FROM t WHERE n = fill() FOR UPDATE',
  ]) {
    assert.equal(await run(session, text, 'SELECT sum(n) FROM t'), `${limits.sqlCommitRows + 1}`, text)
    await run(session, 'DELETE FROM t WHERE id > 20')
  }
})

const functionOf = (body: string): string =>
  `CREATE OR REPLACE FUNCTION f() RETURNS int LANGUAGE plpgsql AS 'BEGIN ${body}; RETURN 1; END'`

test('F16, F23: a function cannot use a parent or its partitions while their columns change', async () => {
  const session = await sessionWith('INSERT INTO t VALUES (1), (20)')
  for (const [body, action, name] of [
    ['PERFORM sum(n) FROM t', 'DROP n, ADD n int DEFAULT 7, ADD CHECK (f() = 1)', 't'],
    ['PERFORM count(z) FROM t', 'ADD z int, ADD CHECK (f() = 1)', 't'],
    ['UPDATE t SET z = 9 WHERE id = 1', 'ADD z int DEFAULT 5 CHECK (id = 1 OR f() = 1)', 't'],
    ['PERFORM n FROM low', 'DROP n, ADD CHECK (id = 1 OR f() = 1)', 'low'],
    ['PERFORM n FROM low', 'ALTER n TYPE int USING CASE id WHEN 20 THEN f() END', 'low'],
  ] as const) {
    await run(session, functionOf(body))
    const answer = await session.query(`ALTER TABLE t ${action}`)
    assert.ok('error' in answer, action)
    assert.match(`${answer.error.C} ${answer.error.M}`, new RegExp(`^0A000 .* table "${name}"`), action)
  }
  assert.equal(await run(session, 'BEGIN; SAVEPOINT s', 'ALTER TABLE t ADD z int CHECK (f() = 1)'), '0A000')
  const allowed = 'ALTER TABLE t ADD z int; ALTER TABLE t ADD CHECK (f() = 1)'
  assert.equal(await run(session, 'ROLLBACK TO s', allowed, COUNTS), '1,1,0')
})

test('F5, F23: a function cannot change the partitions of a parent that its caller alters', async () => {
  const session = await sessionWith('INSERT INTO t VALUES (1)')
  for (const body of ['ALTER TABLE t DETACH PARTITION high', 'DROP TABLE high'])
    assert.equal(await run(session, functionOf(body), 'ALTER TABLE t ADD CHECK (f() = 1)'), '55006', body)
})
