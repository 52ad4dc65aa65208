/** Unicode normalization. It uses the runtime's tables, so replicas never evaluate it (Q2). */

import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { StatementContext } from '../../expression/expression.ts'
import { shortened } from '../../types/value.ts'
import { define, type SqlFunction, strictInContext } from '../function.ts'

/** The runtime sorts a run of combining marks in quadratic time. Two halfwidth letters decompose into marks. */
const MARK_RUNS = /[\uff9e-\uff9f\p{M}]{8,}/gu
const STEPS_PER_PAIR = 4

function normalize(context: StatementContext, text: string, form = 'NFC'): string {
  if (!/^nfk?[cd]$/i.test(form))
    throw new SqlFailure('INVALID_ARGUMENT', [`invalid normalization form: ${shortened(form)}`])
  let steps = 0
  for (const [run] of text.matchAll(MARK_RUNS)) steps += STEPS_PER_PAIR * run.length ** 2
  if (steps > limits.sqlCallSteps) throw new SqlFailure('CALL_TOO_SLOW', ['normalize'])
  context.spend?.(steps)
  return text.normalize(form.toUpperCase())
}

function isNormalized(context: StatementContext, text: string, form?: string): boolean {
  return normalize(context, text, form) === text
}

/** One character can decompose into 18. */
const TRAITS = { isFrozen: false, steps: { call: 1_000, character: 100 } } as const

export const normalizationFunctions: readonly SqlFunction[] = [
  define(4640, 'normalize', 'text [text] -> text', strictInContext(normalize), TRAITS),
  define(4641, 'is_normalized', 'text [text] -> boolean', strictInContext(isNormalized), TRAITS),
]
