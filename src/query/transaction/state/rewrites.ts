/**
 * Rewrites (D4): the tables whose committed rows a transaction has copied to a new id. The copies are no changes, so
 * they are left out of the replication log. The commit cannot tell them from other rows that the transaction writes.
 */

import type { WriteSet } from '../../../engine/write-plans/write-set.ts'
import type { SchemaDraft } from '../../../sql/ddl/schema-draft.ts'
import type { Definitions, TableDefinition } from '../../../sql/schema/definition.ts'
import type { RewriteKind } from '../../../sql/schema/schema-change.ts'
import type { SchemaCommit } from '../../../sql/schema/schema-commit.ts'
import type { QueryHost } from '../../host.ts'

/** By the OID of the table. */
export type Rewrites = ReadonlyMap<number, RewriteKind>

export const NO_REWRITES: Rewrites = new Map()

/** Whether the table has committed rows, and the transaction has not truncated it. */
export function keepsCommittedRows(
  draft: SchemaDraft,
  { group }: QueryHost,
  table: TableDefinition,
): boolean {
  const replacement = draft.replacementOf(table.oid ?? 0)
  const { tables } = group.state
  if (replacement?.truncation !== undefined) return false
  return tables.rowsOf((replacement ?? table).id) > 0
}

/** What a table is after another rewrite. `writeSet` is the one before it, and `id` the table's id there. */
export function nextRewrite(earlier: RewriteKind | undefined, writeSet: WriteSet, id: number): RewriteKind {
  return (
    earlier ?? (writeSet.isPrivate(id) || writeSet.writesOf(id).changedRows > 0 ? 'with writes' : 'alone')
  )
}

/** After rows of the tables with these ids were written. */
export function withWrittenRows(
  rewrites: Rewrites,
  definitions: Definitions,
  ids: Iterable<number>,
): Rewrites {
  let next = rewrites
  for (const id of ids) {
    const oid = definitions.tableById(id)?.oid ?? 0
    if (next.get(oid) === 'alone') next = new Map(next).set(oid, 'with writes')
  }
  return next
}

/** Marks the rewritten tables of a commit. */
export function withRewrites(
  commit: SchemaCommit,
  rewriteOf: (table: TableDefinition) => RewriteKind | undefined,
): SchemaCommit {
  const tables = commit.change.tables.map((replacement) => {
    const rewrite = replacement.after && rewriteOf(replacement.after)
    return rewrite ? { ...replacement, rewrite } : replacement
  })
  return { ...commit, change: { ...commit.change, tables } }
}
