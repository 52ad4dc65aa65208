/**
 * Search filters: the scan operator's shortcuts, for the search of a write. They only discard rows that cannot match,
 * and the search evaluates its whole condition on all others.
 */

import type { RowSpan } from '../../../lib/row-span.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { EvalFrame, Expression } from '../../expression/expression.ts'
import type { AccessPath } from '../../planner/access-path.ts'
import type { TableDefinition } from '../../schema/definition.ts'
import { SpanReader } from '../span-reader.ts'
import { planEntries, type ScanConjunct } from './entry-scan.ts'
import type { EntryVisitor } from './row-source.ts'
import { MAX_SPAN_BYTES, MAX_SPAN_FILTERS } from './scan.ts'
import { spanFilterOf } from './span-filters.ts'

/** The result consumes the rows of a span up to the first one that may match. */
export function spanSkipper(
  table: TableDefinition,
  conjuncts: readonly Expression[],
  { values }: EvalFrame,
): ((span: RowSpan) => number) | undefined {
  const loops = conjuncts.slice(0, MAX_SPAN_FILTERS).flatMap((one) => spanFilterOf(one, values) ?? [])
  if (loops.length === 0) return undefined
  return (span) => {
    if (span.size > MAX_SPAN_BYTES) return 0
    const rows = new SpanReader(table, span)
    const offered = rows.count
    for (const loop of loops) loop(rows)
    return rows.count === 0 ? offered : (rows.selected[0] as number)
  }
}

/** O6: spares the fetch of a row that fails a condition on the columns of its index entry. */
export function entryFilter(
  table: TableDefinition,
  access: AccessPath,
  conjuncts: readonly ScanConjunct[],
  frame: EvalFrame,
): EntryVisitor | undefined {
  const filters = planEntries(table, access, [], conjuncts)?.filters ?? []
  if (filters.length === 0) return undefined
  const mayMatch: EntryVisitor['mayMatch'] = (entry) => {
    frame.context.beginRow?.()
    try {
      return filters.every(({ holds }) => holds(entry, frame) === true)
    } catch (error) {
      // A condition on another column may guard this one, so the row decides.
      if (error instanceof SqlFailure) return true
      throw error
    }
  }
  return { isCovering: false, mayMatch, take: () => false, takeUnseen: () => 0 }
}
