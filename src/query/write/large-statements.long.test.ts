/** Large statements (L2): with low limits they run in batches, and must give the results that they give in one step. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { extendedTest } from '../../testing/extended.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'

/** A batch has 4 rows, and no table with rows may be copied. */
const LOW = { sqlChangedRows: 20, sqlCommitRows: 40, sqlHolderLocks: 40 }
/** Write sets and pending changes spill as well. */
const SPILLING = { ...LOW, sqlWriteSetBytes: 8_000, sqlChangedBytes: 16_000 }

const T = [
  'CREATE TABLE t (id int PRIMARY KEY, a int UNIQUE, v int)',
  'INSERT INTO t SELECT n, n, n % 7 FROM generate_series(1, 150) n',
]
const LOG = [
  'CREATE TABLE log (n serial PRIMARY KEY, what text)',
  `CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
     INSERT INTO log (what) VALUES (concat_ws(' ', TG_TABLE_NAME, TG_WHEN, TG_LEVEL, TG_OP, OLD, NEW));
     RETURN coalesce(NEW, OLD); END $$`,
]
const trigger = (table: string, when: string, level = 'ROW'): string =>
  `CREATE TRIGGER "${when} ${level}" ${when} INSERT OR UPDATE OR DELETE ON ${table} FOR EACH ${level} EXECUTE FUNCTION note()`
const before = (table: string, event: string, body: string): string[] => [
  `CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${body}; RETURN coalesce(NEW, OLD); END $$`,
  `CREATE TRIGGER f BEFORE ${event} ON ${table} FOR EACH ROW WHEN (pg_trigger_depth() < 2) EXECUTE FUNCTION f()`,
]
/** Parent 1 has 120 children, and each of the others has one. */
const children = (action: string): string[] => [
  ...T,
  `CREATE TABLE c (id int PRIMARY KEY, t int DEFAULT 2 REFERENCES t ${action})`,
  'INSERT INTO c SELECT n, greatest(1, n - 119) FROM generate_series(1, 269) n',
]
const tree = (action: string, parent: string): string[] => [
  `CREATE TABLE t (id int PRIMARY KEY, up int REFERENCES t ${action})`,
  `INSERT INTO t SELECT n, nullif(${parent}, 0) FROM generate_series(1, 150) n`,
]
const PARTITIONS = [
  'CREATE TABLE t (id int PRIMARY KEY, v int) PARTITION BY RANGE (id)',
  ...[0, 1, 2].map(
    (n) => `CREATE TABLE t${n} PARTITION OF t FOR VALUES FROM (${n * 120}) TO (${n * 120 + 120})`,
  ),
  'INSERT INTO t SELECT n, n FROM generate_series(1, 150) n',
]
const MORE = 'SELECT n, n FROM generate_series(201, 350) n'
const TWICE = '(SELECT n % 150 + 1 AS n FROM generate_series(0, 299) n) s'

