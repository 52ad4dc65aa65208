/**
 * The scan operator. It filters stored rows, and decodes the needed columns of those that match. Most rows of a long
 * scan arrive in spans, which it handles column by column.
 */

import type { RowSpan } from '../../../lib/row-span.ts'
import type { Slice } from '../../../lib/slice.ts'
import { columnNumber, indexOf, relationOf, renumbered } from '../../binder/column-numbers.ts'
import { compileOutput } from '../../expression/compile.ts'
import type { Expression } from '../../expression/expression.ts'
import { comparisonOf, conjunctsOf } from '../../expression-binder/conditions.ts'
import { hasLongCall } from '../../expression-binder/hoist.ts'
import type { AccessPath } from '../../planner/access-path.ts'
import { ENTRY_COST, GET_COST, LOOKUP_COST } from '../../planner/costs.ts'
import type { NodeOf, ScanNode } from '../../planner/plan.ts'
import { StoredRow } from '../../rows/row-codec.ts'
import type { TableDefinition } from '../../schema/definition.ts'
import { extentOf, type Tuple, type Value } from '../../types/value.ts'
import { retainValue } from '../pipeline/retained-values.ts'
import { SpanReader } from '../span-reader.ts'
import { BatchBuilder } from './batch.ts'
import { compileCellSearch } from './cell-search.ts'
import type { DistanceFilter } from './distance-filter.ts'
import { type EntryPlan, EntryScan, planEntries, type ScanConjunct } from './entry-scan.ts'
import { FIRST_JSON_COLUMN, type JsonColumn, JsonColumnReader, JsonColumns } from './json-columns.ts'
import { type KeyFilter, narrowedAccess } from './key-filter.ts'
import { Layout, type Needed, withColumnsOf } from './layout.ts'
import type { CompiledNode, OperatorRun, ScanBudget, Steps } from './operator-run.ts'
import { compileRowList } from './row-lists.ts'
import type { CellSearch, MissedRows, ReadRequest, RowReader } from './row-source.ts'
import { type SpanFilter, spanFilterOf } from './span-filters.ts'
import { rowsWhere } from './streaming.ts'

/** Larger spans have a long row, which must be charged to the cost meter. */
export const MAX_SPAN_BYTES = 32 * 1024
/** Span filters run without a look at the time slice, so their number is limited. */
export const MAX_SPAN_FILTERS = 16

/** A reader cannot be suspended within a row, so conditions with long calls (F22) are applied to its batches. */
export function compileScan(node: ScanNode, needed: Needed, json: readonly JsonColumn[]): CompiledNode {
  const all = node.filter === null ? [] : conjunctsOf(node.filter)
  // The filter refers to columns by id, and a batch by number.
  const long = all.filter(hasLongCall).map((one) => renumbered(one, (id) => columnNumber(node.relation, id)))
  if (long.length === 0) return compileReader(node, needed, json, all, true)
  const reader = compileReader(
    node,
    withColumnsOf(long, needed),
    json,
    all.filter((one) => !hasLongCall(one)),
    false,
  )
  const layout = new Layout(reader.columns)
  const tests = long.map(layout.compile)
  const { columns, positions } = layout.keep(needed)
  const run = (operator: OperatorRun): Steps =>
    rowsWhere(operator, counted(operator, reader.run(operator)), positions, (row) =>
      tests.every((test) => test(row, operator.frame) === true),
    )
  return { node, columns, run }
}

/** Counts the memory of batches that stay within their operator. */
function* counted({ execution: { batchMemory } }: OperatorRun, batches: Steps): Steps {
  for (const batch of batches) {
    const bytes = typeof batch === 'string' ? 0 : batch.bytes
    batchMemory.take(bytes, 'A batch of rows')
    try {
      yield batch
    } finally {
      batchMemory.take(-bytes, '')
    }
  }
}

