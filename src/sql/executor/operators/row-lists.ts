/**
 * Row lists: filters such as (a, b) IN ((1, 2), (3, 4), …), which are bound as an OR. Trying each branch on each row
 * would be quadratic, so a hash table finds the branches that a row can match.
 */

import { compile } from '../../expression/compile.ts'
import type { Evaluate, Expression } from '../../expression/expression.ts'
import { branchesOf, comparisonOf, conjunctsOf, usesOuterValue } from '../../expression-binder/conditions.ts'
import type { Value } from '../../types/value.ts'
import { isSameRepresentation } from '../../types/widening.ts'
import { isPreservedInKeys } from '../entry-row.ts'

const MIN_BRANCHES = 16
/** All branches may repeat one long text, so a key has only its end. */
const KEY_LENGTH = 40

/** Like compile(), for a conjunct of a filter: the result may be false where the condition is NULL. */
export function compileRowList(conjunct: Expression): Evaluate | null {
  const branches = branchesOf(conjunct)
  if (branches.length < MIN_BRANCHES) return null
  const equalities = branches.map(equalitiesOf)
  const columns = [...(equalities[0]?.keys() ?? [])].filter((id) => equalities.every((one) => one.has(id)))
  if (columns.length === 0) return null
  const compiled = branches.map((branch, at) => ({
    holds: compile(branch),
    indexes: columns.map((id) => equalities[at]?.get(id) as number),
  }))
  const byExecution = new WeakMap<readonly Value[], Map<string, Evaluate[]>>()
  return (row, frame) => {
    const { values } = frame
    let byKey = byExecution.get(values)
    if (byKey === undefined) {
      byKey = new Map()
      for (const { holds, indexes } of compiled) {
        const key = keyOf(indexes.map((index) => values[index] ?? null))
        if (byKey.get(key)?.push(holds) === undefined) byKey.set(key, [holds])
      }
      byExecution.set(values, byKey)
    }
    return (
      byKey.get(keyOf(columns.map((id) => row.at(id))))?.some((holds) => holds(row, frame) === true) === true
    )
  }
}

/**
 * For each column that can be hashed, the index of the value that it must equal. It is empty unless the branch has only
 * such comparisons, because skipping anything else could skip an error or an effect.
 */
function equalitiesOf(branch: Expression): ReadonlyMap<number, number> {
  const found = new Map<number, number>()
  for (const condition of conjunctsOf(branch)) {
    const { operator, left, right: [value] = [] } = comparisonOf(condition) ?? {}
    if (operator !== '=' || left?.kind !== 'column' || value?.kind !== 'value') return new Map()
    if (
      isPreservedInKeys(left.type) &&
      isSameRepresentation(left.type.kind, value.type.kind) &&
      !usesOuterValue(value)
    )
      found.set(left.column, value.index)
  }
  return found
}

function keyOf(values: readonly Value[]): string {
  return values.map((value) => String(value).slice(-KEY_LENGTH)).join()
}
