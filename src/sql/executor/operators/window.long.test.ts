/** Tests of what a comparison with PostgreSQL cannot show of window functions: pauses, work, memory and plans. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CountedSlice } from '../../../testing/counted-slice.ts'
import { definitionsOf } from '../../../testing/queries/direct-select.ts'
import { SqlNode } from '../../../testing/queries/sql-node.ts'
import { fixedStatementContext } from '../../../testing/sql/expressions.ts'
import { tableOf } from '../../../testing/sql/tables.ts'
import { evaluateHoisted } from '../../expression-binder/hoist.ts'
import { inputsOf } from '../../expression-binder/inputs.ts'
import { parse } from '../../parser/parse.ts'
import { planStatement } from '../../planner/plan-statement.ts'
import type { Value } from '../../types/value.ts'
import type { ComputedRow } from '../pipeline/operator.ts'
import { CompiledPlan } from './compile-plan.ts'
import { InMemoryRows, type RowSource } from './row-source.ts'

const table = tableOf(['id', 'g', 'n'].map((name) => ({ name, type: { kind: 'int' } })))
const definitions = definitionsOf(table)

/** Runs a query over `count` rows in slices of `steps` steps. */
function run(text: string, count: number, steps = 1_000) {
  const [parsed] = parse(text)
  assert(parsed?.statement.kind === 'select')
  const inputs = inputsOf(parsed.literals, [])
  const plan = planStatement(parsed.statement.query, {
    definitions,
    namespace: 'app',
    inputs,
    rowsOf: () => count,
  })
  const context = fixedStatementContext()
  const frame = { values: evaluateHoisted(plan.taken, { values: inputs.values, context }), context }
  const tuples = Array.from({ length: count }, (_, id) => {
    const values = [null, id, id >> 7, id % 11 === 0 ? null : (id * 37) % 101]
    return { at: (column: number) => values[column] ?? null }
  })
  const source: RowSource = { rowCount: count, read: (_scan, visit) => new InMemoryRows(tuples, visit) }
  const result = { rows: [] as Value[][], slices: 1, bytes: 0, peakBytes: 0 }
  const take = (bytes: number): void => {
    result.bytes += bytes
    result.peakBytes = Math.max(result.peakBytes, result.bytes)
  }
  const work = new CompiledPlan(plan, inputs).start(
    {
      frame,
      memory: { take },
      batchMemory: { take: () => {} },
      sources: () => source,
      counts: null,
      ready: () => {},
    },
    { add: ({ values }: ComputedRow) => result.rows.push([...values]) > 0, finish: () => true },
  )
  while (work.step(new CountedSlice(steps)) !== 'done') result.slices++
  return result
}

test('P8: results do not depend on where the operator pauses, and all memory is released', () => {
  const calls = ['sum(n)', 'min(n)', 'median(n)', "string_agg(n::TEXT, '')", 'nth_value(id, 20)', 'ntile(3)']
  for (const window of [
    'PARTITION BY g',
    'ORDER BY n',
    'ORDER BY id ROWS BETWEEN 40 PRECEDING AND 3 FOLLOWING EXCLUDE CURRENT ROW',
    'PARTITION BY g ORDER BY n DESC RANGE BETWEEN 30 FOLLOWING AND 60 FOLLOWING',
    'ORDER BY g GROUPS 1 PRECEDING EXCLUDE TIES',
  ]) {
    const text = `SELECT ${calls.map((call) => `${call} OVER w`)} FROM t WINDOW w AS (${window})`
    const whole = run(text, 300, Number.POSITIVE_INFINITY)
    assert.equal(whole.rows.length, 300)
    for (const steps of [2, 3, 17]) {
      const { rows, bytes } = run(text, 300, steps)
      assert.deepEqual([rows, bytes], [whole.rows, 0], `${window} in slices of ${steps}`)
    }
  }
})

test('P8: the operator pauses within the frame of a single row', () => {
  const slicesOf = (call: string, frame: string): number =>
    run(`SELECT ${call} OVER (ORDER BY id ${frame}) FROM t LIMIT 1`, 10_000, 100).slices
  const small = slicesOf('sum(n)', 'ROWS CURRENT ROW')
  assert.ok(slicesOf('sum(n)', 'ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING') > small + 90)
  assert.ok(slicesOf('last_value(n)', 'RANGE BETWEEN CURRENT ROW AND 99999 FOLLOWING') > small + 90)
})

