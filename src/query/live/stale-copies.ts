/**
 * Stale client copies (Q13): ALTER TABLE changes what a query shows for existing rows without writing them, so no
 * change event follows. A client whose copy is affected has to subscribe again.
 */

import type { TablesView } from '../../engine/tables/tables.ts'
import { liveColumns, type TableDefinition } from '../../sql/schema/definition.ts'
import { isSameType } from '../../sql/types/compatibility.ts'
import type { LiveTemplate } from './live-plan.ts'

/** Whether a copy that was made while the table was `earlier` differs from what the query shows now. */
export function isStale({ table, usedColumns }: LiveTemplate, earlier: TableDefinition): boolean {
  if (earlier.id !== table.id || earlier.name !== table.name || earlier.namespace !== table.namespace)
    return true
  const before = new Map(liveColumns(earlier).map((column) => [column.id, column]))
  for (const { id, name, type, initial } of liveColumns(table)) {
    const old = before.get(id)
    before.delete(id)
    if (usedColumns?.has(id) === false) continue
    // SELECT * can continue after a column of NULLs is added: a missing field reads as NULL.
    if (old === undefined && usedColumns === null && initial === null) continue
    if (old?.name !== name || !isSameType(old.type, type)) return true
  }
  return usedColumns === null && before.size > 0
}

/** D28: whether policies may have decided which rows an earlier subscription has sent. */
export function hasHadPolicies({ table }: LiveTemplate, tables: TablesView): boolean {
  return [table, ...tables.definitions.versionsOf(table.id)].some(({ rowSecurity }) => rowSecurity?.isEnabled)
}

/** Whether a copy from `seq` is still valid: no TRUNCATE or ALTER TABLE since then affects it. */
export function canResume(form: LiveTemplate, tables: TablesView, seq: number): boolean {
  const { id, createdMs } = form.table
  const versions = tables.definitions.versionsOf(id).filter((version) => version.id === id)
  // A TRUNCATE of an earlier release took no `_seq`, so a client at the floor may still have the rows from before.
  if (seq === versions[0]?.floorSeq && seq > tables.seqAt(createdMs + 1)) return false
  const earlier = versions.findLast(({ floorSeq }) => floorSeq <= seq)
  return earlier !== undefined && !isStale(form, earlier)
}
