/**
 * Entry scans (O6): the part of the scan operator that works on index entries. It spares the fetch of a row that fails
 * a condition on the entry's columns, that OFFSET skips, or of which the entry has all that is needed.
 */

import { SqlFailure } from '../../errors/failure.ts'
import { columnsOf, type Evaluate, type Expression } from '../../expression/expression.ts'
import { isVolatile } from '../../expression-binder/hoist.ts'
import type { AccessPath } from '../../planner/access-path.ts'
import { ENTRY_COST } from '../../planner/costs.ts'
import type { TableDefinition } from '../../schema/definition.ts'
import type { Tuple } from '../../types/value.ts'
import { entryColumns } from '../entry-row.ts'
import { retainValue } from '../pipeline/retained-values.ts'
import type { BatchBuilder } from './batch.ts'
import type { OperatorRun } from './operator-run.ts'
import type { EntryVisitor } from './row-source.ts'

export interface ScanConjunct {
  readonly expression: Expression
  readonly holds: Evaluate
}

export interface EntryPlan {
  /** The columns of the output. */
  readonly ids: readonly number[]
  readonly filters: readonly ScanConjunct[]
  /** Every entry that passes `filters` belongs to a matching row. */
  readonly isDecisive: boolean
  readonly isCovering: boolean
}

/** Returns null if the entries of the path can spare no fetch. */
export function planEntries(
  table: TableDefinition,
  { index, enforced }: AccessPath,
  ids: readonly number[],
  conjuncts: readonly ScanConjunct[],
): EntryPlan | null {
  if (index === null || enforced === null || conjuncts.some(({ expression }) => isVolatile(expression)))
    return null
  const available = entryColumns(table, index)
  const open = conjuncts.filter(({ expression }) => !enforced.has(expression))
  const filters = open.filter(({ expression }) => [...columnsOf(expression)].every((id) => available.has(id)))
  const isDecisive = filters.length === open.length
  if (!isDecisive && filters.length === 0) return null
  return { ids, filters, isDecisive, isCovering: isDecisive && ids.every((id) => available.has(id)) }
}

export class EntryScan implements EntryVisitor {
  readonly isCovering: boolean
  readonly #operator: OperatorRun
  readonly #out: BatchBuilder
  readonly #ids: readonly number[]
  readonly #filters: readonly ScanConjunct[]
  /** The number of rows whose values nothing reads, which are passed on as NULLs. */
  #skipped: number
  #isFetching = false

  constructor(operator: OperatorRun, out: BatchBuilder, { ids, filters, isDecisive, isCovering }: EntryPlan) {
    const { values } = operator.frame
    this.isCovering = isCovering
    this.#operator = operator
    this.#out = out
    this.#ids = ids
    // ORMs add conditions such as 1 = 1.
    this.#filters = filters.filter(
      ({ expression }) => expression.kind !== 'value' || values[expression.index] !== true,
    )
    this.#skipped = !isDecisive
      ? 0
      : ids.length === 0
        ? Number.POSITIVE_INFINITY
        : (operator.scanned?.skipped ?? 0)
  }

  mayMatch(entry: Tuple): boolean {
    const filters = this.#filters
    if (filters.length === 0) return true
    const { frame } = this.#operator
    frame.context.beginRow?.()
    try {
      for (let i = 0; i < filters.length; i++) {
        if ((filters[i] as ScanConjunct).holds(entry, frame) === true) continue
        this.#count(1)
        return false
      }
    } catch (error) {
      if (!(error instanceof SqlFailure)) throw error
      // A condition on another column may guard this one, or LIMIT may not reach the row, so the row decides.
      this.#isFetching = true
    }
    return true
  }

  take(entry: Tuple): boolean {
    if (this.#isFetching) return false
    if (this.#skipped > 0) return this.#skip(1) === 1
    if (!this.isCovering) return false
    const ids = this.#ids
    for (let i = 0; i < ids.length; i++) this.#out.set(i, retainValue(entry.at(ids[i] as number)))
    this.#out.endRow()
    this.#count(1)
    return true
  }

  takeUnseen(count: number): number {
    const most = Math.min(count, this.#skipped, this.#out.room)
    return this.#filters.length === 0 && most > 0 ? this.#skip(most) : 0
  }

  #skip(count: number): number {
    const out = this.#out
    for (let position = 0; position < this.#ids.length; position++) {
      const column = out.column(position)
      for (let i = 0; i < count; i++) column[out.count + i] = null
    }
    out.endRows(count, 0)
    this.#skipped -= count
    this.#count(count)
    return count
  }

  #count(entries: number): void {
    const { counts } = this.#operator
    if (counts !== null) counts.read += entries
    this.#operator.spend(ENTRY_COST * entries)
  }
}
