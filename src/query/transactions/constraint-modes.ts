/** Constraint modes (P12): which foreign keys a transaction defers, after its SET CONSTRAINTS statements. */

import type { ForeignKeyDefinition } from '../../sql/schema/definition.ts'

export interface ConstraintModes {
  /** The choice of SET CONSTRAINTS ALL; null if there was none. */
  readonly areAllDeferred: boolean | null
  /** Later choices for single keys, by OID. */
  readonly named: ReadonlyMap<number | undefined, boolean>
}

export const DECLARED_MODES: ConstraintModes = { areAllDeferred: null, named: new Map() }

export function isDeferredIn(
  { areAllDeferred, named }: ConstraintModes,
  { oid, timing }: ForeignKeyDefinition,
): boolean {
  return timing !== 'immediate' && (named.get(oid) ?? areAllDeferred ?? timing === 'deferred')
}
