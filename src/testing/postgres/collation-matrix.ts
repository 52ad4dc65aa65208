/**
 * The collation matrix: every use that compares values, for every container of text, under every kind of collation.
 * Two servers run each case, and must give the same answers. The queries return ids, because either server may choose
 * any of several equal values.
 */

import { answerLines, type ScriptSession } from './scripts.ts'
import type { WireAnswer } from './wire-client.ts'

/** Bytes, English and the caseless collation each sort these differently. */
const WORDS = ['Garden', 'GARDEN', 'apple', 'Zoe', 'Émile', 'garden', 'emile', 'Banana', 'zebra']

export const MATRIX_COLLATIONS = {
  caseless: 'COLLATE caseless',
  english: 'COLLATE "en-x-icu"',
  /** The database must have an English locale. */
  default: '',
} as const

export type MatrixCollation = keyof typeof MATRIX_COLLATIONS

function setUp(collate: string): string[] {
  return [
    'CREATE EXTENSION citext',
    'CREATE EXTENSION btree_gist',
    'CREATE EXTENSION btree_gin',
    "CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false)",
    `CREATE DOMAIN word AS text ${collate}`,
    `CREATE TYPE pair AS (n int, w text ${collate})`,
    'CREATE TYPE nested AS (p pair, ws word[])',
    `CREATE TABLE words (id int PRIMARY KEY, w text ${collate})`,
    `INSERT INTO words VALUES ${WORDS.map((word, at) => `(${at + 1}, '${word}')`).join(', ')}, (99, NULL)`,
    "CREATE FUNCTION sql_less(a anyelement, b anyelement) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT a < b'",
    `CREATE FUNCTION pl_order(a anyelement, b anyelement) RETURNS int IMMUTABLE LANGUAGE plpgsql
      AS 'BEGIN RETURN CASE WHEN a = b THEN 0 WHEN a < b THEN -1 ELSE 1 END; END'`,
    `CREATE FUNCTION pl_query(a anyelement, b anyelement) RETURNS bigint LANGUAGE plpgsql
      AS 'BEGIN RETURN (SELECT count(DISTINCT x) FROM (SELECT a UNION ALL SELECT b) s (x) WHERE x >= a); END'`,
    `CREATE FUNCTION larger(a anyelement, b anyelement) RETURNS anyelement STRICT LANGUAGE plpgsql
      AS 'BEGIN RETURN CASE WHEN b > a THEN b ELSE a END; END'`,
    'CREATE AGGREGATE largest(anyelement) (sfunc = larger, stype = anyelement)',
  ]
}

interface Container {
  /** The expression that makes a value of the text `w`. */
  readonly value: string
  /** Without it, no column can store the value. */
  readonly column?: string
}

function containersOf(collate: string): readonly Container[] {
  return [
    { value: 'w', column: `text ${collate}` },
    { value: 'w::varchar(9)', column: `varchar(9) ${collate}` },
    { value: 'w::char(9)', column: `char(9) ${collate}` },
    { value: 'w::word', column: 'word' },
    { value: 'w::citext', column: `citext ${collate}` },
    { value: "ARRAY['x', w]", column: `text[] ${collate}` },
    { value: "ARRAY[['x'], [w]]", column: `text[][] ${collate}` },
    { value: 'ARRAY[w::word]', column: 'word[]' },
    { value: 'ARRAY[w::citext]', column: `citext[] ${collate}` },
    { value: 'ROW(1, w)::pair', column: 'pair' },
    { value: 'ARRAY[ROW(1, w)::pair]', column: 'pair[]' },
    { value: "ROW(ROW(1, 'x'), ARRAY[w])::nested", column: 'nested' },
    { value: 'to_jsonb(w)', column: 'jsonb' },
    { value: "jsonb_build_object('k', jsonb_build_array(1, w))", column: 'jsonb' },
    { value: 'ROW(1, w)' },
    { value: "ROW(ARRAY[w || ''], 1)" },
    { value: 'ARRAY[ROW(w, 1)]' },
    { value: 'ROW(to_jsonb(1), w::citext, w)' },
    { value: '(SELECT s FROM (SELECT 1, w) s)' },
    { value: '(ROW(1, w)::pair).w' },
    { value: '(ARRAY[w])[1]' },
    { value: 'string_to_array(w COLLATE "C", \',\') || w' },
    { value: '(SELECT array_agg(x) FROM unnest(ARRAY[w]) x)' },
  ]
}

const ids = (source: string): string => `SELECT array_agg(id ORDER BY id) FROM ${source}`
const pairs = (test: string): string =>
  `SELECT a.id, array_agg(b.id ORDER BY b.id) FROM t a JOIN t b ON ${test} GROUP BY 1`
