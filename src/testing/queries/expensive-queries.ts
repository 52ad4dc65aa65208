/** The most expensive queries that fit into a request, for tests of the limits of planning and execution. */

export function list(length: number, item: (at: number) => string, separator = ', '): string {
  return Array.from({ length }, (_none, at) => item(at)).join(separator)
}

/** Applies `wrap` to `first` repeatedly. */
function nested(count: number, first: string, wrap: (inner: string, at: number) => string): string {
  let text = first
  for (let at = 0; at < count; at++) text = wrap(text, at)
  return text
}

/** WITH queries c0 to c`count`, each made from the name of the one before. */
function chain(count: number, next: (previous: string) => string, first = 'SELECT k FROM one'): string {
  return `WITH c0 AS (${first}), ${list(count, (at) => `c${at + 1} AS (${next(`c${at}`)})`)} TABLE c${count}`
}

function bushy(depth: number, name = 't'): string {
  if (depth === 0) return `one ${name}`
  const leftmost = (side: string): string => `${name}${side}${'l'.repeat(depth - 1)}.k`
  return `(${bushy(depth - 1, `${name}l`)} JOIN ${bushy(depth - 1, `${name}r`)} ON ${leftmost('l')} = ${leftmost('r')})`
}

const tables = (count: number, name = 'one'): string => list(count, (at) => `${name} t${at}`)

/** `one` and `wide` have one row each, and `many` has 5,000. */
export const EXPENSIVE_SCHEMA = `CREATE TABLE one (k INT PRIMARY KEY); INSERT INTO one VALUES (1);
  CREATE TABLE wide (k INT PRIMARY KEY, ${list(900, (at) => `c${at} INT`)}); INSERT INTO wide (k) VALUES (1);
  CREATE TABLE many (k INT PRIMARY KEY, n INT); INSERT INTO many VALUES ${list(5_000, (k) => `(${k}, ${k % 7})`)}`

/** Queries whose plans grow with `size`. They read so few rows that only their planning can take long. */
export const LARGE_PLANS: Readonly<Record<string, (size: number) => string>> = {
  'nested scalar subqueries': (size) =>
    nested(size, 'SELECT k FROM one', (inner) => `SELECT (${inner}) FROM one`),
  'nested subqueries in FROM': (size) =>
    nested(size, 'SELECT k FROM one', (inner) => `SELECT k FROM (${inner}) a`),
  'nested IN': (size) =>
    nested(size, 'SELECT k FROM one', (inner) => `SELECT k FROM one WHERE k IN (${inner})`),
  'nested correlated EXISTS': (size) =>
    nested(size, 'SELECT 1', (inner, at) => {
      const outer = Math.min(at + 1, size - 1)
      return `SELECT 1 FROM one t${at} WHERE t${at}.k = t${outer}.k AND EXISTS (${inner})`
    }),
  'nested LATERAL': (size) =>
    nested(size, 'SELECT 1 AS k', (inner) => `SELECT b.k FROM one a, LATERAL (${inner} LIMIT a.k) b`),
  'doubling expressions': (size) =>
    `${nested(size, 'SELECT k FROM one', (inner) => `SELECT k * k AS k FROM (${inner}) a`)} WHERE k > 0`,
  'subqueries that BETWEEN repeats': (size) =>
    nested(size, 'SELECT true', (inner) => `SELECT (${inner}) BETWEEN false AND true`),
  'subqueries in a select list': (size) =>
    `SELECT ${list(size, () => '(SELECT k FROM one b WHERE b.k = a.k)')} FROM one a`,
  'a cross join': (size) => `SELECT COUNT(*) FROM ${tables(size)}`,
  'a chain of joins': (size) =>
    `SELECT COUNT(*) FROM one t0 ${list(size, (at) => `JOIN one t${at + 1} ON t${at}.k = t${at + 1}.k`, ' ')}`,
  'a chain of full joins': (size) =>
    `SELECT k FROM one ${list(size, (at) => `FULL JOIN one t${at} USING (k)`, ' ')}`,
  'a join with many conditions': (size) => {
    const count = Math.min(size, 60)
    const conditions = (a: number): string => list(count, (b) => `t${a}.k <= t${b}.k`, ' AND ')
    const where = list(Math.min(size, 400), (a) => `(${conditions(a % count)})`, ' AND ')
    return `SELECT COUNT(*) FROM ${tables(count)} WHERE ${where}`
  },
  'a bushy join': (size) => `SELECT COUNT(*) FROM ${bushy(Math.floor(Math.log2(size)))}`,
  'a join of wide tables': (size) => `SELECT * FROM ${tables(size, 'wide')}`,
  'a natural join of wide tables': (size) =>
    `SELECT COUNT(*) FROM ${list(size, (at) => `wide t${at}`, ' NATURAL JOIN ')}`,
  'a union of wide tables': (size) => list(size, () => 'TABLE wide', ' UNION '),
  'set operations': (size) =>
    `TABLE one ${list(size, (at) => `${at % 2 ? 'UNION' : 'EXCEPT'} TABLE one`, ' ')}`,
  'chained WITH queries': (size) => chain(size, (previous) => `SELECT k FROM ${previous}`),
  'chained WITH queries that sort': (size) =>
    chain(size, (previous) => `SELECT k FROM ${previous} ORDER BY k LIMIT 1`),
  'chained wide WITH queries': (size) => chain(size, (previous) => `TABLE ${previous}`, 'TABLE wide'),
  'chained deep WITH queries': (size) =>
    chain(Math.min(size, 100), (previous) => `SELECT k${' * 1'.repeat(400)} AS k FROM ${previous}`),
  'doubling WITH queries': (size) =>
    chain(size, (previous) => `SELECT a.k FROM ${previous} a, ${previous} b`),
  'doubling WITH queries that are not materialized': (size) =>
    chain(size, (previous) => `SELECT a.k FROM ${previous} a, ${previous} b`).replaceAll(
      'AS (',
      'AS NOT MATERIALIZED (',
    ),
  'WITH queries that refer forward': (size) =>
    `WITH RECURSIVE ${list(size, (at) => `c${at} AS (TABLE c${at + 1})`)}, c${size} AS (SELECT 1) TABLE c0`,
  'unused WITH queries': (size) => `WITH ${list(size, (at) => `c${at} AS (TABLE wide)`)} SELECT 1`,
  windows: (size) => `SELECT ${list(size, (at) => `SUM(k) OVER (ORDER BY k + ${at})`)} FROM one`,
  'set-returning functions': (size) => `SELECT ${list(size, (at) => `generate_series(${at}, k)`)} FROM one`,
  'grouping sets': (size) =>
    `SELECT COUNT(*) FROM wide GROUP BY CUBE (${list(size, (at) => `c${at % 900}`)})`,
}

