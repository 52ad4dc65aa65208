/** The function table: looks up every function by number or by name. */

import { assert, must } from '../../lib/assert.ts'
import type { AggregateFunction } from './aggregate.ts'
import { aggregateFunctions } from './aggregates.ts'
import { arithmeticFunctions } from './arithmetic.ts'
import { castFunctions } from './casts.ts'
import { comparisonFunctions } from './comparison.ts'
import { contextFunctions } from './context-functions.ts'
import { embeddingFunctions } from './embeddings.ts'
import type { SqlFunction } from './function.ts'
import { jsonFunctions } from './json.ts'
import { likeFunctions } from './like.ts'
import { logicFunctions, subqueryFunction } from './logic.ts'
import { mathematicalFunctions } from './mathematics.ts'
import { quoteFunctions } from './quotes.ts'
import { textFunctions } from './strings.ts'
import { timeFieldFunctions } from './time-fields.ts'
import { timeFunctions } from './times.ts'
import { toCharFunctions } from './to-char.ts'
import { numberTextFunctions } from './to-char-number.ts'
import { type WindowFunction, windowFunctions } from './window-functions.ts'

/** The functions grouped by topic. */
export const functionGroups: readonly {
  readonly title: string
  readonly functions: readonly SqlFunction[]
}[] = [
  { title: 'Conditions', functions: [...logicFunctions, ...comparisonFunctions, ...likeFunctions] },
  { title: 'Numbers', functions: [...arithmeticFunctions, ...mathematicalFunctions] },
  { title: 'Strings and bytes', functions: [...textFunctions, ...quoteFunctions] },
  {
    title: 'Dates and times',
    functions: [...timeFunctions, ...timeFieldFunctions, ...toCharFunctions, ...numberTextFunctions],
  },
  { title: 'JSON', functions: jsonFunctions },
  { title: 'Embeddings', functions: embeddingFunctions },
  { title: 'Session, ID and type information', functions: [...contextFunctions, ...castFunctions] },
]

export const allFunctions = functionGroups.flatMap(({ functions }) => functions)

const byNumber = new Map([...allFunctions, subqueryFunction].map((each) => [each.number, each]))
assert(byNumber.size === allFunctions.length + 1, 'Two functions have the same number')

const byName = grouped(allFunctions)
const aggregatesByName = grouped(aggregateFunctions)
const windowFunctionsByName = grouped(windowFunctions)

function grouped<Kind extends { readonly names: readonly string[] }>(
  all: readonly Kind[],
): ReadonlyMap<string, Kind[]> {
  const groups = new Map<string, Kind[]>()
  for (const each of all) {
    for (const name of each.names) groups.set(name, [...(groups.get(name) ?? []), each])
  }
  return groups
}

export function functionOf(number: number): SqlFunction {
  return must(byNumber.get(number), 'function number')
}

/** The overloads of a name. Operators are named by their symbols. */
export function functionsNamed(name: string): readonly SqlFunction[] {
  return byName.get(name) ?? []
}

export function aggregatesNamed(name: string): readonly AggregateFunction[] {
  return aggregatesByName.get(name) ?? []
}

export function windowFunctionsNamed(name: string): readonly WindowFunction[] {
  return windowFunctionsByName.get(name) ?? []
}

/** All callable names, for suggestions. */
export function callableNames(): readonly string[] {
  return [...byName.keys(), ...aggregatesByName.keys(), ...windowFunctionsByName.keys()].filter((name) =>
    /^[a-z_0-9]+$/.test(name),
  )
}
