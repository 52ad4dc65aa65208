/** Tests that a printed expression parses back with the same meaning. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { boundExpression, frameOf, outcomeOf } from '../../testing/sql/expressions.ts'
import { randomExpressions, randomRow, TYPES } from '../../testing/sql/random-expressions.ts'
import type { Expression } from '../expression/expression.ts'
import type { StatementInputs } from '../expression-binder/inputs.ts'
import type { NameScope } from '../expression-binder/scope.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { printExpression, printText } from './expression.ts'

/** Columns c0, c1 … of all types. */
function scope(inputs: StatementInputs): NameScope {
  return {
    column: (_table, name) => {
      const column = Number(name.slice(1))
      const type = TYPES[column]
      return type === undefined ? null : { kind: 'column', type, column }
    },
    columnNames: () => [],
    inputs,
    aggregate: null,
  }
}

const nameOf = (column: number): string => `c${column}`

/** It has no syntax of its own. It is printed as CAST, which rounds a fraction instead of refusing it. */
function hasAssignmentCast(expression: Expression): boolean {
  if (expression.kind !== 'call') return false
  return expression.function === FUNCTION.castWhole || expression.args.some(hasAssignmentCast)
}

test('what is printed is read back as the same', () => {
  for (const text of [
    `(c1 > 0)`,
    `SNOWFLAKE_ID()`,
    `'it''s'`,
    `((c1 IS NULL) OR (NOT (c6 LIKE 'a%' ESCAPE '!')))`,
    `CASE WHEN (c1 = 1) THEN 'a' ELSE 'b' END`,
    `CAST(c6 AS DECIMAL(10, 2))`,
    `(c9 + INTERVAL '1 day')`,
    `EXTRACT('year' FROM c9)`,
    `(c1 IN (1, 2, -3))`,
  ]) {
    const { expression, inputs } = boundExpression(text, [], scope)
    assert.equal(printExpression(expression, inputs.values, nameOf), text.replace('-3', '(- 3)'))
  }
  assert.equal(printText('a\n\\'), "E'a\\u000a\\\\'")
})

test('random expressions mean the same when they are read back', () => {
  const random = new SeededRandom(11)
  for (let round = 0; round < 15; round++) {
    const row = randomRow(random)
    for (const expression of randomExpressions(random, 40)) {
      if (hasAssignmentCast(expression)) continue
      const text = printExpression(expression, [], nameOf)
      const again = boundExpression(text, [], scope)
      const [found, wanted] = [again.expression, expression].map((each) =>
        outcomeOf(each, row, frameOf(again.inputs)),
      )
      assert.equal(found, wanted, text)
    }
  }
})