/** Index entries can stand for their rows only if `conditions` are the whole filter. */
function compileReader(
  node: ScanNode,
  needed: Needed,
  jsonAbove: readonly JsonColumn[],
  conditions: readonly Expression[],
  isWhole: boolean,
): CompiledNode {
  const { table, access, isDeleted } = node
  const columns = [...needed].filter((column) => relationOf(column) === node.relation)
  const ids = columns.map(indexOf)
  const json = new JsonColumns(false, jsonAbove)
  // No index entry provides a jsonb column, so only rows are asked for JSON columns.
  const conjuncts = conditions.map((expression) => {
    const replaced = json.replace(expression)
    return { expression, holds: compileRowList(replaced) ?? compileOutput(replaced) }
  })
  const jsonColumns = json.all
  // A lookup join has two paths for one scan.
  const entryPlans = new Map<AccessPath, EntryPlan | null>()
  const entryPlanOf = (path: AccessPath): EntryPlan | null => {
    if (isWhole && path.enforced !== null && !entryPlans.has(path))
      entryPlans.set(path, planEntries(table, path, ids, conjuncts))
    return entryPlans.get(path) ?? null
  }
  const read = (operator: OperatorRun, search?: CellSearch): Steps => {
    const { frame, memory, scanned, execution, counts } = operator
    const filters = operator.filters.filter(({ column }) => relationOf(column) === node.relation)
    const scan = new Scan(operator, table, ids, conjuncts, filters, jsonColumns)
    if (execution.missed?.relation === node.relation) scan.missed = execution.missed
    if (node.isRepeatable && conjuncts.some(({ expression }) => isNeverTrue(expression, frame.values)))
      return batchesOf(operator, scan.out, { step: () => 'done' })
    const planned = scanned?.access ?? access
    frame.context.beginRow?.()
    const path =
      isDeleted || scanned?.ranges !== undefined ? planned : narrowedAccess(table, planned, filters)
    const entryPlan = search === undefined ? entryPlanOf(path) : null
    const request: ReadRequest = {
      access: path,
      search,
      wanted: operator.wanted - (entryPlan?.isDecisive === true ? (scanned?.skipped ?? 0) : 0),
      entries: entryPlan === null ? undefined : new EntryScan(operator, scan.out, entryPlan),
      onSwitch: (index) => {
        if (counts !== null) counts.switchedTo = index
      },
      onEntries: (count) => {
        if (counts !== null) counts.entries = (counts.entries ?? 0) + count
        operator.spend(ENTRY_COST * count)
      },
      ranges: scanned?.ranges,
      isDeleted,
      frame,
      memory,
      visitSpan: (span: RowSpan) => scan.visitSpan(span),
    }
    if (path.index !== null || path.union.length > 0) scan.rowCost = LOOKUP_COST
    operator.spend(GET_COST * (scanned?.ranges?.length ?? 1))
    const reader = execution.sources(table, node.relation).read(request, (row) => scan.visit(row))
    // The meter holds the key ranges, at twice their size.
    operator.holdInput(Math.floor((frame.context.meter?.heldBytes ?? 0) / 2))
    return batchesOf(operator, scan.out, reader, scanned?.budget)
  }
  if (node.nearest === undefined) return { node, columns, run: read }
  const searchOf = compileCellSearch(node.nearest)
  return {
    node,
    columns,
    *run(operator) {
      yield* read(operator, yield* searchOf(operator))
    },
  }
}

/** ORMs write an empty list as 1 = 0 or IN (NULL). */
function isNeverTrue(conjunct: Expression, values: readonly Value[]): boolean {
  if (conjunct.kind === 'value') return values[conjunct.index] !== true
  if (conjunct.kind !== 'call' || conjunct.args.length !== 2) return false
  const [left, right] = conjunct.args
  if (left?.kind !== 'column' || right?.kind !== 'value') return false
  return values[right.index] === null && comparisonOf(conjunct) !== null
}

/** A filter, split into its loops over spans and the conjuncts that are left. */
interface SplitFilter {
  readonly loops: readonly SpanFilter[]
  readonly rest: readonly ScanConjunct[]
}

class Scan {
  readonly out: BatchBuilder
  /** What a row outside a span takes from the budget of a restart. */
  rowCost = 1
  missed: MissedRows | null = null
  readonly #operator: OperatorRun
  readonly #table: TableDefinition
  readonly #ids: readonly number[]
  readonly #conjuncts: readonly ScanConjunct[]
  readonly #keyFilters: readonly KeyFilter[]
  readonly #json: JsonColumnReader | null
  readonly #nearest: DistanceFilter | undefined
  /** Made for the first span, because a read by key has none. */
  #split: SplitFilter | null = null

  constructor(
    operator: OperatorRun,
    table: TableDefinition,
    ids: readonly number[],
    conjuncts: readonly ScanConjunct[],
    keyFilters: readonly KeyFilter[],
    json: readonly JsonColumn[],
  ) {
    this.out = new BatchBuilder(ids.length, operator.wanted)
    this.#operator = operator
    this.#table = table
    this.#ids = ids
    this.#conjuncts = conjuncts
    this.#keyFilters = keyFilters
    this.#json = json.length === 0 ? null : new JsonColumnReader(json, operator.frame)
    this.#nearest = operator.scanned?.nearest
  }

