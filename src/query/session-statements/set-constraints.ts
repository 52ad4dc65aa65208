/**
 * SET CONSTRAINTS (P12). A key that becomes immediate is checked at once against the transaction's net changes.
 * A constraint trigger that does so fires its pending events (F40).
 */

import { isConstraintName } from '../../sql/ddl/default-names.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { matchName } from '../../sql/names/name-match.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import { foreignKeysOf, triggerConstraintsOf } from '../../sql/schema/definition.ts'
import type { DeferrableConstraint } from '../../sql/schema/definition-parts.ts'
import { isCheckedAfterWrites } from '../../sql/schema/index-keys.ts'
import { partitionsOf, withPartitions } from '../../sql/schema/partitions.ts'
import { lookUpNamespace, pathNamespaces } from '../../sql/schema/resolver.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import { maySee } from '../privileges/object-access.ts'
import { message } from '../runtime/outcome.ts'
import { warning } from '../runtime/reports.ts'
import { checkDeferred } from '../transaction/deferred-checks.ts'
import { type ConstraintModes, isDeferredIn } from '../transaction/state/deferred-events.ts'
import { workOf } from '../transaction/work.ts'
import { fireDueTriggers } from '../write/triggers/deferred-triggers.ts'

const DONE = 'SET CONSTRAINTS'

export const setConstraints: RunnerOf<'set constraints'> = function* (call, { names, isDeferred }) {
  const { transaction } = call
  const keys = names?.flatMap((name) => keysNamed(call, name, isDeferred))
  if (transaction === null) {
    const { message: text, form } = new SqlFailure('BLOCK_REQUIRED', [DONE])
    return message(DONE, warning(form.state, text))
  }
  const { state } = transaction
  const before = state.constraints
  const constraints: ConstraintModes =
    keys === undefined
      ? { ...before, areAllDeferred: isDeferred, named: new Map() }
      : { ...before, named: new Map([...before.named, ...keys.map(({ oid }) => [oid, isDeferred] as const)]) }
  const isDue = (key: DeferrableConstraint): boolean =>
    isDeferredIn(before, key) && !isDeferredIn(constraints, key)
  transaction.restore({ ...state, constraints })
  if (isDeferred) return message(DONE)
  try {
    yield* fireDueTriggers({ ...call, transaction }, constraints)
    yield* checkDeferred(workOf({ ...call, transaction }), isDue)
  } catch (thrown) {
    transaction.restore(state)
    throw thrown
  }
  return message(DONE)
}

/** As in PostgreSQL, a name stands for all such constraints in the first schema that has one. */
function keysNamed(
  call: StatementCall,
  { namespace, name, at }: QualifiedName,
  isDeferred: boolean,
): readonly DeferrableConstraint[] {
  const { definitions, environment, actor } = call
  const named = namespace === '' ? undefined : lookUpNamespace(call, namespace)
  if (named === null) throw new SqlFailure('SCHEMA_NOT_FOUND', [namespace], at)
  for (const schema of named === undefined ? pathNamespaces(call) : [named]) {
    const keys = definitions
      .tablesOf(schema.name)
      .filter(
        (table) => isConstraintName(table, name, environment.dialect) && maySee(actor, definitions, table),
      )
      .flatMap((table): readonly (DeferrableConstraint | null)[] => {
        const triggers = withPartitions(definitions, table).flatMap((each) =>
          triggerConstraintsOf(each).filter(
            (trigger) => trigger.name === name && (each === table || trigger.isInherited),
          ),
        )
        if (triggers.length > 0)
          return triggers.map(({ oid = 0, constraintTiming = 'immediate' }) => ({
            oid,
            timing: constraintTiming,
          }))
        const own = [...foreignKeysOf(table), ...table.indexes.filter(isCheckedAfterWrites)]
        const key = matchName(own, name, environment.dialect)
        // F23: a partition can be in another schema, and can have another name for its parent's key.
        const inherited = partitionsOf(definitions, table)
          .flatMap(foreignKeysOf)
          .filter(({ inheritedFrom }) => key !== null && inheritedFrom === key.oid)
        return [key, ...inherited]
      })
    if (isDeferred && keys.some((key) => key === null || key.timing === 'immediate'))
      throw new SqlFailure('WRONG_CONSTRAINT_KIND', [name, 'is not deferrable'], at)
    if (keys.length > 0) return keys.filter((key) => key !== null)
  }
  throw new SqlFailure('CONSTRAINT_NOT_FOUND', [name], at)
}
