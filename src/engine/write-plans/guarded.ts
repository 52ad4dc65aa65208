/**
 * Guarded evaluation of expressions at apply. A bug in the evaluator must not crash every node, again and again as each
 * replays the same log. It fails the statement instead, on all replicas alike.
 */

import { CostLimitExceeded } from '../../protocol/cost-meter.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { compile } from '../../sql/expression/compile.ts'
import type { Evaluate, Expression } from '../../sql/expression/expression.ts'

export function compileGuarded(expression: Expression): Evaluate {
  const evaluate = compile(expression)
  // A plain lookup cannot fail.
  if (expression.kind !== 'call') return evaluate
  return (row, frame) => {
    try {
      return evaluate(row, frame)
    } catch (error) {
      if (error instanceof CostLimitExceeded) throw error
      // Texts of other errors differ between versions of Node.
      throw error instanceof SqlFailure ? error : new SqlFailure('INTERNAL')
    }
  }
}
