/**
 * The operator of INSERT, UPDATE and DELETE (P11). It collects all of its input and writes it in one step, so that
 * constraints hold for the statement and not for each row. Its output is the written rows, for RETURNING.
 */

import { must } from '../../../lib/assert.ts'
import type { ByteString } from '../../../lib/bytes.ts'
import { limits } from '../../../protocol/limits.ts'
import type { ConflictUpdate, NewValues, WrittenCell } from '../../binder/bound-write.ts'
import { indexOf, relationOf } from '../../binder/column-numbers.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { EvalFrame } from '../../expression/expression.ts'
import type { WriteNode } from '../../planner/plan.ts'
import { ROW_KEY_COLUMN } from '../../schema/definition.ts'
import type { Tuple, Value } from '../../types/value.ts'
import { sizeOfValues } from '../retained-values.ts'
import { BatchBuilder } from './batch.ts'
import { type CompileNode, Layout, type Needed, withColumnsOf } from './layout.ts'
import {
  BatchRow,
  type CompiledNode,
  eachRow,
  type OperatorRun,
  type Pauses,
  type Steps,
} from './operator-run.ts'
import type { NewRowValues, RowConflict, TargetRow } from './row-writer.ts'

const OPERATOR = 'The rows to write'

/** `kept` has the columns of other tables that RETURNING uses. An inserted row has neither those nor a key. */
type InputRow = TargetRow & { readonly kept: readonly Value[] }
type Written = readonly (Tuple | null)[]

export function compileWrite(node: WriteNode, needed: Needed, compile: CompileNode): CompiledNode {
  const { write, key } = node
  const input = compile(node.input, withColumnsOf([key, write.form, ...write.values], needed))
  const layout = new Layout(input.columns)
  const kept = layout.keep(needed)
  const own = [...needed].filter((column) => relationOf(column) === write.relation)
  const keyAt = key === null ? null : layout.positionOf(key.column)
  const newValues = compileNewValues(write, layout)
  const update = write.conflict?.update ?? null
  const resolve = update && compileConflicts(update)

  function* collect(operator: OperatorRun): Pauses<readonly InputRow[]> {
    const rows: InputRow[] = []
    const keys = new Set<ByteString>()
    yield* eachRow(operator, operator.open(input), null, (row) => {
      const key = keyAt === null ? '' : (row.at(keyAt) as ByteString)
      // A row that a join gives several times is written once.
      if (keyAt !== null && keys.has(key)) return true
      const found = { ...newValues(row, operator.frame), key, kept: kept.positions.map((at) => row.at(at)) }
      if (rows.length === limits.sqlChangedRows)
        throw new SqlFailure('TOO_MANY_ROWS', [`more than ${rows.length}`, `${limits.sqlChangedRows}`])
      operator.take(2 * key.length + sizeOfValues(found.values) + sizeOfValues(found.kept), OPERATOR)
      keys.add(key)
      rows.push(found)
      return true
    })
    return rows
  }

  function* apply(operator: OperatorRun, rows: readonly InputRow[]): Pauses<Written> {
    const writer = must(operator.execution.writer, 'writer of a writing query')
    if (write.verb !== 'insert') return yield* writer.change(write, rows)
    const outcomes = yield* writer.insert(write, rows)
    if (resolve === null) return outcomes as Written
    const targets = yield* resolve(operator, outcomes.filter(isConflict))
    const updated = yield* writer.change(write, [...targets.values()])
    const byConflict = new Map([...targets.keys()].map((conflict, i) => [conflict, updated[i] ?? null]))
    return outcomes.map((outcome) => (isConflict(outcome) ? (byConflict.get(outcome) ?? null) : outcome))
  }

  function* run(operator: OperatorRun): Steps {
    const rows = yield* collect(operator)
    const written = yield* apply(operator, rows)
    if (!node.isReturning) return
    const out = new BatchBuilder(kept.columns.length + own.length, operator.wanted)
    let at = 0
    yield* operator.drive(out, () => {
      const row = written[at] ?? null
      if (row !== null) {
        const values = [...(rows[at] as InputRow).kept, ...own.map((column) => row.at(indexOf(column)))]
        for (const [position, value] of values.entries()) out.set(position, value)
        out.endRow()
      }
      return ++at < written.length
    })
  }

  return { node, columns: [...kept.columns, ...own], run }
}

function isConflict(outcome: Tuple | RowConflict): outcome is RowConflict {
  return 'excluded' in outcome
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
): (operator: OperatorRun, conflicts: readonly RowConflict[]) => Pauses<Map<RowConflict, TargetRow>> {
  const columns = [...withColumnsOf([update.condition, ...update.values])]
  const layout = new Layout(columns)
  const condition = update.condition && layout.compile(update.condition)
  const newValues = compileNewValues(update, layout)
  return function* (operator, conflicts) {
    const targets = new Map<RowConflict, TargetRow>()
    const keys = new Set<ByteString>()
    const row = new BatchRow(operator)
    for (const conflict of conflicts) {
      const { existing, excluded } = conflict
      const key = existing.at(ROW_KEY_COLUMN) as ByteString
      if (keys.has(key)) throw new SqlFailure('SECOND_CHANGE')
      yield* operator.drive(null, () => {
        row.columns = columns.map((column) => [
          (relationOf(column) === update.existing ? existing : excluded).at(indexOf(column)),
        ])
        if (condition !== null && condition(row, operator.frame) !== true) return false
        const target = { ...newValues(row, operator.frame), key }
        operator.take(sizeOfValues(target.values), OPERATOR)
        keys.add(key)
        targets.set(conflict, target)
        return false
      })
    }
    return targets
  }
}
