/** The patterns of regular expressions under a collation with a locale, whose letters its classes then have (D18). */

import type { Expression } from '../expression/expression.ts'
import { MARKED_PATTERN, markedPattern } from '../functions/regex-classes.ts'
import { defaultCollation } from '../schema/collations.ts'
import { TEXT } from '../types/sql-type.ts'
import { mergedCollation } from './collation.ts'
import { numberFor } from './function-choice.ts'
import type { StatementInputs } from './inputs.ts'

const MATCHING = /^(?:!?~\*?|regexp_\w+|substring)$/

/** The arguments of a resolved call. They stay the same unless it matches such a pattern. */
export function withLocalePattern(
  name: string,
  args: readonly Expression[],
  inputs: StatementInputs,
): readonly Expression[] {
  const [text, pattern] = args
  if (text?.type.kind !== 'text' || pattern?.type.kind !== 'text' || !MATCHING.test(name)) return args
  if (inputs.environment.dialect !== 'postgres') return args
  const { order = '' } = mergedCollation(args).collation ?? defaultCollation(inputs) ?? {}
  if (order === '' || numberFor(markedPattern, args, inputs) === 0) return args
  const provider: Expression = {
    kind: 'constant',
    type: TEXT,
    value: order.includes('icu:') ? 'icu' : 'libc',
  }
  return args.with(1, { kind: 'call', type: TEXT, function: MARKED_PATTERN, args: [pattern, provider] })
}

/** Undoes that for the pattern. */
export function unmarked(pattern: Expression): Expression {
  return pattern.kind === 'call' && pattern.function === MARKED_PATTERN
    ? (pattern.args[0] as Expression)
    : pattern
}
