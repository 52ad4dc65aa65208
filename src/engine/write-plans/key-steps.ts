/**
 * Key steps (F8, L2): the order in which the gateway enforces the keys that reference a table. Each key has a step for
 * the deleted parents, and then one for the updated ones.
 */

import { triggersOf } from '../../sql/schema/definition.ts'
import type { KeyAction } from '../../sql/schema/definition-parts.ts'
import type { KeyLink } from './key-link.ts'
import type { ChildRange } from './key-lookups.ts'

/** Where the enforcement of some changes continues. */
export interface KeyCursor {
  readonly step: number
  /** What that step has yet to search for children; null if it has not begun. */
  readonly ranges: readonly ChildRange[] | null
  readonly pageSize: number
}

export function stepOf({ key }: KeyLink, isDeleted: boolean): number {
  return 2 * (key.oid ?? 0) + (isDeleted ? 0 : 1)
}

/** Whether a lost key may keep children after the action: a trigger can undo it, and a default can be that key. */
export function mayLeaveChildren({ table }: KeyLink, action: KeyAction): boolean {
  return action === 'set default' || triggersOf(table).length > 0
}
