/**
 * The operator of INSERT, UPDATE and DELETE (P11). It collects all of its input and writes it in one step, so that
 * constraints hold for the statement and not for each row. A large statement (L2) writes batch by batch, and one whose
 * triggers or routines may use tables (F7) row by row. The output is the written rows, for RETURNING.
 */

import { must } from '../../../lib/assert.ts'
import type { ByteString } from '../../../lib/bytes.ts'
import { KeySet } from '../../../lib/key-set.ts'
import { indexOf, relationOf } from '../../binder/column-numbers.ts'
import type { ConflictUpdate, NewValues, WriteOperation, WrittenCell } from '../../binder/write-operation.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { EvalFrame } from '../../expression/expression.ts'
import type { WriteNode } from '../../planner/plan.ts'
import { ROW_KEY_COLUMN, XMAX_COLUMN, XMIN_COLUMN } from '../../schema/definition.ts'
import type { Tuple, Value } from '../../types/value.ts'
import { sizeOfValues } from '../pipeline/retained-values.ts'
import { BatchBuilder, ROW_BY_ROW } from './batch.ts'
import { type CompileNode, Layout, type Needed, withColumnsOf } from './layout.ts'
import {
  BatchRow,
  type CompiledNode,
  type OperatorRun,
  type PauseReason,
  type Pauses,
  type Steps,
} from './operator-run.ts'
import { compileChecks, compileViewChecks } from './policy-checks.ts'
import { ReturnedColumns } from './returned-columns.ts'
import {
  isConflict,
  type NewRowValues,
  type RowCheck,
  type RowConflict,
  type RowWriter,
  type TargetRow,
} from './row-writer.ts'

export const WRITE_OPERATOR = 'The rows to write'
/** The size of a large statement's batches. */
export const BATCH_BYTES = 2 * 1024 * 1024

/** `kept` has the columns of other tables that RETURNING uses. An inserted row has neither those nor a key. */
type InputRow = TargetRow & { readonly kept: readonly Value[] }
type Written = readonly (Tuple | null)[]

export const NOTHING_KEPT: readonly Value[] = []

export function compileWrite(
  node: WriteNode<WriteOperation>,
  needed: Needed,
  compile: CompileNode,
): CompiledNode {
  const { write, key } = node
  const input = compile(node.input, withColumnsOf([key, write.form, ...write.values], needed))
  const layout = new Layout(input.columns)
  const kept = layout.keep(needed)
  const { columns, output } = compileOutput(write, needed, kept.columns)
  const collect = compileInput(node, input, layout, kept.positions)
  const update = write.conflict?.update ?? null
  const resolve = update && compileConflicts(update)
  const [checkInserted, checkUpdated, checkConflicting] = (
    ['inserted', 'updated', 'conflicting'] as const
  ).map((rows) => compileChecks(write, rows))
  const checkOption = compileViewChecks(write, 'written')
  const checkShown = compileViewChecks(write, 'conflicting')

  /** `replaced` receives the rows that an upsert has updated, at the positions of their outcomes. */
  function* apply(
    operator: OperatorRun,
    writer: RowWriter,
    rows: readonly InputRow[],
    replaced: Tuple[],
  ): Pauses<Written> {
    if (write.verb !== 'insert') return yield* writer.change(write, rows, checkUpdated?.(operator))
    const outcomes = yield* writer.insert(write, rows, checkInserted?.(operator))
    if (resolve === null) return outcomes as Written
    // F35: a view must not hand a row that it hides to a role that cannot read the table.
    const isLimited = checkShown !== undefined && !writer.mayReadAllRows(write.table)
    const checks = [checkConflicting, isLimited ? checkShown : undefined].flatMap(
      (check) => check?.(operator) ?? [],
    )
    const targets = yield* resolve(operator, outcomes.filter(isConflict), checks)
    const updated = yield* writer.change(write, [...targets.values()], checkUpdated?.(operator))
    for (const { values } of targets.values()) operator.take(-sizeOfValues(values), WRITE_OPERATOR)
    for (const [at, outcome] of outcomes.entries()) if (isConflict(outcome)) replaced[at] = outcome.existing
    const byConflict = new Map(
      [...targets.keys()].map((conflict, i) => [conflict, asUpserted(updated[i] ?? null)]),
    )
    return outcomes.map((outcome) => (isConflict(outcome) ? (byConflict.get(outcome) ?? null) : outcome))
  }

  function* run(operator: OperatorRun): Steps {
    const { execution } = operator
    const writer = must(execution.writer, 'writer of a writing query')
    const isOneByOne = yield* writer.beginWrite(write, execution)
    for (const rows of collect(operator, writer)) {
      if (typeof rows === 'string') {
        yield rows
        continue
      }
      for (const part of isOneByOne ? rows.map((row) => [row]) : [rows]) {
        const replaced: Tuple[] = []
        const written = yield* apply(operator, writer, part, replaced)
        const check = checkOption?.(operator)
        if (check !== undefined) for (const row of written) if (row !== null) yield* check(row)
        if (node.isReturning) yield* output(operator, part, written, replaced)
      }
      if (writer.isLarge) yield* writer.endBatch(execution)
    }
    yield* writer.endWrite(write)
  }

  return { node, columns, run }
}

