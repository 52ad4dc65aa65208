/** Constraint modes (P12): which constraints a transaction defers, after its SET CONSTRAINTS statements. */

import type { DeferrableConstraint } from '../../sql/schema/definition-parts.ts'

export interface ConstraintModes {
  /** The choice of SET CONSTRAINTS ALL; null if there was none. */
  readonly areAllDeferred: boolean | null
  /** Later choices for single keys, by OID. */
  readonly named: ReadonlyMap<number | undefined, boolean>
  /** P23: the keys that the running statement checks only after its last batch. */
  readonly postponed?: ReadonlySet<number | undefined>
}

export const DECLARED_MODES: ConstraintModes = { areAllDeferred: null, named: new Map() }

export function isDeferredIn(
  { areAllDeferred, named, postponed }: ConstraintModes,
  { oid, timing }: DeferrableConstraint,
): boolean {
  if (postponed?.has(oid)) return true
  return timing !== 'immediate' && (named.get(oid) ?? areAllDeferred ?? timing === 'deferred')
}
