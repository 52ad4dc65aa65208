/** SET CONSTRAINTS (P12). A key that becomes immediate is checked at once against the transaction's net changes. */

import { isConstraintName } from '../../sql/ddl/default-names.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { matchName } from '../../sql/names/name-match.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import { foreignKeysOf } from '../../sql/schema/definition.ts'
import type { DeferrableConstraint } from '../../sql/schema/definition-parts.ts'
import { isDeferrable } from '../../sql/schema/index-keys.ts'
import { partitionsOf } from '../../sql/schema/partitions.ts'
import { lookUpNamespace, pathNamespaces } from '../../sql/schema/resolver.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import { maySee } from '../privileges/object-access.ts'
import { message } from '../runtime/outcome.ts'
import { warning } from '../runtime/reports.ts'
import { type ConstraintModes, isDeferredIn } from '../transactions/constraint-modes.ts'
import { checkDeferred } from '../write-sets/deferred-checks.ts'
import { workOf } from '../write-sets/work.ts'

const DONE = 'SET CONSTRAINTS'

export const setConstraints: RunnerOf<'set constraints'> = function* (call, { names, isDeferred }) {
  const { transaction } = call
  const keys = names?.flatMap((name) => keysNamed(call, name, isDeferred))
  if (transaction === null) {
    const { message: text, form } = new SqlFailure('BLOCK_REQUIRED', [DONE])
    return message(DONE, warning(form.state, text))
  }
  const before = transaction.state.constraints
  const constraints: ConstraintModes =
    keys === undefined
      ? { ...before, areAllDeferred: isDeferred, named: new Map() }
      : { ...before, named: new Map([...before.named, ...keys.map(({ oid }) => [oid, isDeferred] as const)]) }
  const isDue = (key: DeferrableConstraint): boolean =>
    isDeferredIn(before, key) && !isDeferredIn(constraints, key)
  if (!isDeferred) yield* checkDeferred(workOf({ ...call, transaction }), isDue)
  transaction.restore({ ...transaction.state, constraints })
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
      .flatMap((table) => {
        const own = [...foreignKeysOf(table), ...table.indexes.filter(isDeferrable)]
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
