/** Tests of the analysis of conditions for the planner, and of how aggregates consume rows. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CountedSlice } from '../../testing/counted-slice.ts'
import { boundExpression, frameOf } from '../../testing/sql/expressions.ts'
import { compileAccumulator } from '../expression/accumulate.ts'
import type { Aggregate } from '../functions/aggregate.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Tuple, Value } from '../types/value.ts'
import { comparisonOf, conjunctsOf, isSameExpression } from './conditions.ts'
import type { StatementInputs } from './inputs.ts'
import type { NameScope } from './scope.ts'

/** Columns a INT, b TEXT, c DECIMAL(10, 2). */
const COLUMNS: Readonly<Record<string, SqlType>> = {
  a: { kind: 'int' },
  b: { kind: 'text' },
  c: { kind: 'decimal', precision: 10, scale: 2 },
}

function scopeWith(aggregates: Aggregate[]): (inputs: StatementInputs) => NameScope {
  const names = Object.keys(COLUMNS)
  return (inputs) => ({
    column: (_table, name) => {
      const type = COLUMNS[name]
      return type === undefined ? null : { kind: 'column', type, column: names.indexOf(name) }
    },
    columnNames: () => names,
    inputs,
    aggregate: (aggregate) => {
      aggregates.push(aggregate)
      return { kind: 'column', type: aggregate.type, column: 100 + aggregates.length - 1 }
    },
  })
}

const scope = scopeWith([])

test('conditions come apart, and no cast stands around a column', () => {
  const { expression } = boundExpression(
    "a BETWEEN 1 AND 5 AND (b = 'x' AND a IN (1, 2)) AND c > 1.5 AND b = 3",
    [],
    scope,
  )
  const found = conjunctsOf(expression).map((each) => comparisonOf(each))
  assert.deepEqual(
    found.map((each) => each?.operator),
    ['>=', '<=', '=', 'in', '>', '='],
  )
  assert.ok(found.every((each) => each?.left.kind === 'column'))
  assert.deepEqual(found[5]?.right[0]?.type, { kind: 'text' })
  assert.equal(comparisonOf(boundExpression('a IS NULL', [], scope).expression)?.operator, 'is null')
  assert.equal(comparisonOf(boundExpression('a IS NULL OR a = 1', [], scope).expression), null)
})

test('expressions are the same when their values are', () => {
  const { expression, inputs } = boundExpression('a % 2 = a % 2', [], scope)
  const comparison = comparisonOf(expression)
  assert.ok(comparison !== null && comparison.right[0] !== undefined)
  assert.ok(isSameExpression(comparison.left, comparison.right[0], inputs))
  assert.ok(!isSameExpression(comparison.left, comparison.right[0]))
})

test('unknown columns are answered with the nearest known', () => {
  assert.throws(() => boundExpression('bb', [], scope), {
    message: 'column "bb" does not exist',
    hint: 'did you mean b?',
  })
  assert.throws(() => boundExpression('a = "hello"', [], scope), {
    hint: "string literals use single quotes: 'hello'",
  })
})

const ROWS: readonly (readonly Value[])[] = [
  [1, 'x', { units: 150n, scale: 2 }],
  [2, 'y', { units: 250n, scale: 2 }],
  [2, null, null],
  [null, 'x', { units: 1n, scale: 2 }],
]

function aggregated(text: string): Value {
  const aggregates: Aggregate[] = []
  const { inputs } = boundExpression(text, [], scopeWith(aggregates))
  const [aggregate] = aggregates
  assert.ok(aggregate !== undefined)
  const accumulator = compileAccumulator(aggregate)
  const state = accumulator.start()
  const frame = frameOf(inputs)
  for (const values of ROWS) {
    const row: Tuple = { at: (column) => values[column] as Value }
    accumulator.add(state, row, frame)
  }
  let slices = 1
  while (!accumulator.finish(state, new CountedSlice(1))) slices++
  assert.ok(slices < 50)
  return state.result()
}

test('aggregates leave out NULLs, and know DISTINCT, FILTER and ORDER BY', () => {
  const wanted: Readonly<Record<string, Value>> = {
    'COUNT(*)': 4,
    'COUNT(a)': 3,
    'COUNT(DISTINCT a)': 2,
    'COUNT(*) FILTER (WHERE a = 2)': 2,
    'SUM(a)': 5,
    'SUM(DISTINCT a)': 3,
    'SUM(c)': { units: 401n, scale: 2 },
    'AVG(a)': 5 / 3,
    'AVG(c)': { units: 13_366_666_666_666_667n, scale: 16 },
    'MIN(b)': 'x',
    'MAX(a)': 2,
    "STRING_AGG(b, ',')": 'x,y,x',
    "STRING_AGG(b, ',' ORDER BY b DESC)": 'y,x,x',
    "STRING_AGG(DISTINCT b, ',' ORDER BY b)": 'x,y',
    'JSON_AGG(a ORDER BY a)': '[1,2,2,null]',
    'BOOL_AND(a > 1)': false,
    'BOOL_OR(a > 1)': true,
    'BIT_OR(a)': 3,
    'VAR_POP(a)': 2 / 9,
    'SUM(a) FILTER (WHERE false)': null,
  }
  for (const [text, value] of Object.entries(wanted)) {
    const found = aggregated(text)
    if (typeof value === 'number' && typeof found === 'number')
      assert.ok(Math.abs(found - value) < 1e-12, text)
    else assert.deepEqual(found, value, text)
  }
})

test('aggregates are refused where there are no groups', () => {
  assert.throws(() => boundExpression('SUM(1)'), { message: 'aggregate function sum is not allowed here' })
  assert.throws(() => boundExpression('SUM(SUM(a))', [], scope), {
    message: 'aggregate function sum is not allowed here',
  })
})