test('running and sliding frames take a bounded number of steps for each row', () => {
  const count = 10_000
  for (const frame of [
    'ROWS UNBOUNDED PRECEDING',
    'ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING',
    'RANGE BETWEEN 2000 PRECEDING AND 2000 FOLLOWING EXCLUDE GROUP',
  ]) {
    for (const call of [
      'count(n)',
      'sum(n)',
      'avg(n::DOUBLE)',
      'avg(n * 0.5)',
      'min(n)',
      'max(n)',
      'stddev(n)',
    ]) {
      const { slices } = run(`SELECT ${call} OVER (ORDER BY id ${frame}) FROM t`, count, count)
      assert.ok(slices < 120, `${call} ${frame}: ${slices} steps for each row`)
    }
  }
})

test('a sliding sum is not affected by a large value that has left its frame', () => {
  const value = "CASE id WHEN 0 THEN 1e30::DOUBLE WHEN 1 THEN 'Infinity' ELSE 0.5 END"
  const { rows } = run(`SELECT sum(${value}) OVER (ORDER BY id ROWS 39 PRECEDING) FROM t`, 100)
  assert.deepEqual(rows.slice(41), Array(59).fill([20]))
})

test('Q11: a partition is charged while it is buffered, and ranks buffer nothing', () => {
  const peakOf = (call: string): number => run(`SELECT n, ${call} FROM t`, 10_000).peakBytes
  assert.ok(peakOf('count(*) OVER ()') > 10_000 * 8)
  assert.ok(peakOf('row_number() OVER ()') < 2_000)
  const text = "string_agg('', 'separator') OVER ()"
  assert.ok(peakOf(text) > peakOf('count(*) OVER ()') + 10_000 * 'separator'.length)
})

async function nodeWithRows(): Promise<SqlNode> {
  const node = new SqlNode()
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY, g INT, n INT)')
  await node.rows('INSERT INTO t VALUES (1, 1, 50), (2, 1, 10), (3, 1, NULL), (4, 2, 20), (5, 2, 90)')
  return node
}

test('aggregates that PostgreSQL lacks as window functions see their frame in sorted order', async () => {
  const rows = await (await nodeWithRows()).rows(
    'SELECT median(n) OVER (ORDER BY id), percentile_disc(n, 0) OVER (ORDER BY id ROWS 2 PRECEDING) FROM t',
  )
  assert.deepEqual(rows.map(String), ['50,50', '30,10', '30,10', '20,10', '35,20'])
})

test('a cached plan that merged two calls is not used for other literals', async () => {
  const node = await nodeWithRows()
  const lastRow = async (a: number, b: number): Promise<unknown> =>
    (
      await node.rows(`SELECT lag(id, ${a}) OVER w, lag(id, ${b}) OVER w FROM t WINDOW w AS (ORDER BY id)`)
    ).at(-1)
  assert.deepEqual([await lastRow(1, 1), await lastRow(1, 2), await lastRow(3, 3)].map(String), [
    '4,4',
    '4,3',
    '2,2',
  ])
})

test('P9: windows share sorts, and only conditions on partition keys move below them', async () => {
  const node = await nodeWithRows()
  const planOf = async (text: string): Promise<string[]> =>
    (await node.rows(`EXPLAIN ${text}`)).map((row) => String(row.at(-1)).replace(/^ *-> |, about .*/g, ''))
  const windows = `SELECT g, n, count(*) OVER (PARTITION BY g) AS a, rank() OVER (PARTITION BY g ORDER BY n) AS b,
    sum(n) FILTER (WHERE id > 1) OVER (PARTITION BY g ORDER BY n ROWS 1 PRECEDING EXCLUDE TIES) AS c FROM t`
  assert.deepEqual(await planOf(`SELECT * FROM (${windows}) q WHERE g = 1 AND n > 5`), [
    'Filter (q.n > 5)',
    'Window COUNT(*) over (PARTITION BY t.g)',
    'Window RANK(), SUM(t.n) FILTER (WHERE (t.id > 1)) ROWS BETWEEN 1 PRECEDING AND CURRENT ROW EXCLUDE TIES' +
      ' over (PARTITION BY t.g ORDER BY t.n)',
    'Sort by t.g, t.n',
    'Filter (t.g = 1)',
    'Scan "default".t',
  ])
  assert.deepEqual(
    await planOf('SELECT row_number() OVER (ORDER BY id DESC) FROM t ORDER BY id DESC LIMIT 2'),
    ['Limit 2', 'Window ROW_NUMBER() over (ORDER BY id DESC)', 'Scan "default".t, backwards'],
  )
})

test('a chain of windows is refused before it can overflow the stack', async () => {
  const node = await nodeWithRows()
  const call = (_none: unknown, i: number): string =>
    `sum(n + 1) FILTER (WHERE n > 0) OVER (ORDER BY id + ${i})`
  const query = (length: number): string => `SELECT ${Array.from({ length }, call)} FROM t`
  assert.deepEqual((await node.rows(query(120))).at(-1), Array(120).fill(174))
  await assert.rejects(node.rows(query(490)), { code: 'TOO_DEEP' })
})
