/** Calls keep their released function where it is right, and get a newer one elsewhere. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { boundExpression } from '../../testing/sql/expressions.ts'
import { POSTGRES } from '../environment.ts'
import type { CallExpression, Expression } from '../expression/expression.ts'
import { isStored, testOfInputs } from '../planner/index-matching.ts'
import { TEXT } from '../types/sql-type.ts'

test('Q2: the function of a call follows from its pattern', () => {
  for (const [text, wanted] of [
    [`'1'::jsonb @? '$.a'`, 1370],
    [`'1'::jsonb @? ('$.' || 'a')`, 1370],
    [`'1'::jsonb @? '$ ? (@ > 1)'`, 3310],
    [`'1'::jsonb @? '$ like_regex "a"'`, 3311],
    [`to_timestamp('1', 'US')`, 1582],
    [`to_timestamp('1', 'FF3')`, 3333],
  ] as const) {
    const call = boundExpression(text, [], undefined, POSTGRES).expression as CallExpression
    assert.equal(call.function, wanted, text)
  }
})

test('an index that holds its JSON path as written text still matches', () => {
  const { expression, inputs } = boundExpression(`'1'::jsonb @? '$.a'`, [], undefined, POSTGRES)
  const call = expression as CallExpression
  const column: Expression = { kind: 'column', type: { kind: 'jsonb' }, column: 1 }
  const query = { ...call, args: [column, ...call.args.slice(1)] }
  const stored: Expression = {
    ...call,
    function: 1370,
    args: [column, { kind: 'value', type: TEXT, index: 0 }],
  }
  const matches = (path: string): boolean =>
    isStored(query, { expression: stored, values: [path] }, testOfInputs(inputs, null))
  assert.deepEqual(['$.a', '$.b'].map(matches), [true, false])
})
