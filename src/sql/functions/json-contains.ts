/** JSON containment operators: @> and <@. */

import {
  exactNumber,
  isJsonObject,
  type Json,
  JsonNumber,
  readJson,
  writeJson,
} from '../../lib/exact-json.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Evaluate } from '../expression/expression.ts'
import { type CompileCall, define, type SqlFunction } from './function.ts'
import { rememberingLast } from './last-result.ts'

/** Non-scalar array elements are searched for one by one, so the number of steps is limited. */
class Search {
  steps = 0

  /** An object or array contains another if it has all of the other's members or elements, in any order. */
  contains(whole: Json, part: Json): boolean {
    if (++this.steps > limits.sqlJsonSteps) throw new SqlFailure('JSON_TOO_LARGE', [`${limits.sqlJsonSteps}`])
    if (Array.isArray(whole) && Array.isArray(part)) return this.#containsElements(whole, part)
    if (isJsonObject(whole) && isJsonObject(part)) {
      return Object.keys(part).every(
        (key) => Object.hasOwn(whole, key) && this.contains(whole[key] as Json, part[key] as Json),
      )
    }
    if (typeof whole !== 'object' && typeof part !== 'object') return whole === part
    return isScalar(whole) && isScalar(part) && scalarKey(whole) === scalarKey(part)
  }

  #containsElements(whole: readonly Json[], part: readonly Json[]): boolean {
    const scalars = new Set(whole.filter(isScalar).map(scalarKey))
    const others = whole.filter((element) => !isScalar(element))
    return part.every((needle) =>
      isScalar(needle)
        ? scalars.has(scalarKey(needle))
        : others.some(
            (element) => Array.isArray(element) === Array.isArray(needle) && this.contains(element, needle),
          ),
    )
  }
}

function isScalar(value: Json): boolean {
  return value === null || typeof value !== 'object' || value instanceof JsonNumber
}

/** Equal scalars have equal keys: 1 and 1.0 are the same number. */
function scalarKey(value: Json): string {
  return writeJson(exactNumber(value) ?? value)
}

/** What one step of a search costs (costs.ts). */
const STEP = 700

const readPart = rememberingLast(readJson)

/** `whole` is the index of the containing argument. */
export function contains(whole: 0 | 1): CompileCall {
  return (_call, args) => {
    const [first, second] = args as [Evaluate, Evaluate]
    return (row, frame) => {
      const texts = [first(row, frame), second(row, frame)] as const
      if (texts[0] === null || texts[1] === null) return null
      const [outer, part] = [readJson(String(texts[whole])), readPart(String(texts[1 - whole]))]
      const search = new Search()
      // An array contains a scalar that is one of its elements.
      const result = search.contains(outer, Array.isArray(outer) && isScalar(part) ? [part] : part)
      frame.context.spend?.(STEP * search.steps)
      return result
    }
  }
}

export const containmentFunctions: readonly SqlFunction[] = [
  define(297, '@>', 'json json -> boolean', contains(0)),
  define(298, '<@', 'json json -> boolean', contains(1)),
]
