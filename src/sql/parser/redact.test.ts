/** Tests of the normalized text of statements. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { normalizeSql } from './redact.ts'

test('literals become parameters, lists are shortened, and comments are removed', () => {
  const cases = {
    "SELECT 'a', $2, $1 /* secret */ FROM t\n  WHERE n = -5 AND m - 1 > $2":
      'SELECT $3, $2, $1 FROM t WHERE n = $4 AND m - $5 > $2',
    "SELECT E'\\'a', U&'b', $x$c$x$, X'0d', 1e3": 'SELECT $1, $2, $3, $4, $5',
    'SELECT a WHERE a IN ($1, $2, $3) LIMIT $4': 'SELECT a WHERE a IN ($1 /*, ... */) LIMIT $2',
    "SELECT ARRAY['a'::uuid, 'b'::uuid], 1": 'SELECT ARRAY[$1::uuid /*, ... */], $2',
    'SELECT (a, b) IN ((1, 2), (3, 4)), 1 IN (a, b)': 'SELECT (a, b) IN (($1, $2) /*, ... */), $3 IN (a, b)',
    'SELECT (a, b) IN (SELECT 1, 2)': 'SELECT (a, b) IN (SELECT $1, $2)',
    'INSERT INTO t VALUES (1, now()), (2, DEFAULT), (3, NULL) RETURNING a, (b)':
      'INSERT INTO t VALUES ($1, now()) /*, ... */ RETURNING a, (b)',
    'SELECT values, (a) FROM t': 'SELECT values, (a) FROM t',
    'SELECT a GROUP BY 1, 7 + a, f(a, 8) UNION SELECT a, 9 ORDER BY 2 DESC, 1 LIMIT 5':
      'SELECT a GROUP BY 1, $1 + a, f(a, $2) UNION SELECT a, $3 ORDER BY 2 DESC, 1 LIMIT $4',
    [`INSERT INTO t VALUES ${"('secret'), ".repeat(5_000)}('')`]: 'INSERT INTO t VALUES ($1) /*, ... */',
    [`SELECT '${'secret '.repeat(5_000)}'`]: 'SELECT',
  }
  for (const [text, expected] of Object.entries(cases)) assert.equal(normalizeSql(text, 'postgres'), expected)
})
