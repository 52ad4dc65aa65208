/**
 * Policies in write plans (F28). Their conditions precede the statement's own, and the template has their checks. The
 * gateway node computes all that depends on the session, so replicas know nothing of roles or settings.
 */

import { must } from '../../lib/assert.ts'
import type { BoundChange, BoundWrite } from '../binder/bound-write.ts'
import { indexOf, renumbered } from '../binder/column-numbers.ts'
import type { StatementBinding } from '../binder/statement.ts'
import type { Expression } from '../expression/expression.ts'
import { conjunctsOf } from '../expression-binder/conditions.ts'
import { hoist, isFrozen, usesStatementContext } from '../expression-binder/hoist.ts'
import { isLeakproof } from '../planner/barrier.ts'
import type { PolicyCheck } from '../write-format/write-plan.ts'

/** For a statement that uses a table under policies. */
export function policiesFitReplicas(write: BoundWrite, statement: StatementBinding): boolean {
  if (statement.dialect !== 'postgres') return false
  const { checks } = write
  if (checks === undefined || statement.subqueries.length > 0) return false
  if (write.verb === 'insert' && (write.source.kind !== 'values' || write.conflict?.update)) return false
  const hoisted = (condition: Expression): Expression => hoist(condition, [], true)
  const conjuncts = write.verb === 'insert' ? [] : securedConjuncts(write, statement).map(hoisted)
  const checked = [...checks.inserted, ...checks.updated].map(({ condition }) => hoisted(condition))
  // AND goes on after a NULL, so each conjunct but the first may be evaluated on a hidden row.
  return (
    conjuncts.slice(1).every(isLeakproof) &&
    [...conjuncts, ...checked].every((one) => isFrozen(one) && !usesStatementContext(one))
  )
}

/** The first one belongs to a policy. */
export function securedConjuncts(
  { target, where }: BoundChange,
  { secured }: StatementBinding,
): readonly Expression[] {
  const { conditions } = must(secured.get(target.relation), 'policies of a target')
  return where === null ? conditions : [...conditions, ...conjunctsOf(where)]
}

/** The fields of the template. Hoisted expressions are appended to `taken`. */
export function planChecks(
  checks: readonly PolicyCheck[] | undefined,
  taken: Expression[],
): { readonly checks?: readonly PolicyCheck[] } {
  if (checks === undefined) return {}
  const plan = (condition: Expression): Expression => hoist(renumbered(condition, indexOf), taken, true)
  return { checks: checks.map(({ name, condition }) => ({ name, condition: plan(condition) })) }
}
