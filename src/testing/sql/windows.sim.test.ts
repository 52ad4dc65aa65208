/** Differential tests of window functions: the same rows and the same SQLSTATEs as in PostgreSQL. */
import assert from 'node:assert/strict'
import { after, before, describe } from 'node:test'
import { extendedTest as test } from '../extended.ts'
import { SeededChoices } from '../random-choice.ts'
import { disagreement, PostgresOracle } from './oracle.ts'

const GENERATED = 150
/** Enough for two levels of the segment tree. */
const ROWS = 300

/** Each column's type, values, and RANGE offsets. The doubles add up without rounding. */
const COLUMNS: Readonly<Record<string, readonly [string, string, string]>> = {
  i: ['INT', '-7|-1|0|1|2|3|5|8|13|2147483647', "0|1|3|'2'|9223372036854775807"],
  b: [
    'BIGINT',
    '-9223372036854775807|-2|0|9007199254740991|9007199254740993|9223372036854775807',
    '0|2|9223372036854775807',
  ],
  n: ['DECIMAL(6,2)', '-1.5|0|0.25|0.26|1|2.75', "0|1|0.009|0.25|'1.255'"],
  f: ['DOUBLE PRECISION', '-2|0|0.5|1|1.25|4', '0|1|0.75'],
  x: ['DOUBLE PRECISION', "'-Infinity'|0|1|'Infinity'|'NaN'", "0|1|'Infinity'"],
  d: [
    'DATE',
    "'2024-01-30'|'2024-01-31'|'2024-02-29'|'2024-03-01'|'2025-01-31'",
    "'1 day'|'36 hours'|INTERVAL '1 month'",
  ],
  ts: [
    'TIMESTAMP',
    "'2024-01-01 00:00'|'2024-01-01 12:00'|'2024-01-02 00:00'|'2024-02-01 00:00'",
    "'0'|'12 hours'|'1 month'",
  ],
  tm: ['TIME', "'00:10'|'01:00'|'12:00'|'23:30'", "'50 minutes'|'1 day 1 hour'|'30 hours'"],
  s: ['TEXT', "'a'|'b'|'bb'|''", ''],
}

function setup(random: SeededChoices): string[] {
  const columns = Object.entries(COLUMNS)
  const row = (id: number): string =>
    `(${id}, ${id < 280 ? 0 : id % 3}, ${columns.map(([, [, values]]) => random.pick([...values.split('|'), 'NULL']))})`
  return [
    `CREATE TABLE o.t (id INT PRIMARY KEY, g INT, ${columns.map(([name, [type]]) => `${name} ${type}`)})`,
    `INSERT INTO o.t VALUES ${Array.from({ length: ROWS }, (_, id) => row(id))}`,
  ]
}

/** These give the same result for any order of peers. */
const OF_PEERS = [
  ...['rank()', 'dense_rank()', 'percent_rank()', 'cume_dist()', 'count(*)', 'count(s)', 'sum(i)', 'sum(n)'],
  ...['sum(f)', 'sum(x)', 'avg(f)', 'min(s)', 'max(x)', 'max(d)', 'bool_and(i > -7)', 'bit_xor(i)'],
  ...['sum(12 / i) FILTER (WHERE i <> 0)', 'count(*) FILTER (WHERE f > 0)', 'regr_count(f, i)'],
  "sum(id * INTERVAL '1 hour')",
]
const OF_ROWS = [
  ...['row_number()', 'ntile(7)', 'ntile(1000)', 'ntile(nullif(g, 1) + 2)', 'lag(s)', 'lead(i, 2)'],
  ...[
    'lag(i, id % 5 - 2, -id)',
    'lead(n, i % 4, 0.25)',
    'first_value(id)',
    'last_value(id)',
    'nth_value(id, 3)',
  ],
  ...['nth_value(s, nullif(id % 20, 0))', "string_agg(s, ',')"],
]