const among = (values: string): string => ids(`t WHERE v IN (${values})`)
const one = (id: number): string => `(SELECT v FROM t WHERE id = ${id})`

const COMPARISONS = ['=', '<>', '<', '<=', '>', '>=']

/** They read `t`, which has the columns `id` and `v`. */
const QUERIES: readonly string[] = [
  ...[...COMPARISONS, 'IS DISTINCT FROM', '@>', '<@', '&&'].map((operator) => pairs(`a.v ${operator} b.v`)),
  ...['= ANY', '<> ALL', '< ANY', '>= ALL'].flatMap((operator) => [
    ids(`t WHERE v ${operator} (SELECT v FROM t WHERE id IN (1, 5))`),
    ids(`t WHERE v ${operator} (ARRAY(SELECT v FROM t WHERE id IN (1, 5)))`),
  ]),
  ids(`t WHERE v BETWEEN ${one(3)} AND ${one(2)}`),
  ids(`t WHERE v IN (${one(1)}, ${one(5)})`),
  ids(`t WHERE (v, id) > (${one(1)}, 1)`),
  ids('t WHERE (v, 1) IN (SELECT v, 1 FROM t WHERE id = 2)'),
  ids('t a WHERE NOT EXISTS (SELECT FROM t b WHERE b.v = a.v AND b.id < a.id)'),
  'SELECT count(*) FROM t a FULL JOIN t b USING (v)',
  pairs('CASE a.v WHEN b.v THEN true END'),
  pairs('nullif(a.v, b.v) IS NULL'),
  pairs('greatest(a.v, b.v) = a.v'),
  pairs('least(a.v, b.v) = a.v'),
  pairs('array_position(ARRAY[a.v], b.v) = 1'),
  pairs('array_positions(ARRAY[a.v, a.v], b.v) = ARRAY[1, 2]'),
  pairs('cardinality(array_remove(ARRAY[a.v], b.v)) = 0'),
  pairs('width_bucket(a.v, ARRAY[b.v]) = 1'),
  pairs('sql_less(a.v, b.v)'),
  'SELECT a.id, b.id, pl_order(a.v, b.v), pl_query(a.v, b.v) FROM t a, t b WHERE a.id < 4',
  `SELECT id, array_replace(ARRAY[v], ${one(1)}, ${one(4)})::text, nullif(v, ${one(4)})::text FROM t`,
  `SELECT greatest(${one(3)}, ${one(4)})::text, array_remove(ARRAY[${one(3)}, ${one(2)}], ${one(1)})::text`,
  'SELECT id FROM t ORDER BY v, id',
  'SELECT id FROM t ORDER BY v DESC, id LIMIT 4',
  'SELECT array_agg(id ORDER BY v, id) FROM t',
  `${ids('t')} GROUP BY v`,
  `${ids('t')} GROUP BY ROLLUP (v)`,
  'SELECT v::text FROM t WHERE id IN (3, 4, 5) GROUP BY v ORDER BY v',
  'SELECT count(*) FROM (SELECT DISTINCT v FROM t) s',
  'SELECT DISTINCT ON (v) id FROM t ORDER BY v, id',
  'SELECT count(DISTINCT v) FROM t',
  'SELECT array_agg(DISTINCT v)::text, jsonb_agg(DISTINCT v) FROM t WHERE id IN (3, 4, 5, 8)',
  'SELECT jsonb_array_length(jsonb_agg(DISTINCT v)) FROM t',
  'SELECT min(v)::text, max(v)::text FROM t WHERE id < 9',
  'SELECT largest(v)::text, largest(DISTINCT v)::text FROM t WHERE id < 9',
  'SELECT (percentile_disc(0) WITHIN GROUP (ORDER BY v))::text FROM t WHERE id < 9',
  among('SELECT mode() WITHIN GROUP (ORDER BY v) FROM t'),
  'SELECT id, rank() OVER (ORDER BY v), count(*) OVER (PARTITION BY v), count(*) OVER (ORDER BY v) FROM t',
  'SELECT id, (max(v) OVER (ORDER BY id))::text FROM t WHERE id BETWEEN 3 AND 5',
  ...['UNION', 'INTERSECT', 'EXCEPT', 'INTERSECT ALL', 'EXCEPT ALL'].map(
    (operator) =>
      `SELECT count(*) FROM (SELECT v FROM t WHERE id <> 2 ${operator} SELECT v FROM t WHERE id IN (2, 3)) s`,
  ),
  'SELECT v::text FROM (SELECT v FROM t WHERE id = 3 UNION SELECT v FROM t WHERE id = 4 ORDER BY 1) s',
  'SELECT id FROM (SELECT * FROM t UNION ALL SELECT * FROM t WHERE false) s ORDER BY v, id',
  'WITH s AS MATERIALIZED (SELECT id, coalesce(v, v) AS v FROM t) SELECT id FROM s ORDER BY v, id',
  'SELECT id FROM (SELECT id, lag(v, 0) OVER () AS v FROM t) s ORDER BY v, id',
  'WITH RECURSIVE r AS (SELECT v FROM t WHERE id = 1 UNION SELECT t.v FROM t, r WHERE id = 2) SELECT count(*) FROM r',
]