/** The setup, the statement, and its SQLSTATE if it fails. */
const CASES: Record<string, readonly [readonly string[], string, string?]> = {
  insert: [T, `INSERT INTO t ${MORE} RETURNING id`],
  'insert from itself': [T, 'INSERT INTO t SELECT -id, -a FROM t'],
  'insert of a late duplicate': [T, `INSERT INTO t ${MORE} UNION ALL SELECT 201, 0`, '23505'],
  'insert with nextval': [[...T, 'CREATE SEQUENCE s START 500'], "INSERT INTO t SELECT nextval('s') FROM t"],
  update: [T, 'UPDATE t SET v = v + 1, a = -a RETURNING *'],
  'update of a third': [T, 'UPDATE t SET v = v + 1 WHERE id <= 35'],
  'update by a join with repetitions': [T, `UPDATE t SET v = v + 1 FROM ${TWICE} WHERE id = n`],
  'update that shifts keys': [T, 'UPDATE t SET id = id + 1, a = 151 - a RETURNING *'],
  'update that shifts a few keys': [T, 'UPDATE t SET id = id + 1 WHERE id > 115'],
  'update to a duplicate': [T, 'UPDATE t SET a = least(a + 1, 150)', '23505'],
  'update without a primary key': [
    ['CREATE TABLE t (a int UNIQUE)', 'INSERT INTO t SELECT generate_series(1, 150)'],
    'UPDATE t SET a = a + 1',
  ],
  'update of deferrable values': [
    ['CREATE TABLE t (id int PRIMARY KEY, a int UNIQUE DEFERRABLE)', `INSERT INTO t ${MORE}`],
    'UPDATE t SET a = a + 9',
  ],
  'duplicate of a deferrable value': [
    ['CREATE TABLE t (id int PRIMARY KEY, a int UNIQUE DEFERRABLE)', `INSERT INTO t ${MORE}`],
    'UPDATE t SET a = least(a + 9, 350)',
    '23505',
  ],
  delete: [T, `DELETE FROM t USING ${TWICE} WHERE id = n AND v > 0 RETURNING id`],
  upsert: [
    T,
    'INSERT INTO t SELECT n, n FROM generate_series(50, 250) n ON CONFLICT (id) DO UPDATE SET v = -1',
  ],
  'upsert of one row twice': [
    T,
    `INSERT INTO t SELECT n FROM ${TWICE} ON CONFLICT (id) DO UPDATE SET v = 1`,
    '21000',
  ],
  merge: [
    T,
    `MERGE INTO t USING generate_series(50, 250) n ON id = n WHEN MATCHED AND v = 0 THEN DELETE
     WHEN MATCHED THEN UPDATE SET v = -v WHEN NOT MATCHED THEN INSERT VALUES (n)`,
  ],
  'merge of one row twice': [
    T,
    `MERGE INTO t USING ${TWICE} ON id = n WHEN MATCHED THEN UPDATE SET v = 1`,
    '21000',
  ],
  'merge that deletes one row twice': [
    T,
    `MERGE INTO t USING ${TWICE} ON id = n WHEN MATCHED THEN DELETE`,
    '21000',
  ],
  move: [
    [...T, 'CREATE TABLE c (LIKE t INCLUDING ALL)'],
    'WITH moved AS (DELETE FROM t WHERE v > 0 RETURNING *) INSERT INTO c SELECT * FROM moved',
  ],
  'move within a table': [
    T,
    'WITH moved AS (DELETE FROM t RETURNING *) INSERT INTO t SELECT -id, -a FROM moved',
  ],
  'two writes of the same rows': [T, 'WITH u AS (UPDATE t SET v = -1) UPDATE t SET v = -1'],
  partitions: [PARTITIONS, 'UPDATE t SET v = -v'],
  'insert into partitions': [PARTITIONS, `INSERT INTO t ${MORE}`],
  triggers: [
    [...T, ...LOG, trigger('t', 'BEFORE'), trigger('t', 'AFTER'), trigger('t', 'AFTER', 'STATEMENT')],
    'UPDATE t SET v = -v',
  ],
  'trigger that inserts into its table': [
    [...T, ...before('t', 'UPDATE', 'INSERT INTO t VALUES (-NEW.id)')],
    `UPDATE t SET v = v + 1 FROM ${TWICE} WHERE id = n`,
  ],
  'trigger that changes a later row': [
    [...T, ...before('t', 'UPDATE', 'IF NEW.id = 60 THEN UPDATE t SET v = 0 WHERE id = 140; END IF')],
    'UPDATE t SET v = v + 1',
    '27000',
  ],
  'children before their parents': [
    tree('', '0'),
    `INSERT INTO t SELECT n, least(n + 50, 350) FROM generate_series(201, 350) n`,
  ],
  'child without a parent': [
    tree('', '0'),
    `INSERT INTO t SELECT n, n + 1 FROM generate_series(201, 350) n`,
    '23503',
  ],
  'delete of a whole tree': [tree('ON DELETE RESTRICT', 'n / 2'), 'DELETE FROM t'],
  'cascade down a tree': [tree('ON DELETE CASCADE', 'n / 2'), 'DELETE FROM t WHERE id = 2'],
  'cascade down a chain': [tree('ON DELETE CASCADE', 'n - 1'), 'DELETE FROM t WHERE id = 5'],
  'shift of a tree': [tree('ON UPDATE CASCADE', 'n / 2'), 'UPDATE t SET id = id + 1'],
  'delete of referenced rows': [children(''), 'DELETE FROM t WHERE id > 1', '23503'],
  'delete of the children and their parents': [children(''), 'WITH gone AS (DELETE FROM c) DELETE FROM t'],
  'delete that leaves the last child': [
    children(''),
    'WITH gone AS (DELETE FROM c WHERE id <> 120) DELETE FROM t',
    '23503',
  ],
  'default that is lost': [children('ON DELETE SET DEFAULT'), 'DELETE FROM t WHERE id <= 2', '23503'],
  'trigger that skips an action': [
    [...children('ON DELETE CASCADE'), ...before('c', 'DELETE', 'IF OLD.id = 110 THEN RETURN NULL; END IF')],
    'DELETE FROM t WHERE id = 1',
    '23503',
  ],
}
for (const [action, statement] of [
  ['ON DELETE CASCADE', 'DELETE FROM t'],
  ['ON DELETE SET NULL', 'DELETE FROM t'],
  ['ON UPDATE CASCADE', 'UPDATE t SET id = -id'],
] as const) {
  const triggers = [
    ...LOG,
    trigger('c', 'BEFORE'),
    trigger('c', 'AFTER'),
    trigger('c', 'BEFORE', 'STATEMENT'),
  ]
  for (const [parents, where] of Object.entries({ 'one parent': 'WHERE id = 1', 'all parents': '' })) {
    CASES[`${action} of ${parents}`] = [children(action), `${statement} ${where}`]
    CASES[`${action} of ${parents}, with triggers`] = [
      [...children(action), ...triggers],
      `${statement} ${where}`,
    ]
  }
}
CASES['shift of parents'] = [children('ON UPDATE CASCADE'), 'UPDATE t SET id = id + 1']

