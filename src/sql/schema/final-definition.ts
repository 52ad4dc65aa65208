/** The parts of a table's definition that depend on the state to which a schema change is applied. */

import { isSameType } from '../types/compatibility.ts'
import { liveColumns, type NamespaceDefinition, type TableDefinition } from './definition.ts'
import type { TableReplacement } from './schema-change.ts'

/** What a schema change needs from the state that it is applied to. */
export interface SchemaApplyContext {
  readonly nowMs: number
  readonly lastSeq: number
  /** The `_seq` for a change of a table's name or columns; null before cluster version 10. */
  readonly alterSeq: number | null
  /** Whether the cluster has reached TABLE_HISTORY_LEVEL. */
  readonly isHistoryBounded: boolean
  readonly rowsOf: (id: number) => number
  readonly expiredSeqOf: (table: TableDefinition) => number
  readonly takeId: (after: TableDefinition) => number
}

/** What a change stores for each definition that it carries. */
export interface DefinitionCompletion {
  readonly namespace: (after: NamespaceDefinition, old: NamespaceDefinition | null) => NamespaceDefinition
  readonly table: (replacement: TableReplacement, old: TableDefinition | null) => TableDefinition | null
  readonly nextOid: () => number
}

/** The new definition with its id, seqs and times filled in; null if the table is dropped. */
export function finalDefinition(
  { id, after, isEmptied }: TableReplacement,
  old: TableDefinition | null,
  context: SchemaApplyContext,
): TableDefinition | null {
  if (after === null) return null
  const kept = isEmptied ? null : old
  return {
    ...after,
    id: kept === null ? context.takeId(after) : id,
    ...seqsOf(after, kept, context),
    createdMs: old?.createdMs ?? context.nowMs,
    updatedMs: context.nowMs,
  }
}

/** `old` is null if the table starts without rows. */
export function seqsOf(
  after: TableDefinition,
  old: TableDefinition | null,
  { lastSeq, alterSeq, expiredSeqOf }: SchemaApplyContext,
): Pick<TableDefinition, 'floorSeq' | 'expiredSeq'> {
  if (old === null) return { floorSeq: lastSeq, expiredSeq: 0 }
  const floorSeq = alterSeq !== null && !looksSame(old, after) ? alterSeq : old.floorSeq
  return { floorSeq, expiredSeq: expiredSeqOf(old) }
}

/** Whether both have the same name and partitions, and the same columns with the same names and types. */
export function looksSame(a: TableDefinition, b: TableDefinition): boolean {
  const [ours, theirs] = [liveColumns(a), liveColumns(b)]
  if (a.namespace !== b.namespace || a.name !== b.name || ours.length !== theirs.length) return false
  if (a.partitioning?.revision !== b.partitioning?.revision) return false
  return ours.every(({ id, name, type }, at) => {
    const other = theirs[at]
    return other?.id === id && other.name === name && isSameType(other.type, type)
  })
}