function randomQuery(random: SeededChoices): string {
  const [key, [, , distances]] = random.pick(Object.entries(COLUMNS))
  const unit = random.pick(distances === '' ? ['ROWS', 'GROUPS'] : ['ROWS', 'GROUPS', 'RANGE', 'RANGE'])
  const isUnique = unit === 'ROWS' || (unit === 'GROUPS' && random.below(3) === 0)
  const offset = (): string => random.pick((unit === 'RANGE' ? distances : '0|1|2|17|40|270').split('|'))
  const bounds = (): string[] => [
    'UNBOUNDED PRECEDING',
    `${offset()} PRECEDING`,
    'CURRENT ROW',
    `${offset()} FOLLOWING`,
    'UNBOUNDED FOLLOWING',
  ]
  const start = random.below(4)
  const end = Math.max(1, start + random.below(5 - start))
  const exclude = random.pick([
    '',
    '',
    'EXCLUDE NO OTHERS',
    'EXCLUDE CURRENT ROW',
    'EXCLUDE GROUP',
    'EXCLUDE TIES',
  ])
  const frame = `${unit} BETWEEN ${bounds()[start]} AND ${bounds()[end]} ${exclude}`
  const order = `${key} ${random.pick(['', 'DESC'])} ${random.pick(['', 'NULLS FIRST', 'NULLS LAST'])}`
  const calls = Array.from({ length: 4 }, () => random.pick(isUnique ? [...OF_PEERS, ...OF_ROWS] : OF_PEERS))
  const items = calls.map((call) => `${call} OVER ${random.below(4) === 0 ? 'w' : 'framed'}`)
  const partition = random.pick(['', 'PARTITION BY g', 'PARTITION BY s, g'])
  return `SELECT id, ${items} FROM o.t
    WINDOW w AS (${partition} ORDER BY ${order}${isUnique ? ', id' : ''}),
    framed AS (w ${frame})`
}

