/** Planning of a write's target rows: by primary key if the condition specifies it, otherwise by a search. */

import type { Expression } from '../expression/expression.ts'
import { conjunctsOf } from '../expression-binder/conditions.ts'
import { hoist, isFrozen, isVolatile } from '../expression-binder/hoist.ts'
import { chooseAccessPath } from '../planner/access-path.ts'
import type { TableDefinition } from '../schema/definition.ts'
import type { WriteTarget } from '../write-format/write-plan.ts'
import type { TargetAccess } from './prepared-write.ts'

export interface PlannedTarget {
  readonly access: TargetAccess
  /** Holds the residual condition, which is evaluated when the write plan is applied. */
  readonly target: WriteTarget
}

/** Hoisted parts of the condition are appended to `hoisted`. With `withStable`, these always include stable calls. */
export function planTarget(
  table: TableDefinition,
  bound: Expression | null,
  hoisted: Expression[],
  withStable = false,
): PlannedTarget {
  if (bound === null) return targetOf(table, null)
  const named: Expression[] = [...hoisted]
  const planned = targetOf(table, hoistForReplicas(bound, named, withStable))
  if (planned.access.keys === null) {
    // Q7: a search condition uses the time of the search, wherever it is evaluated.
    return targetOf(table, hoist(bound, hoisted, true))
  }
  hoisted.push(...named.slice(hoisted.length))
  return planned
}

/** `where` must already be hoisted. */
export function targetOf(table: TableDefinition, where: Expression | null): PlannedTarget {
  const { id, version } = table
  if (where === null) {
    return { access: { table, condition: null, keys: null }, target: { table: id, version, condition: null } }
  }
  const keys = keysIn(table, where)
  // A condition that only specifies keys need not be evaluated again.
  const isAll = keys !== null && conjunctsOf(where).length === keys.length
  return {
    access: { table, condition: where, keys },
    target: { table: id, version, condition: isAll ? null : where },
  }
}

/**
 * Q2: what replicas evaluate must be deterministic, so other functions are computed where the statement is planned.
 * Hoisted expressions are appended to `hoisted`.
 */
export function hoistForReplicas(bound: Expression, hoisted: Expression[], withStable = false): Expression {
  return hoist(bound, hoisted, withStable || !isFrozen(bound))
}

/** Whether both a search and the replicas can evaluate a hoisted condition, with the same result. */
export function fitsTarget(where: Expression | null): boolean {
  return where === null || (isFrozen(where) && !isVolatile(where))
}

/** The possible values of each primary key column, or null unless the condition fixes them all. */
function keysIn(table: TableDefinition, where: Expression): TargetAccess['keys'] {
  const request = { where, order: null, take: Number.POSITIVE_INFINITY, tableRows: 1 }
  const { points } = chooseAccessPath({ ...table, indexes: [] }, request)
  return points.length === 0 || points.length < table.primaryKey.length ? null : points
}
