/** CREATE, DROP and TRUNCATE TABLE. */

import type { StatementResult } from '../../api/sql.ts'
import { findRelation } from '../../sql/binder/find-table.ts'
import { isSameTable, newTable } from '../../sql/ddl/create-table.ts'
import { isRelationName } from '../../sql/ddl/default-names.ts'
import { withDependents } from '../../sql/ddl/dependencies.ts'
import { truncatedWith } from '../../sql/ddl/key-dependencies.ts'
import { asMaterializedView } from '../../sql/ddl/materialized-views.ts'
import { restarted } from '../../sql/ddl/sequences.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import {
  emptied,
  nextVersion,
  type TableDefinition,
  withoutCells,
  withRestartedVersions,
} from '../../sql/schema/definition.ts'
import { ownedSequences } from '../../sql/schema/object-users.ts'
import {
  creationNamespace,
  lookUpRelation,
  type NameResolution,
  searchedName,
} from '../../sql/schema/resolver.ts'
import { TRUNCATION } from '../../sql/schema/schema-change.ts'
import { newTableKind } from '../authorization.ts'
import { type RunnerOf, type StatementCall, type SyntaxOf, tableOf } from '../call.ts'
import { message } from '../runtime/outcome.ts'
import {
  changeSchema,
  checkStorage,
  confirmNewest,
  confirmSchema,
  ddlContext,
  proposeChange,
  replaced,
  requireIdle,
} from './change-schema.ts'
import { skipRelation } from './objects.ts'
import { referencedTables } from './validation.ts'

/** `parent` is given for PARTITION OF. */
export function* createTable(
  call: StatementCall,
  statement: SyntaxOf<'create table'>,
  parent?: TableDefinition,
): Pauses<StatementResult> {
  const { table, at } = statement
  const { host, definitions } = call
  const namespace = creationNamespace(call, table, at)
  const namespaceName = namespace.name
  const isPostgres = call.environment.dialect === 'postgres'
  const known = isPostgres ? null : definitions.table(namespaceName, table.name)
  if (
    isPostgres
      ? isRelationName(definitions, namespaceName, table.name)
      : known === null && definitions.isTaken(namespaceName, table)
  ) {
    if (!statement.ifNotExists) throw new SqlFailure('NAME_TAKEN', [table.name], table.at)
    return yield* skipRelation(call, namespaceName, table.name)
  }
  const kind = newTableKind(statement, call.actor, namespaceName)
  if (parent !== undefined && kind !== 'shared')
    throw notSupported(`a ${kind.toUpperCase()} table as a partition`, '', at)
  const ddl = ddlContext(call, null)
  const after = newTable(statement, kind, namespace, ddl, known?.id ?? 0, parent)
  checkStorage(host, after, at)
  if (known !== null) {
    // The same statement may be sent to every node of a cluster.
    if (!statement.ifNotExists && !isSameTable(known, after)) {
      throw new SqlFailure('TABLE_EXISTS', [known.namespace, known.name], table.at)
    }
    const exists = message(`Table ${known.namespace}.${known.name} already exists (IF NOT EXISTS)`)
    return yield* confirmSchema(
      call,
      ({ definitions }) => definitions.table(namespaceName, table.name),
      exists,
    )
  }
  const created = message(
    `${kind[0]?.toUpperCase()}${kind.slice(1)} table ${after.namespace}.${after.name} created successfully`,
  )
  const change = { id: 0, before: 0, after, isEmptied: false, isEmpty: false }
  const tables = [change, ...(yield* referencedTables(call, after))]
  return yield* changeSchema(call, { tables, objects: ddl.effects.objects }, created)
}

export const dropTable: RunnerOf<'drop table'> = function* (call, statement) {
  const { tableKind, tables, ifExists } = statement
  const isMissing = (name: QualifiedName): boolean => ifExists && lookUpRelation(call, name) === null
  const missing = tables.filter(isMissing)
  const tableNamed = (name: QualifiedName): TableDefinition =>
    statement.isMaterialized ? asMaterializedView(findRelation(call, name), name.at) : tableOf(call, name)
  const found = new Set(tables.filter((name) => !isMissing(name)).map(tableNamed))
  for (const { kind, namespace, name } of found) {
    if (tableKind === '' || tableKind === kind) continue
    const kinds = [kind, tableKind].map((one) => one.toUpperCase())
    throw new SqlFailure('OTHER_TABLE_KIND', [`${namespace}.${name}`, ...kinds], statement.at)
  }
  const skipped = missing.map(
    (name) => `Table ${searchedName(call, name)}.${name.name} does not exist (skipped)`,
  )
  const change = withDependents(
    call.definitions,
    { tables: [...found].map((table) => replaced(table, null)) },
    statement.isCascade,
  )
  if (missing.length > 0) {
    const anyExists = (scope: NameResolution): boolean =>
      missing.some((name) => lookUpRelation(scope, name) !== null)
    if (found.size === 0) return yield* confirmSchema(call, anyExists, message(skipped.join('; ')))
    yield* confirmNewest(call, anyExists)
  }
  const hasDependents = change.objects.length > 0 || change.tables.length > found.size
  const proposed = hasDependents ? change : { tables: [...found].map((table) => replaced(table, null)) }
  const earlier = yield* proposeChange(call, proposed)
  if (typeof earlier !== 'string') return earlier
  const dropped = [...found].map(({ id, namespace, name }) => {
    const job = call.host.group.state.tables.maintenance.cleanupOf(id)
    return `Table ${namespace}.${name} dropped successfully${job === '' ? '' : `. Cleanup job: ${job}`}`
  })
  return message([...dropped, ...skipped].join('; '))
}

/** Each table gets a new id, so the time does not depend on the number of rows. */
export function* truncate(call: StatementCall, statement: SyntaxOf<'truncate'>): Pauses<StatementResult> {
  const named = statement.tables.map((name) => tableOf(call, name))
  if (named.some(({ partitioning }, at) => partitioning && statement.tables[at]?.isOnly))
    throw new SqlFailure('WRONG_PARTITION_OBJECT', ['cannot truncate only a partitioned table'], statement.at)
  const tables = [...truncatedWith(call.definitions, named, statement.isCascade)]
  yield* requireIdle(call, tables)
  const truncation =
    (statement.isCascade ? TRUNCATION.cascade : 0) |
    (statement.restartsIdentity ? TRUNCATION.restartIdentity : 0)
  const changes = tables.map((table) => {
    const after = emptied(nextVersion(withRestartedVersions(withoutCells(table))))
    return { ...replaced(table, after), isEmptied: true, truncation }
  })
  const names = tables.map(({ namespace, name }) => `${namespace}.${name}`)
  const answer = message(`Table ${names.join(', ')} truncated successfully`)
  const sequences = statement.restartsIdentity
    ? tables.flatMap((table) => ownedSequences(call.definitions, table))
    : []
  const objects = sequences.map((sequence) => ({ oid: sequence.oid, after: restarted(sequence) }))
  return yield* changeSchema(call, { tables: changes, objects }, answer)
}
