/** Tests that every SQL function in a write plan is charged for its input, wherever that comes from. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { limits } from '../../protocol/limits.ts'
import type { Expression } from '../../sql/expression/expression.ts'
import { characterSteps } from '../../sql/functions/costs.ts'
import type { ParameterType } from '../../sql/functions/function.ts'
import { parameterAt } from '../../sql/functions/function.ts'
import { FUNCTION } from '../../sql/functions/function-numbers.ts'
import { allFunctions } from '../../sql/functions/function-table.ts'
import type { TypeKind } from '../../sql/types/sql-type.ts'
import type { Value } from '../../sql/types/value.ts'
import { fixedStatementContext } from '../../testing/sql/expressions.ts'
import { randomValue } from '../../testing/sql/random-values.ts'
import { compileGuarded } from './guarded.ts'

/** The longest text that an INSERT can carry. */
const LONGEST = limits.sqlDefinitionBytes
/** Functions that can return without reading their text. */
const LAZY = ['and', 'or', 'case', 'case of', 'pg_typeof']

/** Given as a parameter. */
function kindOf(parameter: ParameterType): TypeKind {
  if (parameter === 'any' || parameter === 'shown' || parameter === 'same') return 'text'
  return parameter === 'whole' ? 'int' : (parameter as TypeKind)
}

function longest(kind: TypeKind, length: number): Value | undefined {
  if (kind === 'text') return ' '.repeat(length)
  if (kind === 'json') return `"${'a'.repeat(length - 2)}"`
  return kind === 'bytes' ? Buffer.alloc(length) : undefined
}

test('Q8: each function is charged for the longest text that it takes, and takes none that is longer', () => {
  const random = new SeededRandom(5)
  let tried = 0
  for (const { number, name, isFrozen, signatures } of allFunctions) {
    if (!isFrozen || LAZY.includes(name)) continue
    for (const signature of signatures) {
      const most = Math.min(LONGEST, Math.floor(limits.sqlCallSteps / characterSteps(number)))
      const kinds = Array.from({ length: signature.required }, (_none, at) =>
        kindOf(parameterAt(signature, at)),
      )
      const at = kinds.findIndex((kind) => longest(kind, 2) !== undefined)
      if (at === -1) continue
      const isColumn = random.below(2) === 0
      const args = kinds.map((kind, index): Expression => {
        const type = { kind, precision: 9, scale: 2, dimensions: 3 } as Expression['type']
        return index === at && isColumn ? { kind: 'column', type, column: 0 } : { kind: 'value', type, index }
      })
      const evaluate = compileGuarded({ kind: 'call', type: { kind: 'int' }, function: number, args })
      const run = (length: number): number => {
        const text = longest(kinds[at] as TypeKind, length) as Value
        const values = args.map((arg, index) =>
          index === at ? text : (longest(arg.type.kind, 3) ?? randomValue(random, arg.type)),
        )
        let counted = 0
        const spend = (steps: number): void => {
          counted += steps
        }
        const hasText = (_column: number, wanted: string): boolean => text === wanted
        try {
          evaluate({ at: () => text, hasText }, { values, context: { ...fixedStatementContext(), spend } })
        } catch (error) {
          // A function may reject this text as invalid input.
          const { code } = error as { readonly code?: string }
          if (code === 'TEXT_TOO_LONG_FOR' || code === 'INTERNAL') throw error
        }
        return counted
      }
      // A comparison of a column with a value checks the lengths first.
      const isCompared = isColumn && number === FUNCTION.equal
      assert.ok(run(most) >= (isCompared ? 1 : most * characterSteps(number)), `${name} ${signature.text}`)
      if (most < LONGEST) assert.throws(() => run(most + 1), { code: 'TEXT_TOO_LONG_FOR' }, name)
      tried++
    }
  }
  assert.ok(tried > 70, `${tried} signatures`)
})
