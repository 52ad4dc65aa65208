/**
 * Validated schema changes: the gateway's part of a schema change that validates existing rows (Q18): it proposes the
 * pending change and then only watches its job. The outcome is the same whether or not the gateway lives to report it.
 */

import { StatementFailure } from '../../api/command-error.ts'
import type { StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import type { TableDdlContext } from '../../sql/ddl/constraints.ts'
import { withDependents } from '../../sql/ddl/dependencies.ts'
import { newParentsOf, withMovedKeys } from '../../sql/ddl/key-dependencies.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { changedTriggers, emptied, foreignKeysOf, type TableDefinition } from '../../sql/schema/definition.ts'
import { isGateway } from '../../sql/schema/gateway-expressions.ts'
import { isCheckedAfterWrites } from '../../sql/schema/index-keys.ts'
import { isUnvalidated, unvalidatedOf } from '../../sql/schema/pending-change.ts'
import type { TableReplacement } from '../../sql/schema/schema-change.ts'
import type { StatementCall } from '../call.ts'
import { thrownFailure } from '../runtime/outcome.ts'
import { changeSchema, nextVersions, proposeChange, replaced } from './change-schema.ts'
import { withTrailerId } from './hidden-fill.ts'
import { asPostgresFailure } from './job-failure.ts'
import { awaitOwnJob } from './job-wait.ts'
import { inSchemaTransaction, type SchemaStep } from './own-transaction.ts'
import { viewsLosingKey } from './views.ts'

interface TableChange extends Pick<TableDdlContext, 'hasRows' | 'effects' | 'inputs'> {
  readonly table: TableDefinition
  readonly after: TableDefinition
  readonly isCascade?: boolean
  /** Runs the statement again in a transaction, for what a pending change cannot do. */
  readonly rerun?: SchemaStep
}

/** Replaces the definition. `resultOfVersion` gets the new version once the whole change is in force. */
export function* replaceTable(
  call: StatementCall,
  { table, after: given, hasRows, effects, inputs, isCascade = false, rerun }: TableChange,
  resultOfVersion: (version: number) => StatementResult,
): Pauses<StatementResult> {
  const { isRewritten } = effects
  const planned =
    hasRows && !isRewritten && call.transaction !== null ? yield* withTrailerId(call, given) : given
  const objects = [...effects.objects, ...viewsLosingKey(call, table, planned, isCascade)]
  const own = {
    ...replaced(table, null),
    after: isRewritten ? emptied(planned) : planned,
    isEmptied: isRewritten,
    isEmpty: !hasRows,
  }
  const change = withDependents(
    call.definitions,
    { tables: withMovedKeys(call.definitions, own, effects.adoptedIndexes), objects },
    isCascade,
  )
  const after = change.tables.find(({ id }) => id === table.id)?.after ?? planned
  const parents = yield* referencedTables(call, after)
  const convertsRows = hasRows && (isRewritten || effects.narrowings.size > 0)
  if (call.transaction !== null || (!convertsRows && unvalidatedOf(after).length === 0)) {
    const rewrite = convertsRows && { rewrite: { table, effects, inputs } }
    const tables = [...change.tables, ...parents]
    return yield* changeSchema(call, { ...change, tables, ...rewrite }, resultOfVersion(after.version))
  }
  const needsNewIndex = foreignKeysOf(after).some(
    (key) =>
      key.parent === table.oid &&
      after.indexes.some((index) => index.id === key.parentIndex && isUnvalidated(index)),
  )
  // Only the table's own definition can be pending, and writes must be able to check its new keys at once.
  if (
    convertsRows ||
    needsNewIndex ||
    mustWaitForWriters(table, after) ||
    change.objects.length > 0 ||
    change.tables.length > 1
  ) {
    return yield* inSchemaTransaction(call, must(rerun, 'statement to run in a transaction'))
  }
  const job = yield* proposeChange(call, {
    tables: [replaced(table, { ...table, pending: after }), ...parents],
  })
  if (typeof job !== 'string') return job
  try {
    yield* awaitOwnJob(call, job)
  } catch (thrown) {
    const failure = call.environment.dialect === 'postgres' ? thrownFailure(thrown) : null
    throw failure === null ? thrown : new StatementFailure(asPostgresFailure(failure, after))
  }
  return resultOfVersion(after.version)
}

function mustWaitForWriters(table: TableDefinition, after: TableDefinition): boolean {
  // Open transactions rely on the timing of a key, and the end of a job does not wait for them.
  const changesTiming = foreignKeysOf(after).some(({ oid, timing }) =>
    foreignKeysOf(table).some((old) => old.oid === oid && old.timing !== timing),
  )
  // Likewise, their rows would escape a NOT VALID check that took effect only then. A new check has no OID yet.
  const addsNotValidCheck = after.checks.some(({ oid, state }) => oid === undefined && state === 'not valid')
  // F2: a commit relies on the triggers of its tables having stayed the same.
  const changesTriggers = changedTriggers(table, after).length > 0 || table.defersKeys !== after.defersKeys
  // F16: the job runs on replicas, which cannot validate a gateway check. A default decides the route of a cascade.
  const needsGateway =
    after.checks.some((check) => isUnvalidated(check) && isGateway(check.condition)) ||
    after.columns.some((column, at) => isGateway(column.default) && !isGateway(table.columns[at]?.default))
  // F14, F36: the job would build the index without noticing conflicts.
  const needsIndexScan = after.indexes.some((index) => isCheckedAfterWrites(index) && isUnvalidated(index))
  return changesTiming || addsNotValidCheck || changesTriggers || needsGateway || needsIndexScan
}

/** P12: new versions of the tables that the new foreign keys of `table` reference. */
export function* referencedTables(
  call: StatementCall,
  table: TableDefinition,
): Pauses<readonly TableReplacement[]> {
  return yield* nextVersions(call, newParentsOf(call.definitions, table))
}