/** `kept` are the columns that RETURNING takes from the input. */
function compileOutput(
  write: WriteOperation,
  needed: Needed,
  kept: readonly number[],
): {
  readonly columns: readonly number[]
  output(operator: OperatorRun, rows: readonly InputRow[], written: Written, replaced: Written): Steps
} {
  const own = new ReturnedColumns(
    [...needed].filter((column) => !kept.includes(column)),
    write.relation,
    write.versions,
  )
  const columns = [...kept, ...own.columns]
  function* output(
    operator: OperatorRun,
    rows: readonly InputRow[],
    written: Written,
    replaced: Written,
  ): Steps {
    const out = new BatchBuilder(columns.length, operator.wanted)
    let at = 0
    yield* operator.drive(out, () => {
      const row = written[at] ?? null
      if (row !== null) {
        const values = [
          ...(rows[at] as InputRow).kept,
          ...own.values(row, write.verb === 'delete', replaced[at] ?? null),
        ]
        for (const [position, value] of values.entries()) out.set(position, value)
        out.endRow()
      }
      return ++at < written.length
    })
  }
  return { columns, output }
}

/** D23: by its `xmax`, applications tell a row that an upsert has updated from one that it has inserted. */
function asUpserted(row: Tuple | null): Tuple | null {
  return row && { at: (column) => row.at(column === XMAX_COLUMN ? XMIN_COLUMN : column) }
}

/** The result yields all input rows as one list, unless the writer needs them in batches or one by one. */
function compileInput(
  { write, key }: WriteNode<WriteOperation>,
  input: CompiledNode,
  layout: Layout,
  kept: readonly number[],
): (operator: OperatorRun, writer: RowWriter) => Generator<InputRow[] | PauseReason, void, void> {
  const keyAt = key === null ? null : layout.positionOf(key.column)
  const newValues = compileNewValues(write, layout)
  return function* (operator, writer) {
    const { isRowByRow } = writer
    let rows: InputRow[] = []
    let bytes = 0
    let count = 0
    const keys = new KeySet()
    const row = new BatchRow(operator)
    const isFull = (): boolean =>
      isRowByRow || (writer.isLarge && (rows.length >= writer.batchRows || bytes >= BATCH_BYTES))
    const add = (): void => {
      const key = keyAt === null ? '' : (row.at(keyAt) as ByteString)
      // A row that a join gives several times is written once.
      if (keyAt !== null && keys.has(key)) return
      // V8 is slow to add a property to the result of a spread.
      const { cells, values } = newValues(row, operator.frame)
      const found = {
        cells,
        values,
        key,
        kept: kept.length === 0 ? NOTHING_KEPT : kept.map((at) => row.at(at)),
      }
      const size = 2 * key.length + sizeOfValues(found.values) + sizeOfValues(found.kept)
      writer.admit(write, ++count, bytes + size)
      operator.take(size, WRITE_OPERATOR)
      bytes += size
      // Computing the values may have been suspended, and then began again.
      if (keyAt !== null) keys.add(key)
      rows.push(found)
    }
    for (const batch of operator.open(input, isRowByRow ? ROW_BY_ROW : undefined)) {
      if (typeof batch === 'string') {
        yield batch
        continue
      }
      row.columns = batch.columns
      for (let at = 0; at < batch.count;) {
        yield* operator.drive(null, () => {
          row.index = at
          add()
          return ++at < batch.count && !isFull()
        })
        if (!isFull()) continue
        yield rows
        operator.take(-bytes, WRITE_OPERATOR)
        rows = []
        bytes = 0
        keys.clear()
      }
    }
    yield rows
  }
}

function compileNewValues(
  { values, forms, form }: NewValues,
  layout: Layout,
): (row: BatchRow, frame: EvalFrame) => NewRowValues {
  const closures = values.map(layout.compile)
  const formOf = layout.compile(form)
  return (row, frame) => ({
    cells: forms[formOf(row, frame) as number] as readonly WrittenCell[],
    values: closures.map((closure) => closure(row, frame)),
  })
}

/** ON CONFLICT DO UPDATE: computes the update for each conflict that satisfies the condition. */
function compileConflicts(
  update: ConflictUpdate,
): (
  operator: OperatorRun,
  conflicts: readonly RowConflict[],
  checks: readonly RowCheck[],
) => Pauses<Map<RowConflict, TargetRow>> {
  const columns = [...withColumnsOf([update.condition, ...update.values])]
  const layout = new Layout(columns)
  const condition = update.condition && layout.compile(update.condition)
  const newValues = compileNewValues(update, layout)
  return function* (operator, conflicts, checks) {
    const targets = new Map<RowConflict, TargetRow>()
    const keys = new Set<ByteString>()
    const row = new BatchRow(operator)
    for (const conflict of conflicts) {
      const { existing, excluded } = conflict
      const key = existing.at(ROW_KEY_COLUMN) as ByteString
      if (keys.has(key)) throw new SqlFailure('SECOND_CHANGE')
      for (const check of checks) yield* check(existing)
      yield* operator.drive(null, () => {
        row.columns = columns.map((column) => [
          (relationOf(column) === update.existing ? existing : excluded).at(indexOf(column)),
        ])
        if (condition !== null && condition(row, operator.frame) !== true) return false
        const target = { ...newValues(row, operator.frame), key }
        operator.take(sizeOfValues(target.values), WRITE_OPERATOR)
        keys.add(key)
        targets.set(conflict, target)
        return false
      })
    }
    return targets
  }
}