async function run(session: LocalSession, ...statements: readonly string[]): Promise<unknown> {
  let last: unknown
  for (const sql of statements) {
    const answer = await session.query(sql)
    if ('error' in answer) return answer.error.C
    last = answer
  }
  return last
}

/** The statement's answer, and then what the tables have. The children of several parents come in another order. */
async function outcome(
  setup: readonly string[],
  statements: string[],
  low: Parameters<typeof lowerLimits>[0],
): Promise<unknown[]> {
  const session = new LocalSession()
  assert.equal(typeof (await run(session, ...setup)), 'object')
  const restore = lowerLimits(low)
  const answers: unknown[] = []
  try {
    for (const sql of statements) answers.push(await run(session, sql))
  } finally {
    restore()
  }
  const log = setup.some((sql) => sql.includes('TABLE c')) ? 'what' : 'n'
  const reads = ['t ORDER BY 1', 'c ORDER BY 1', 't WHERE a > -1000 ORDER BY a', 'c WHERE t = -1 ORDER BY 1']
  for (const from of reads) answers.push(await run(session, `SELECT * FROM ${from}`))
  return [...answers, await run(session, `SELECT what FROM log ORDER BY ${log}`)]
}

for (const [name, [setup, sql, state]] of Object.entries(CASES)) {
  test(`L2: ${name}`, async () => {
    const expected = await outcome(setup, [sql], {})
    assert.equal(typeof expected[0] === 'string' ? expected[0] : undefined, state)
    assert.deepEqual(await outcome(setup, [sql], LOW), expected)
    const [, , ...again] = await outcome(setup, ['BEGIN', 'SAVEPOINT s', sql, 'COMMIT'], SPILLING)
    assert.deepEqual(again.toSpliced(1, 1), expected)
  })
}

extendedTest('L2: a few thousand inserted rows may be larger than the memory of a query', async () => {
  const session = new LocalSession()
  const insert = "INSERT INTO t SELECT n, repeat('x', 16384) FROM generate_series(1, 4500) n"
  assert.equal(typeof (await run(session, 'CREATE TABLE t (id int PRIMARY KEY, v text)', insert)), 'object')
  assert.deepEqual(
    await run(session, 'SELECT count(id) FROM t'),
    await run(session, 'SELECT count(*) FROM generate_series(1, 4500)'),
  )
})