  visit(row: Tuple): void {
    const { counts, frame } = this.#operator
    const ids = this.#ids
    if (counts !== null) counts.read++
    this.#operator.spend(this.rowCost)
    for (const { column, keys } of this.#keyFilters) {
      // The texts of rejected rows must not add up in the cost meter.
      frame.context.beginRow?.()
      if (!keys.mayHave(row.at(indexOf(column)))) return
    }
    if (!this.#matches(row, this.#conjuncts)) return
    const whole = this.#json?.extend(row) ?? row
    for (let i = 0; i < ids.length; i++) this.out.set(i, retainValue(whole.at(ids[i] as number)))
    this.out.endRow()
  }

  visitSpan(span: RowSpan): number {
    if (span.size > MAX_SPAN_BYTES) return 0
    const { frame, counts } = this.#operator
    this.#split ??= splitFilter(this.#conjuncts, frame.values)
    const rows = new SpanReader(this.#table, span)
    const offered = rows.count
    let { rest } = this.#split
    for (const loop of this.#split.loops) if (!loop(rows)) rest = this.#conjuncts
    for (const { column, keys } of this.#keyFilters) keys.narrow(rows, indexOf(column))
    const stored = new StoredRow(frame.context.meter)
    const consumed = this.#select(rows, rest, stored) ?? offered
    if (!this.#decode(rows, stored)) return 0
    if (counts !== null) counts.read += consumed
    this.#operator.spend(consumed)
    return consumed
  }

  #matches(row: Tuple, conjuncts: readonly ScanConjunct[]): boolean {
    const { frame } = this.#operator
    frame.context.beginRow?.()
    const whole = this.#json?.extend(row) ?? row
    for (let i = 0; i < conjuncts.length; i++)
      if ((conjuncts[i] as ScanConjunct).holds(whole, frame) !== true) return false
    if (this.#nearest !== undefined && row instanceof StoredRow && !this.#nearest.mayPass(row)) return false
    // This test decodes the vector, so it comes last.
    return this.missed === null || !this.missed.has(row)
  }

  /**
   * Narrows the selection to the rows that match `conjuncts` and fit into the batch. If it stops early, it returns how
   * many rows of the span it has dealt with.
   */
  #select(rows: SpanReader, conjuncts: readonly ScanConjunct[], stored: StoredRow): number | null {
    const { selected, count } = rows
    const { room } = this.out
    if (conjuncts.length === 0 && this.#nearest === undefined && this.missed === null) {
      rows.count = Math.min(count, room)
      return count < room ? null : (selected[room - 1] as number) + 1
    }
    const { slice } = this.#operator.execution
    let kept = 0
    let stop: number | null = null
    for (let i = 0; i < count && stop === null; i++) {
      const index = selected[i] as number
      try {
        if (this.#matches(rows.read(i, stored), conjuncts)) selected[kept++] = index
        if (kept === room || !slice.shouldContinue()) stop = index + 1
      } catch {
        // The row is visited alone next, and fails again after the rows before it have been added.
        stop = index
      }
    }
    rows.count = kept
    return stop
  }

  /**
   * Adds no row, and returns false, if values are much larger than what is stored, as an added column's can be, or if a
   * JSON column requires its closure.
   */
  #decode(rows: SpanReader, stored: StoredRow): boolean {
    const { out } = this
    const ids = this.#ids
    let bytes = 0
    this.#operator.frame.context.beginRow?.()
    for (let position = 0; position < ids.length && rows.count > 0; position++) {
      const id = ids[position] as number
      const values = out.column(position)
      if (rows.decode(id, values, out.count)) continue
      for (let i = 0; i < rows.count; i++) {
        const row = rows.read(i, stored)
        const value = id < FIRST_JSON_COLUMN ? retainValue(row.at(id)) : this.#json?.readStored(row, id)
        if (value === undefined) return false
        values[out.count + i] = value
        bytes += extentOf(value)
        if (bytes > MAX_SPAN_BYTES) return false
      }
    }
    out.endRows(rows.count, bytes + rows.textLength)
    return true
  }
}

function splitFilter(conjuncts: readonly ScanConjunct[], values: readonly Value[]): SplitFilter {
  const loops: SpanFilter[] = []
  const rest = conjuncts.filter(({ expression }, i) => {
    const loop = i < MAX_SPAN_FILTERS ? spanFilterOf(expression, values) : null
    if (loop !== null) loops.push(loop)
    return loop === null
  })
  return { loops, rest }
}

/** Runs a reader that adds rows to `out`. Its slice also ends whenever a batch is full, or `budget` is spent. */
export function* batchesOf(
  operator: OperatorRun,
  out: BatchBuilder,
  reader: RowReader,
  budget: ScanBudget | null = null,
): Steps {
  const { execution } = operator
  const slice: Slice = {
    shouldContinue: () =>
      !out.isFull && (budget === null || budget.left > 0) && execution.slice.shouldContinue(),
    weigh: (bytes) => execution.slice.weigh?.(bytes),
    keep: (bytes) => operator.holdInput(bytes),
  }
  for (;;) {
    let outcome: ReturnType<RowReader['step']>
    try {
      outcome = reader.step(slice)
    } catch (error) {
      outcome = error as Error
    }
    if (budget !== null && budget.left <= 0 && outcome === 'again' && out.count === 0)
      budget.isExhausted = true
    if (outcome !== 'waiting' && out.count > 0) yield out.take()
    else if (outcome === 'again' || outcome === 'waiting') yield outcome
    if (outcome === 'done') return
    if (typeof outcome !== 'string') throw outcome
  }
}

export function compileCount(node: NodeOf<'count'>): CompiledNode {
  const { columns } = node
  return {
    node,
    columns,
    *run({ execution }) {
      const column = [execution.sources(node.table).rowCount]
      yield { count: 1, columns: columns.map(() => column), bytes: 0 }
    },
  }
}
