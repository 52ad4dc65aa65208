/**
 * RoutineIndexes (F16): tracks the indexes whose stored results of routines a plan uses in place of calls. A plan that
 * does not scan such an index is made again without them, because they may be outdated.
 */

import type { IndexDefinition } from '../schema/definition.ts'
import { inputsOf, type PlanNode, type QueryPlan } from './plan.ts'

/** Each attempt plans the whole statement. The one after these uses no stored results. */
const MAX_ATTEMPTS = 3

function keyOf(relation: number, { id }: IndexDefinition): string {
  return `${relation} ${id}`
}

export class RoutineIndexes {
  readonly #used = new Set<string>()
  readonly #excluded = new Set<string>()
  #attempts = 0

  allows(relation: number, index: IndexDefinition): boolean {
    return this.#attempts < MAX_ATTEMPTS && !this.#excluded.has(keyOf(relation, index))
  }

  use(relation: number, index: IndexDefinition): void {
    this.#used.add(keyOf(relation, index))
  }

  /** Whether the plan scans all that it has used. The others are excluded from the next attempt. */
  accepts({ root, subqueries }: QueryPlan): boolean {
    const unscanned = this.#used
    if (unscanned.size === 0) return true
    const visit = (node: PlanNode): void => {
      for (const input of inputsOf(node)) visit(input)
      if (node.kind !== 'scan') return
      for (const { index, tokens = [] } of [node.access, ...node.access.union])
        for (const each of [index, ...tokens.map(({ key }) => key.index)])
          if (each !== null) unscanned.delete(keyOf(node.relation, each))
    }
    for (const plan of [{ root }, ...subqueries.values()]) visit(plan.root)
    if (unscanned.size === 0) return true
    for (const key of unscanned) this.#excluded.add(key)
    unscanned.clear()
    this.#attempts++
    return false
  }
}
