/** Expansion of ROLLUP, CUBE and GROUPING SETS into a list of grouping sets. */

import type { Meter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { GroupingElement, GroupingSetsSyntax } from '../parser/query-syntax.ts'

/** Indexes of grouping keys. */
type KeySet = readonly number[]

/** Units of the cost meter, and bytes, for one key in one set. */
const KEY_COST = 500
export const KEY_BYTES = 50

/**
 * `keys` has the key of each expression in GROUP BY, which is the same for equal expressions. The keys of each
 * resulting set are unique and ascending.
 */
export function expandGroupingSets(
  { elements, isDistinct, at }: GroupingSetsSyntax,
  keys: readonly number[],
  meter: Meter,
): readonly KeySet[] {
  const count = elements.reduce((product, element) => product * countOf(element, at), 1)
  if (count > limits.sqlGroupingSets)
    throw new SqlFailure('TOO_MANY_GROUPING_SETS', [`${limits.sqlGroupingSets}`], at)
  meter.charge(KEY_COST * count * keys.length)
  meter.hold(KEY_BYTES * count * keys.length)
  const factors = elements.map(setsOf)
  const common = factors.flatMap((sets) => (sets.length === 1 ? sets.flat() : []))
  const sets = productOf([[common], ...factors.filter((sets) => sets.length > 1)]).map((set) =>
    [...new Set(set.map((index) => keys[index] as number))].sort((a, b) => a - b),
  )
  return isDistinct ? [...new Map(sets.map((set) => [set.join(), set])).values()] : sets
}

function countOf(element: GroupingElement, at: number): number {
  if (element.kind === 'keys') return 1
  if (element.kind === 'sets') return element.elements.reduce((sum, inner) => sum + countOf(inner, at), 0)
  const { length } = element.items
  if (element.kind === 'rollup') return length + 1
  if (2 ** length <= limits.sqlGroupingSets) return 2 ** length
  throw new SqlFailure('CUBE_TOO_LARGE', [`${Math.log2(limits.sqlGroupingSets)}`], at)
}

/** The sets of an element, from the most detailed to the least. */
function setsOf(element: GroupingElement): readonly KeySet[] {
  if (element.kind === 'keys') return [element.keys]
  if (element.kind === 'sets') return element.elements.flatMap(setsOf)
  const { items } = element
  if (element.kind === 'cube') return productOf(items.map((item) => [item, []]))
  return [...items.map((_item, dropped) => items.slice(0, items.length - dropped).flat()), []]
}

/** All unions of one set from each factor. */
function productOf(factors: readonly (readonly KeySet[])[]): readonly KeySet[] {
  return factors.reduce((sets, factor) => sets.flatMap((set) => factor.map((other) => set.concat(other))))
}