const FOREVER = 'WITH RECURSIVE r (n) AS (SELECT 1::BIGINT UNION ALL SELECT n + 1 FROM r)'
const MEGABYTE = "REPEAT('x', 1000000)"

/** Queries that would run for hours in little memory. */
export const ENDLESS: Readonly<Record<string, string>> = {
  'a cross join': `SELECT COUNT(*) FROM ${tables(3, 'many')}`,
  'a join without matches': `SELECT 1 FROM ${tables(3, 'many')} WHERE t0.k + t1.k + t2.k < 0`,
  'a hash join on few values': `SELECT COUNT(*) FROM many a ${list(4, (at) => `JOIN many t${at} USING (n)`, ' ')}`,
  'correlated subqueries':
    'SELECT SUM((SELECT SUM((SELECT COUNT(*) FROM many c WHERE c.k + a.k > b.k)) FROM many b)) FROM many a',
  'a join with an expensive condition': `SELECT 1 FROM many a, many b WHERE MD5(REPEAT('x', 500000 + a.k + b.k)) = ''`,
  'skipped rows': `SELECT 1 FROM ${tables(3, 'many')} OFFSET 1000000000000000`,
  'a recursion': `${FOREVER} SELECT COUNT(*) FROM r`,
  'a recursion without results': `${FOREVER} SELECT n FROM r WHERE n < 0`,
  'a series': 'SELECT COUNT(*) FROM generate_series(1, 1000000000000000)',
}

/** Queries that need more memory than a query may have. */
export const OVERSIZED: Readonly<Record<string, string>> = {
  'the rows of a cross join': `SELECT *, REPEAT('x', 1000) FROM many a, many b`,
  'an endless recursion': `${FOREVER} SELECT n, REPEAT('x', 1000) FROM r`,
  'a recursion that doubles its rows':
    'WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n FROM r, (VALUES (1), (2)) v) SELECT COUNT(*) FROM r',
  'a recursion that doubles a value':
    "WITH RECURSIVE r (t) AS (SELECT 'x' UNION ALL SELECT t || t FROM r) SELECT COUNT(*) FROM r",
  'long values in one group': `SELECT COUNT(DISTINCT k || ${MEGABYTE}) FROM many`,
  'long values in a WITH query': `WITH a AS MATERIALIZED (SELECT k || ${MEGABYTE} AS t FROM many)
    SELECT MAX(a.t), MAX(b.t) FROM a, a b`,
  'long values in a window': `SELECT MAX(k || ${MEGABYTE}) OVER () FROM many`,
  'many long values in one row': `SELECT ${list(100, () => `(SELECT k || REPEAT('x', 15000000) FROM one)`)}`,
}
