/** The rules for temporary objects (F11) that every schema change must satisfy, whichever statement has planned it. */

import { SqlFailure } from '../errors/failure.ts'
import type { CreateTableSyntax } from '../parser/syntax.ts'
import { ON_COMMIT } from '../parser/temporary.ts'
import {
  type Definitions,
  foreignKeysOf,
  isMember,
  isTable,
  type NamespaceDefinition,
  type TableDefinition,
} from '../schema/definition.ts'
import { fileColumnsOf } from '../schema/file-columns.ts'
import { objectKindOf } from '../schema/object-kinds.ts'
import type { SchemaObject } from '../schema/objects.ts'
import type { SchemaChange } from '../schema/schema-change.ts'
import { isTemporaryNamespace, isTemporaryObject } from '../schema/temporary.ts'
import { oidsNeededBy } from '../schema/temporary-changes.ts'

type Definition = TableDefinition | SchemaObject

/** Throws SqlFailure. */
export function onCommitOf(
  { options }: CreateTableSyntax,
  namespace: NamespaceDefinition,
): Pick<TableDefinition, 'onCommit'> {
  const action = options.find(({ name }) => name === ON_COMMIT)?.value
  if (action !== undefined && !isTemporaryNamespace(namespace.name))
    throw new SqlFailure('ON_COMMIT_PERMANENT')
  return action === 'delete' || action === 'drop' ? { onCommit: action } : {}
}

/** The first temporary table or object among these OIDs. */
export function temporaryAmong(definitions: Definitions, oids: readonly number[]): Definition | undefined {
  return oids
    .flatMap((oid) => definitions.tableByOid(oid) ?? definitions.objectByOid(oid) ?? [])
    .find(isTemporaryObject)
}

/** They ensure that a temporary namespace can always be dropped by itself. Throws SqlFailure. */
export function checkTemporaryRules(
  definitions: Definitions,
  { namespaces = [], tables = [], objects = [] }: Partial<SchemaChange>,
): void {
  // Only its session creates the namespace, and only DROP DATABASE drops it earlier than the session does.
  const dropsDatabase = objects.some(({ oid }) => definitions.objectByOid(oid)?.kind === 'database')
  if (!dropsDatabase && namespaces.some(({ name, before }) => before !== 0 && isTemporaryNamespace(name)))
    throw new SqlFailure('NOT_SUPPORTED', ['changing a temporary schema', 'DISCARD TEMP empties it'])
  for (const { id, after } of tables)
    if (after) checkDefinition(definitions, definitions.tableById(id), after)
  for (const { oid, after } of objects)
    if (after) checkDefinition(definitions, definitions.objectByOid(oid), after)
}

function checkDefinition(definitions: Definitions, before: Definition | null, after: Definition): void {
  const isTemporary = isTemporaryObject(after)
  if (before !== null && isTemporaryObject(before) !== isTemporary) throw new SqlFailure('TEMPORARY_MOVE')
  if (isTable(after)) {
    const parents = foreignKeysOf(after.pending ?? after).flatMap(
      ({ parent }) => definitions.tableByOid(parent) ?? [],
    )
    if (parents.some((parent) => isTemporaryObject(parent) !== isTemporary))
      throw new SqlFailure('KEY_PERSISTENCE', [isTemporary ? 'temporary' : 'permanent'])
  }
  if (isTemporary) return checkTemporary(after)
  const needed = temporaryAmong(definitions, oidsNeededBy(after))
  if (needed !== undefined) throw new SqlFailure('NEEDS_TEMPORARY', [after.name, needed.name])
}

function checkTemporary(definition: Definition): void {
  const refuse = (what: string, hint = ''): never => {
    throw new SqlFailure('NOT_SUPPORTED', [what, hint])
  }
  if (isTable(definition)) {
    const table = definition.pending ?? definition
    if (table.kind !== 'shared') refuse(`a temporary ${table.kind.toUpperCase()} table`)
    if (table.materialized !== undefined) refuse('a temporary materialized view')
    if (fileColumnsOf(table).length > 0) refuse('a FILE column in a temporary table')
    if (table.options.flushRows + table.options.flushSeconds > 0)
      refuse('Parquet export of a temporary table')
  } else if (definition.kind === 'routine')
    refuse('a stored function in a temporary schema', 'write its name as pg_temp.name')
  else if (!isMember(definition) || definition.kind === 'extension')
    refuse(`a temporary ${objectKindOf(definition).noun}`)
}