const INDEXES = [
  'CREATE INDEX ON t (v)',
  'CREATE INDEX ON t (v DESC, id)',
  'CREATE INDEX ON t USING hash (v)',
  'CREATE INDEX ON t USING gin (v)',
  'CREATE INDEX ON t USING gist (v)',
  'CREATE INDEX ON t USING brin (v)',
  'CREATE INDEX ON t ((coalesce(v, v))) WHERE v IS NOT NULL',
]

const CONSTRAINTS = [
  'ADD PRIMARY KEY (v)',
  'ADD UNIQUE (v)',
  'ADD UNIQUE (v) DEFERRABLE',
  'ADD UNIQUE NULLS NOT DISTINCT (v, span)',
  'ADD EXCLUDE (v WITH =)',
  'ADD EXCLUDE (v WITH =) WHERE (id > 0)',
  'ADD EXCLUDE USING hash (v WITH =)',
  'ADD EXCLUDE USING gist (v WITH =)',
  'ADD EXCLUDE USING gist (v WITH =) DEFERRABLE',
  'ADD EXCLUDE USING gist (v WITH =, span WITH &&)',
  'ADD EXCLUDE USING gist (span WITH =, v WITH <>)',
]

/** The statements of a case depend on each other. Each case runs in a transaction that is rolled back. */
type MatrixCase = readonly string[]

/** What the cases of one container share. */
function partsOf({ value, column }: Container) {
  const source = `SELECT id, ${value} AS v FROM words`
  const constant = (word: string): string => value.replace(/\bw\b/g, `('${word}'::text)`)
  return {
    source,
    constant,
    table: `CREATE TABLE t (id int, v ${column}, span int4range DEFAULT '[1,3)')`,
    insert: (test: string): string => `INSERT INTO t (id, v) ${source} WHERE ${test}`,
    searches: ['=', '<', '>=', '@>', '&&'].map((operator) =>
      ids(`t WHERE v ${operator} ${constant('gARDEN')}`),
    ),
    writes: [
      `UPDATE t SET id = -id WHERE v >= ${constant('gARDEN')}`,
      `DELETE FROM t WHERE v = ${constant('EMILE')}`,
      ids('t'),
    ],
  }
}

function* casesOf(container: Container): Generator<MatrixCase> {
  const { source, constant, table, insert, searches, writes } = partsOf(container)
  yield QUERIES.map((query) => withSource(query, source))
  if (container.column === undefined) return
  yield [table, insert('true'), ...QUERIES, ...writes]
  for (const index of INDEXES)
    yield [
      table,
      insert('id < 5'),
      index,
      insert('id >= 5'),
      ...searches,
      'SELECT id FROM t ORDER BY v, id',
      ...writes,
    ]
  for (const constraint of CONSTRAINTS) {
    const add = `ALTER TABLE t ${constraint}`
    yield [
      table,
      add,
      insert('id = 1'),
      insert('id = 2'),
      insert('id = 3'),
      `${insert('id = 6')} ON CONFLICT DO NOTHING`,
      ids('t'),
    ]
    yield [table, insert('id < 3'), add]
  }
  const unique = 'CREATE UNIQUE INDEX u ON t (v)'
  yield [
    table,
    unique,
    insert('id = 1'),
    `${insert('id = 2')} ON CONFLICT (v) DO UPDATE SET id = 7`,
    ids('t'),
  ]
  yield [table, unique, 'ALTER TABLE t ADD UNIQUE USING INDEX u', insert('id = 1'), insert('id = 2')]
  yield [table, `ALTER TABLE t ADD CHECK (v < ${constant('N')})`, insert('id = 3'), insert('id = 4')]
  const actions =
    'WHEN MATCHED THEN UPDATE SET id = 0 WHEN NOT MATCHED THEN INSERT (id, v) VALUES (s.id, s.v)'
  yield [
    table,
    insert('id = 1'),
    `MERGE INTO t USING (${source} WHERE id IN (2, 3)) s ON t.v = s.v ${actions}`,
    ids('t'),
  ]
  for (const key of ['v', 'v COLLATE "C"', 'v, id']) yield partitionCase(container, key)
}

