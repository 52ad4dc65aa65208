/** The choice of the function that evaluates a call, where that depends on its pattern (see FunctionChoice). */

import { limits } from '../../protocol/limits.ts'
import type { Expression } from '../expression/expression.ts'
import type { SqlFunction } from '../functions/function.ts'
import { CASTS } from '../functions/function-numbers.ts'
import { postgresTypeText } from '../types/postgres/builtin-types.ts'
import type { Value } from '../types/value.ts'
import { assume, type StatementInputs } from './inputs.ts'

/** Units of the cost meter for inspecting each block of characters of a pattern. */
const [PATTERN_BLOCK, PATTERN_BLOCK_COST] = [256, 250_000]
const patternBlocks = (value: Value): number =>
  Math.ceil(Math.min(String(value).length, limits.sqlJsonPathLength) / PATTERN_BLOCK)
/** A cast to one of these does not change what a pattern means. */
const KEEPING_TEXT = ['text', 'character varying', 'jsonpath']

export function numberFor(
  { bindsAs, number }: SqlFunction,
  args: readonly Expression[],
  inputs: StatementInputs,
): number {
  if (bindsAs === undefined) return number
  const [{ clusterVersion }, count] = [inputs.environment, args.length]
  const choose = (value: Value): number =>
    bindsAs(typeof value === 'string' ? value : null, clusterVersion, count)
  let pattern = args[1]
  while (
    pattern?.kind === 'call' &&
    CASTS.has(pattern.function) &&
    KEEPING_TEXT.includes(postgresTypeText(pattern.type))
  )
    pattern = pattern.args[0]
  if (pattern?.kind !== 'value' || pattern.isOuter === true) return choose(null)
  // Each use of the plan repeats the choice, so it must not serve longer patterns than were charged for.
  inputs.meter.charge(PATTERN_BLOCK_COST * Number(assume(inputs, pattern.index, patternBlocks)))
  return assume(inputs, pattern.index, choose) as number
}