const QUERIES = [
  'SELECT row_number() OVER (), sum(2) OVER (), lag(1, 1, 7) OVER (), percent_rank() OVER ()',
  'SELECT count(*) OVER (), rank() OVER (ORDER BY i) FROM o.t WHERE id < 0',
  'SELECT id, rank() OVER (ORDER BY 2), count(*) OVER (ORDER BY 1 RANGE 1 PRECEDING) FROM o.t',
  'SELECT id, row_number() OVER (ORDER BY id), sum(i) OVER (ORDER BY id DESC ROWS 1.5 PRECEDING) FROM o.t',
  'SELECT id, rank() OVER (PARTITION BY s ORDER BY i), rank() OVER (ORDER BY s), count(*) OVER (PARTITION BY g) FROM o.t',
  "SELECT id, count(*) OVER (ORDER BY id % 9 * INTERVAL '10 days' RANGE '1 month' PRECEDING) FROM o.t",
  'SELECT id, round(var_pop(f) OVER (ORDER BY id ROWS 70 PRECEDING)::DECIMAL(20,6), 6) FROM o.t',
  'SELECT id, round(avg(n) OVER w, 6), round((avg(id) OVER w)::DECIMAL(20,6), 6) FROM o.t WINDOW w AS (ORDER BY id ROWS 70 PRECEDING)',
  'SELECT s, sum(sum(i)) OVER (), rank() OVER (ORDER BY count(*), s) FROM o.t GROUP BY s HAVING count(*) > 55',
  'SELECT i - 1, lag(i - 1) OVER (PARTITION BY i - 1 > 2 ORDER BY i - 1) FROM o.t GROUP BY i - 1',
  'SELECT sum(count(*)) OVER () FROM o.t',
  'SELECT 1 FROM o.t WINDOW w AS (ORDER BY count(*))',
  'SELECT id, s, lead(s) OVER (ORDER BY id) FROM o.t GROUP BY id',
  'SELECT id FROM o.t ORDER BY row_number() OVER (PARTITION BY g ORDER BY id DESC), id LIMIT 9',
  'SELECT id, count(*) OVER () FROM o.t ORDER BY id LIMIT 3 OFFSET 2',
  'SELECT id, sum(id) OVER (ORDER BY id DESC) FROM o.t ORDER BY id LIMIT 3',
  'SELECT count(*) OVER (), min(id) FROM o.t',
  'SELECT DISTINCT ntile(4) OVER (ORDER BY id) FROM o.t ORDER BY ntile(4) OVER (ORDER BY id) DESC',
  'SELECT DISTINCT ON (rank() OVER (ORDER BY i)) id FROM o.t ORDER BY rank() OVER (ORDER BY i), id',
  'SELECT * FROM (SELECT id, g, rank() OVER (PARTITION BY g ORDER BY id) AS r FROM o.t) q WHERE id > 290 AND g = 1',
  'SELECT * FROM (SELECT g, count(*) OVER (PARTITION BY g) AS a, count(*) OVER () AS b FROM o.t) q WHERE g = 2',
  'SELECT * FROM (SELECT id, row_number() OVER (PARTITION BY s ORDER BY id) AS r FROM o.t) q WHERE r <= 2',
  'SELECT id FROM (SELECT id, rank() OVER (ORDER BY i) FROM o.t) q',
  'SELECT a.id, sum(b.id) OVER (PARTITION BY a.g ORDER BY a.id) FROM o.t a LEFT JOIN o.t b ON b.id = a.i',
  'SELECT id FROM o.t WHERE id IN (SELECT rank() OVER (ORDER BY i) FROM o.t)',
  'SELECT id FROM o.t a WHERE EXISTS (SELECT rank() OVER (ORDER BY i) FROM o.t WHERE i = a.id)',
  'SELECT id FROM o.t a WHERE id IN (SELECT count(*) OVER () FROM o.t WHERE g = a.g + 1)',
  'SELECT id, (SELECT sum(count(*)) OVER () FROM o.t WHERE i = a.id) FROM o.t a WHERE id < 9',
  'SELECT id, (SELECT sum(id + a.id) OVER (ORDER BY id ROWS a.id PRECEDING) FROM o.t ORDER BY id DESC LIMIT 1) FROM o.t a WHERE id < 4',
  'SELECT id, lag((SELECT max(i) FROM o.t WHERE id < a.id)) OVER (ORDER BY (SELECT -a.id) ROWS (SELECT 1) PRECEDING) FROM o.t a WHERE id < 9',
  'SELECT id, sum(id) OVER (ORDER BY id ROWS (SELECT 2) PRECEDING) FROM o.t WHERE id < 9',
  'SELECT id, sum(id) FILTER (WHERE i IN (SELECT g FROM o.t)) OVER (ORDER BY id) FROM o.t',
  'SELECT rank() OVER (ORDER BY g) FROM o.t UNION SELECT rank() OVER (ORDER BY s) FROM o.t',
  'WITH RECURSIVE r(k) AS (SELECT 1::BIGINT UNION ALL SELECT k + count(*) OVER () FROM r WHERE k < 5) SELECT k FROM r',
]