function partitionCase(container: Container, key: string): MatrixCase {
  const { source, constant, table, insert } = partsOf(container)
  const [least, rest] = key === 'v, id' ? ['MINVALUE, MINVALUE', ', 0'] : ['MINVALUE', '']
  const [low, high] = ['C', 'N'].map((word) => constant(word) + rest)
  const tests = ['', ' COLLATE "C"'].flatMap((collate) =>
    ['<', '>', '='].map((operator) => `v${collate} ${operator}`),
  )
  return [
    `${table} PARTITION BY RANGE (${key})`,
    `CREATE TABLE t1 PARTITION OF t FOR VALUES FROM (${least}) TO (${low})`,
    `CREATE TABLE t2 PARTITION OF t FOR VALUES FROM (${low}) TO (${high})`,
    `CREATE TABLE t3 PARTITION OF t FOR VALUES FROM (${high}) TO (${least.replaceAll('MIN', 'MAX')})`,
    insert('id < 99'),
    'SELECT id, tableoid::regclass FROM t',
    ...tests.flatMap((test) => ['apple', 'Garden'].map((word) => ids(`t WHERE ${test} ${constant(word)}`))),
    'SELECT id FROM t ORDER BY v COLLATE "C", id',
    'SELECT id FROM t ORDER BY v, id',
    `INSERT INTO t1 (id, v) ${source} WHERE id = 3`,
    "SELECT pg_get_partkeydef('t'::regclass), pg_get_expr(relpartbound, oid) FROM pg_class WHERE relname = 't1'",
  ]
}

function withSource(query: string, source: string): string {
  const [, start = 'WITH', rest = query] = /^(WITH(?: RECURSIVE)?) (.*)/s.exec(query) ?? []
  return `${start} t AS (${source})${rest === query ? '' : ','} ${rest}`
}

/** The names and types of columns are not the subject here. */
function textOf(statement: string, answer: WireAnswer): string {
  const lines = answerLines(/ORDER BY [^()]*$/.exec(statement)?.[0] ?? '', answer)
  return lines.slice('error' in answer || answer.columns === null ? 0 : 1).join('\n')
}

/** PostgreSQL lacks the operator, class or type, or finds no collation. Kvorum may accept more. */
const REJECTED = /^--> error (?:0A000|42883|42704|42804|42809|42P22|42725|42P16)$/
const REFUSED = '--> error 0A000'

export interface MatrixResult {
  /** The statements that both servers have answered. */
  compared: number
  readonly differences: string[]
}

/** Both sessions need an empty database. With a `stride` of n, only every nth case runs. */
export async function compareCollation(
  collation: MatrixCollation,
  postgres: ScriptSession,
  kvorum: ScriptSession,
  stride = 1,
): Promise<MatrixResult> {
  const collate = MATRIX_COLLATIONS[collation]
  const result: MatrixResult = { compared: 0, differences: [] }
  const run = (text: string): Promise<string[]> =>
    Promise.all([postgres, kvorum].map(async (session) => textOf(text, await session.query(text))))
  for (const statement of setUp(collate)) {
    const failed = (await run(statement)).find((answer) => answer.startsWith('--> error'))
    if (failed !== undefined) throw new Error(`${statement}\n${failed}`)
  }
  const cases = containersOf(collate).flatMap((container) => [...casesOf(container)])
  for (const statements of cases.filter((_case, at) => at % stride === 0)) {
    await run('BEGIN')
    for (const text of statements) {
      await run('SAVEPOINT s')
      const [wanted = '', found = ''] = await run(text)
      const isSkipped = REJECTED.test(wanted) || found === REFUSED
      if (!isSkipped) result.compared++
      const isDifferent = !isSkipped && wanted !== found
      const definitions = statements.filter((each) => /^(CREATE|ALTER)/.test(each) && each !== text)
      if (isDifferent)
        result.differences.push(
          `${[...definitions, text].join(';\n')}\nPostgreSQL:\n${wanted}\nKvorum:\n${found}`,
        )
      if ((isSkipped || isDifferent) && !/^(SELECT|WITH)/.test(text)) break
      if ([wanted, found].some((answer) => answer.startsWith('--> error'))) await run('ROLLBACK TO s')
    }
    await run('ROLLBACK')
  }
  return result
}
