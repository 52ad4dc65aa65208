/** Tests of Q11: planning takes work in proportion to the text, its limit spares ordinary queries, and plans count. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CostMeter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlTokens } from '../../sql/parser/lexer.ts'
import { ParseCache } from '../../sql/parser/parse-cache.ts'
import { EXPENSIVE_SCHEMA, LARGE_PLANS, list } from '../../testing/queries/expensive-queries.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { PlanCache } from '../plan-cache.ts'

const node = new SqlNode()
await node.rows(EXPENSIVE_SCHEMA)

const sums = (size: number): string => list(size, (at) => `k + ${at}`)

const LISTS: Readonly<Record<string, (size: number) => string>> = {
  aggregates: (size) => `SELECT ${list(size, (at) => `SUM(k + ${at})`)} FROM one`,
  'grouping keys': (size) => `SELECT ${sums(size)} FROM one GROUP BY ${sums(size)}`,
  'sort keys': (size) => `SELECT DISTINCT ${sums(size)} FROM one ORDER BY ${sums(size)}`,
  'sort keys by name': (size) => `SELECT ${list(size, () => 'k')} FROM one ORDER BY ${list(size, () => 'k')}`,
  'window calls': (size) => `SELECT ${list(size, (at) => `SUM(k + ${at}) OVER ()`)} FROM one`,
  'set-returning functions': (size) => `SELECT ${list(size, (at) => `generate_series(${at}, k)`)} FROM one`,
}

for (const [name, textOf] of Object.entries(LISTS)) {
  test(`Q11: ${name} are not compared pairwise`, async (t) => {
    let cost = 0
    const { charge } = CostMeter.prototype
    t.after(() => {
      CostMeter.prototype.charge = charge
    })
    CostMeter.prototype.charge = (units) => {
      cost += units
    }
    const costOf = async (size: number): Promise<number> => {
      cost = 0
      await node.rows(textOf(size))
      return cost
    }
    const [small, large] = [await costOf(100), await costOf(1_000)]
    assert.ok(large < 12 * small, `${large}, compared with ${small}`)
  })
}

test('Q11: the limit on planning covers long expressions, and features that need no second table', async () => {
  const deep = LARGE_PLANS['chained deep WITH queries']?.(100) ?? ''
  await assert.rejects(node.rows(deep), { code: 'STATEMENT_TOO_COMPLEX' })
  for (const text of [
    `SELECT ARRAY[${list(3_000, (at) => `generate_series(${at}, k)`)}] FROM one`,
    `SELECT ${list(1_000, (at) => `(SELECT ${at})`)}`,
    `SELECT RANK() OVER () FROM one WHERE ${list(15_000, (at) => `k = ${at}`, ' OR ')}`,
    `SELECT 1 FROM wide GROUP BY ${sums(500)}, CUBE (${list(10, (at) => `c${at}`)})`,
  ]) {
    await assert.rejects(node.rows(text), { code: 'PLAN_TOO_COMPLEX' }, text.slice(0, 40))
  }
})

test('Q11: the limit on planning spares a query on one table, and a join with the longest list', async () => {
  const conditions = list(15_000, (at) => `k = ${at}`, ' OR ')
  assert.deepEqual(await node.rows(`SELECT k FROM one WHERE ${conditions}`), [[1]])
  const keys = list(limits.sqlParameters, String)
  const join = 'SELECT a.k FROM one a JOIN one b ON a.k = b.k WHERE a.k'
  assert.deepEqual(await node.rows(`${join} IN (${keys})`), [[1]])
  assert.deepEqual(await node.rows(`${join} = ANY($1)`, `{${keys}}`), [[1]])
  assert.deepEqual(await node.rows(`SELECT k FROM (TABLE one) a WHERE k IN (${keys})`), [[1]])
})

test('Q11: the constants of a subquery do not each repeat a long chain of guards', async () => {
  const guards = list(99, (at) => `1 = ${at + 2}`, ' OR ')
  const subquery = `SELECT k FROM one WHERE k IN (${list(8_000, (at) => `1 + ${at}`)})`
  assert.deepEqual(await node.rows(`SELECT k FROM one WHERE ${guards} OR k IN (${subquery})`), [[1]])
})

test('Q11: a row before IN is charged each time that it is bound', async () => {
  let condition = 'k = 1'
  for (let depth = 0; depth < 17; depth++) condition = `(${condition}, k) IN ((true, 1), (false, 2))`
  // The unknown column would end the statement after all that work, and before any later charge.
  await assert.rejects(node.rows(`SELECT ${condition}, missing FROM one`), { code: /^(CPU|MEMORY)_LIMIT$/ })
  const pairs = list(5_000, (at) => `(${at}, ${at})`)
  assert.deepEqual(await node.rows(`SELECT k FROM one WHERE (k, k + 0) IN (${pairs})`), [[1]])
})

test('Q11: long expressions count for the plan cache', async (t) => {
  const empty = new SqlNode()
  await empty.rows('CREATE TABLE one (k INT PRIMARY KEY)')
  const get = t.mock.method(PlanCache.prototype, 'get')
  const planOf = async (at: number): Promise<unknown> => {
    await empty.rows(`SELECT GREATEST(${list(900, () => 'k', ',')}) AS a${at} FROM one`)
    return get.mock.calls.at(-1)?.result?.plan
  }
  const cached = await planOf(0)
  assert.ok((await planOf(0)) === cached, 'the plan is cached')
  for (let at = 1; at < 100; at++) await planOf(at)
  assert.ok((await planOf(0)) !== cached, 'the cache was emptied')
})

test('Q11: the parser keeps fewer long statements than short ones', () => {
  const keepsFirst = (length: number): boolean => {
    const cache = new ParseCache()
    const tokens = new SqlTokens()
    for (let at = 0; at < 500; at++) {
      tokens.read(`a${at}`.padEnd(length))
      cache.add(tokens.text, [], tokens)
    }
    tokens.read('a0'.padEnd(length))
    return typeof cache.find(tokens) !== 'string'
  }
  assert.deepEqual([keepsFirst(100), keepsFirst(limits.sqlShapeLength)], [true, false])
})
