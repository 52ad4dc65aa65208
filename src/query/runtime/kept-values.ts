/** Kept values (Q11): the memory of the text, parameters and constants that a statement has while it runs. */

import type { ParameterValue } from '../../api/sql.ts'
import { limits } from '../../protocol/limits.ts'
import type { Expression } from '../../sql/expression/expression.ts'
import { isList, type Value } from '../../sql/types/value.ts'
import { sizeOfValue } from '../../sql/types/value-codec.ts'

/** Less than this is not counted while a statement runs, so that point statements work even if the pool is full. */
export const SMALL_VALUES_BYTES = 16 * 1024
/** The memory of a syntax tree for each character, and the size from which that of a message is counted. */
const SYNTAX_BYTES = 32
export const COUNTED_BYTES = 256 * 1024
const SET_ENTRY_BYTES = 32

/** The tokens of a text are limited, so what makes it longer than a definition can be is mostly its literals. */
export function syntaxBytesOf(length: number): number {
  const dense = Math.min(length, limits.sqlDefinitionBytes)
  return SYNTAX_BYTES * dense + (length - dense)
}

/** = ANY keeps a set of the elements of an array, whose keys may be copies. */
function bytesOfValue(value: Value): number {
  const bytes = sizeOfValue(value)
  if (!isList(value)) return bytes
  const hasCopies = value.some((item) => typeof item === 'object' && item !== null)
  return (hasCopies ? 2 : 1) * bytes + SET_ENTRY_BYTES * value.length
}

export function bytesOfParameters(parameters: readonly ParameterValue[]): number {
  let bytes = 0
  for (const parameter of parameters) {
    if (typeof parameter !== 'object' || parameter === null) bytes += sizeOfValue(parameter)
    else if ('value' in parameter) bytes += bytesOfValue(parameter.value)
    else if ('json' in parameter) bytes += sizeOfValue(parameter.json)
  }
  return bytes
}

/** `values` are the results of the hoisted expressions `taken`. A plain literal or parameter is not a copy. */
export function bytesOfConstants(taken: readonly Expression[], values: readonly Value[]): number {
  let bytes = 0
  for (let at = 0; at < taken.length; at++)
    if (taken[at]?.kind !== 'value') bytes += bytesOfValue(values[at] ?? null)
  return bytes
}