/** The rest of a statement after SELECT. FROM o.t is appended if it has no FROM. */
const ERRORS = [
  ...['WHERE', 'GROUP BY', 'HAVING'].map((clause) => `1 FROM o.t ${clause} rank() OVER () > 1`),
  'rank() OVER () FROM o.t GROUP BY 1',
  'rank() OVER () AS r FROM o.t GROUP BY r',
  '1 FROM o.t LIMIT rank() OVER ()',
  '1 FROM o.t a JOIN o.t b ON rank() OVER () = 1',
  '* FROM (VALUES (rank() OVER ())) v',
  'lag(rank() OVER ()) OVER ()',
  'sum(rank() OVER ())',
  'sum(i) FILTER (WHERE rank() OVER () = 1)',
  'sum(i) FILTER (WHERE rank() OVER () = 1) OVER ()',
  'sum(1) FILTER (WHERE count(*) = 1) OVER ()',
  'rank() OVER (ORDER BY rank() OVER ())',
  'sum(i) OVER () FROM o.t GROUP BY g',
  'rank() OVER (PARTITION BY i) FROM o.t GROUP BY g',
  'i AS k, rank() OVER (ORDER BY k)',
  ...['rank()', 'lag(i)', 'abs(i) OVER ()', 'nothing(i) OVER ()', 'row_number(1) OVER ()', 'lag() OVER ()'],
  ...[
    'count(DISTINCT i) OVER ()',
    "string_agg(s, '' ORDER BY i) OVER ()",
    'rank() FILTER (WHERE true) OVER ()',
  ],
  'percentile_cont(0.5) WITHIN GROUP (ORDER BY f) OVER ()',
  ...['ntile(0) OVER ()', 'nth_value(i, 0) OVER ()', 'rank() OVER w', 'rank() OVER (w)'],
  '1 FROM o.t WINDOW w AS (), w AS ()',
  '1 FROM o.t WINDOW v AS (w), w AS ()',
  '1 FROM o.t WINDOW w AS (ORDER BY nothing)',
  'rank() OVER (w PARTITION BY i) FROM o.t WINDOW w AS ()',
  'rank() OVER (w ORDER BY i) FROM o.t WINDOW w AS (ORDER BY g)',
  'rank() OVER (w) FROM o.t WINDOW w AS (ROWS CURRENT ROW)',
  '(SELECT rank() OVER w) FROM o.t WINDOW w AS ()',
  ...[
    ...['ROWS UNBOUNDED FOLLOWING', 'ROWS 1 FOLLOWING', 'ROWS BETWEEN CURRENT ROW AND UNBOUNDED PRECEDING'],
    ...['ROWS BETWEEN CURRENT ROW AND 1 PRECEDING', 'ROWS BETWEEN 1 FOLLOWING AND CURRENT ROW', 'ROWS 1'],
    ...[
      'ROWS CURRENT ROW EXCLUDE ALL',
      'GROUPS CURRENT ROW',
      'RANGE 1 PRECEDING',
      'ORDER BY i, g RANGE 1 PRECEDING',
    ],
    ...[
      'ROWS -1 PRECEDING',
      'ROWS NULL PRECEDING',
      'ROWS BETWEEN CURRENT ROW AND -1 FOLLOWING',
      'ROWS i PRECEDING',
    ],
    ...[
      'ROWS true PRECEDING',
      "ROWS 'x' PRECEDING",
      'ROWS count(*) PRECEDING',
      'ROWS rank() OVER () PRECEDING',
    ],
    ...[
      's RANGE 1',
      'i RANGE 1.5',
      'd RANGE 1',
      'i RANGE -1',
      'i RANGE NULL',
      'n RANGE -0.1',
      "f RANGE 'NaN'",
    ]
      .concat(["ts RANGE '-1 day'", "tm RANGE '-1 hour'", 'i GROUPS -1'])
      .map((text) => `ORDER BY ${text} PRECEDING`),
  ].map((window) => `count(*) OVER (${window})`),
]

describe('window functions', () => {
  let oracle: PostgresOracle
  before(async () => {
    oracle = await PostgresOracle.open()
    await oracle.reset()
    for (const text of setup(new SeededChoices(1))) await assertSameRows(text)
  })
  after(() => oracle.close())

  async function assertSameRows(text: string): Promise<void> {
    const theirs = await oracle.theirs(text)
    assert.equal(theirs.kind, 'rows', `${text}\n${JSON.stringify(theirs)}`)
    const difference = disagreement(theirs, await oracle.ours(text), /o\.t ORDER BY (?!id DESC)/.test(text))
    assert.ok(difference === '', `${text}\n${difference}`)
  }

  test('every function gives the same rows over generated frames', async () => {
    const random = new SeededChoices(2)
    for (let run = 0; run < GENERATED; run++) await assertSameRows(randomQuery(random))
  })

  test('windows combine with grouping, ordering, joins and subqueries', async () => {
    for (const text of QUERIES) await assertSameRows(text)
  })

  test('invalid calls and frames fail with the same SQLSTATE', async () => {
    const states = { theirs: [] as string[], ours: [] as string[] }
    for (const rest of ERRORS) {
      const text = `SELECT ${rest}${rest.includes(' FROM ') ? '' : ' FROM o.t'}`
      for (const side of ['theirs', 'ours'] as const) {
        const result = await oracle[side](text)
        states[side].push(`${text}: ${result.kind === 'error' ? result.state : `no error in ${side}`}`)
      }
    }
    assert.deepEqual(states.ours, states.theirs)
  })
})
