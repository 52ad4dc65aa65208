/** Unicode normalization. It uses the runtime's tables, so replicas never evaluate it (Q2). */

import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { StatementContext } from '../../expression/expression.ts'
import { shortened } from '../../types/value.ts'
import { define, type SqlFunction, strictInContext } from '../function.ts'
import { isNormalizable } from '../letters.ts'

/** The runtime sorts a run of combining marks in quadratic time. Two halfwidth letters decompose into marks. */
const MARK_RUNS = /[\uff9e-\uff9f\p{M}]{8,}/gu
const STEPS_PER_PAIR = 4
/** Unassigned characters split the text into parts, each of which is a call into the runtime. */
const STEPS_PER_PART = 250

function normalize(context: StatementContext, text: string, form = 'NFC'): string {
  if (!/^nfk?[cd]$/i.test(form))
    throw new SqlFailure('INVALID_ARGUMENT', [`invalid normalization form: ${shortened(form)}`])
  let steps = 0
  const spend = (more: number): void => {
    steps += more
    if (steps > limits.sqlCallSteps) throw new SqlFailure('CALL_TOO_SLOW', ['normalize'])
    context.spend?.(more)
  }
  for (const [run] of text.matchAll(MARK_RUNS)) spend(STEPS_PER_PAIR * run.length ** 2)
  return normalizeKnown(text, form.toUpperCase(), spend)
}

/** Unicode never changes the normal forms of assigned characters, so every runtime agrees on those of version 14. */
function normalizeKnown(text: string, form: string, spend: (steps: number) => void): string {
  const parts: string[] = []
  for (let at = 0, isKnown = true; at < text.length; isKnown = !isKnown) {
    spend(STEPS_PER_PART)
    const start = at
    while (at < text.length) {
      const point = text.codePointAt(at) as number
      if (isNormalizable(point) !== isKnown) break
      at += point > 0xffff ? 2 : 1
    }
    const run = text.slice(start, at)
    parts.push(isKnown ? run.normalize(form) : run)
  }
  return parts.join('')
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
