/** Tests that expressions keep their meaning when encoded, in every version, and when hoist() extracts parts. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import {
  boundExpression,
  decodeExpression,
  encodeExpression,
  fixedStatementContext,
  outcomeOf,
} from '../../testing/sql/expressions.ts'
import {
  functionsCalled,
  GOLDEN_CALLS,
  GOLDEN_POSTGRES_CALLS,
  goldenCalls,
  goldenLine,
  goldenPostgresFunctions,
  runGoldenCall,
} from '../../testing/sql/golden-calls.ts'
import { randomExpressions, randomRow } from '../../testing/sql/random-expressions.ts'
import { CLASSIC, POSTGRES } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { evaluateHoisted, hoist } from '../expression-binder/hoist.ts'
import type { StatementInputs } from '../expression-binder/inputs.ts'
import { emptyScope, type NameScope } from '../expression-binder/scope.ts'
import { allFunctions } from '../functions/function-table.ts'
import { compile } from './compile.ts'
import type { EvalFrame, Expression } from './expression.ts'

for (const [environment, path, functions] of [
  [CLASSIC, GOLDEN_CALLS, allFunctions],
  [POSTGRES, GOLDEN_POSTGRES_CALLS, goldenPostgresFunctions],
] as const) {
  const golden = goldenCalls(path)

  test(`Q2: ${environment.dialect} programs of the log mean what they meant when they were written`, () => {
    const open = golden
      .filter(({ encoded }) => encoded === '')
      .map(({ text }) => goldenLine(text, environment))
    assert.deepEqual(open, [], `Lines of ${path} are to be completed so:\n${open.join('\n')}`)
    for (const call of golden) assert.equal(runGoldenCall(call), call.outcome, call.text)
  })

  test(`Q2: every ${environment.dialect} function that may stand in a program has a golden call`, () => {
    const seen = new Set(golden.flatMap(({ encoded }) => functionsCalled(encoded)))
    const missing = functions.filter(({ number, isFrozen }) => isFrozen && !seen.has(number))
    assert.deepEqual(
      missing.map(({ name, number }) => `${number} ${name}`),
      [],
      `Write an expression with each of them into ${path}, and run this again`,
    )
  })
}

test('Q19: expressions of all functions give the same after their bytes were read', () => {
  const random = new SeededRandom(4)
  for (let round = 0; round < 20; round++) {
    const row = randomRow(random)
    for (const expression of randomExpressions(random, 50)) {
      const read = decodeExpression(encodeExpression(expression))
      assert.deepEqual(read, expression)
      const [first, second] = [expression, read].map((each) => outcomeOf(each, row, frame([])))
      assert.equal(second, first, JSON.stringify(expression))
    }
  }
})

test('Q2: what is taken out of an expression changes nothing', () => {
  const random = new SeededRandom(5)
  for (let round = 0; round < 20; round++) {
    const row = randomRow(random)
    const values = Array.from({ length: 20 }, (_, column) => row.at(column))
    for (const expression of randomExpressions(random, 50)) {
      const mixed = withValues(expression, random)
      const taken: Expression[] = []
      const hoisted = hoist(mixed, taken)
      const wanted = outcomeOf(mixed, row, frame(values))
      let found: string
      try {
        found = outcomeOf(hoisted, row, frame(evaluateHoisted(taken, frame(values))))
      } catch (error) {
        if (!(error instanceof SqlFailure)) throw error
        // An error that every row would raise may be raised before the first row.
        continue
      }
      assert.equal(found, wanted, JSON.stringify(expression))
    }
  }
})

/** Replaces some columns with values that give the same result. */
function withValues(expression: Expression, random: SeededRandom): Expression {
  if (expression.kind === 'column' && random.below(2) === 0) {
    return { kind: 'value', type: expression.type, index: expression.column }
  }
  if (expression.kind !== 'call') return expression
  return { ...expression, args: expression.args.map((arg) => withValues(arg, random)) }
}

function frame(values: EvalFrame['values']): EvalFrame {
  return { values, context: fixedStatementContext() }
}

test('what a condition without columns has decided is not computed behind it', () => {
  const scope = (inputs: StatementInputs): NameScope => ({
    ...emptyScope(inputs),
    column: () => ({ kind: 'column', type: { kind: 'int' }, column: 1 }),
  })
  for (const [text, parameter, wanted] of [
    [`$1 = '' OR id = CAST($1 AS INT)`, '', true],
    [`$1 = '' OR id = CAST($1 AS INT)`, '7', true],
    [`$1 = '' OR id = CAST($1 AS INT)`, '8', false],
    [`$1 <> '' AND id = CAST($1 AS INT)`, '', false],
    [`$1 <> '' AND (id = 1 OR id = CAST($1 AS INT))`, '', false],
  ] as const) {
    const { expression, inputs } = boundExpression(text, [parameter], scope)
    const taken: Expression[] = []
    const hoisted = hoist(expression, taken)
    const values = evaluateHoisted(taken, frame(inputs.values))
    assert.equal(compile(hoisted)({ at: () => 7 }, frame(values)), wanted, text)
  }
})

test('an expression that replicas could not read is not written', () => {
  let deep: Expression = { kind: 'value', type: { kind: 'int' }, index: 0 }
  for (let i = 0; i < 5_000; i++) deep = { kind: 'call', type: { kind: 'int' }, function: 35, args: [deep] }
  assert.throws(() => encodeExpression(deep), { code: 'PROGRAM_TOO_LARGE' })
})
