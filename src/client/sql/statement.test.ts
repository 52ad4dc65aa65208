/** Tests of SQL templates and parameter encoding: what would silently change its meaning is refused. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { onlyReads } from './query.ts'
import { partsOf, sql } from './statement.ts'

test('a value inside quotes, or next to a word, is refused', () => {
  for (const build of [
    () => sql`DELETE FROM t WHERE a <> '${1}'`,
    () => sql`SELECT ${1}, a LIKE '%${1}%'`,
    () => sql`SELECT "${1}"`,
    () => sql`SELECT E'\\' ${1}'`,
    () => sql`SELECT $q$ ${1} $q$`,
    () => sql`SELECT ${1}0`,
    () => sql`SELECT a_${1}`,
    () => sql`SELECT '${sql`${1}`}'`,
  ]) {
    assert.throws(build, /inside quotes or touches a word/, String(build))
  }
  assert.equal(
    sql`SELECT 'it''s', "'", date'\\', ${1}::int /* ' */, t_${sql`a`} -- it's ${2}
    ,${3}`.params.length,
    3,
  )
})

test('a nested statement may touch a word, a value or another statement', () => {
  const [where, limit] = [sql` WHERE id = ${1}`, sql` LIMIT ${2}`]
  for (const built of [
    sql`SELECT a FROM t${where}${limit}`,
    sql`SELECT a FROM t WHERE id = ${1}${limit}`,
    sql`SELECT a FROM t${where}${sql` LIMIT `}${2}`,
  ]) {
    assert.equal(built.text, 'SELECT a FROM t WHERE id = $1 LIMIT $2')
  }
  assert.equal(sql`VALUES${sql.list([sql`(${1})`])}`.text, 'VALUES($1)')
})

test('nothing in a comment is refused', () => {
  assert.equal(sql`/* a /* b */ it's */ SELECT ${1}, 'a'`.params.length, 1)
  assert.equal(sql`SELECT 1 /* \% */ -- \_, a${1}`.params.length, 1)
})

test('a comment at the end of a nested statement hides nothing', () => {
  assert.equal(sql`${sql`DELETE FROM t -- old`} WHERE id = ${1}`.text, 'DELETE FROM t -- old\n WHERE id = $1')
})

test('a backslash that JavaScript would drop is refused', () => {
  assert.throws(() => sql`a LIKE 'tmp\_%'`, /write it twice/)
  assert.throws(() => sql`SELECT '\xZ'`, /write it twice/)
  assert.equal(sql`a LIKE 'tmp\\_%'`.text, "a LIKE 'tmp\\_%'")
})

test('parameters that JSON would empty or turn into null are refused', () => {
  const lost = [
    undefined,
    [() => 1],
    new Map().keys(),
    new Blob([]),
    Promise.resolve(),
    sql`1`,
    [sql`1`],
    new Date(Number.NaN),
  ]
  for (const [at, value] of lost.entries())
    assert.throws(() => partsOf({ text: '', params: [value] }), /Cannot|Invalid time/, `value ${at}`)
  assert.throws(() => partsOf({ text: '', params: new Array(1) }), /undefined/)
  assert.equal(
    partsOf(sql`${[2n ** 62n, null, {}, new Date(0)]}`).params,
    '[[4611686018427387904,null,{},"1970-01-01T00:00:00.000Z"]]',
  )
})

test('a statement from another copy of the package is not sent as JSON', async () => {
  const copy: { sql: typeof sql } = await import(`${import.meta.resolve('./statement.ts')}?copy`)
  assert.throws(() => partsOf(sql`name <> ${copy.sql`owner`}`), /same copy of kvorum/)
})

test('an undefined item of an array is null, as in JSON', () => {
  assert.equal(partsOf(sql`${[1, undefined, new Array(1)]}`).params, '[[1,null,[null]]]')
})

test('every form of query is retried as a read, unless it may write', () => {
  for (const text of ['WITH a AS (SELECT 1) TABLE a;', ' (SELECT 1) UNION SELECT 2', 'VALUES (1)', 'TABLE t'])
    assert.equal(onlyReads(text), true, text)
  for (const text of [
    'WITH a AS (SELECT 1)\nDELETE FROM t',
    "SELECT pg_catalog.SETVAL('s', 5)",
    `SELECT 1${' '.repeat(1_000_000)}; DELETE FROM t`,
  ])
    assert.equal(onlyReads(text), false, text.slice(0, 40))
})
