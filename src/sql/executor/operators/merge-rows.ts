/**
 * The operator of MERGE (F13). Its input joins the source with the target in the statement's snapshot. It chooses an
 * action for each row, and locks the target only if that action changes it. If the target has changed since the
 * snapshot, it chooses again for the newest version. One that is gone or no longer joins counts as NOT MATCHED.
 */

import { must } from '../../../lib/assert.ts'
import type { ByteString } from '../../../lib/bytes.ts'
import { indexOf, relationOf } from '../../binder/column-numbers.ts'
import { rowMarkOf } from '../../binder/row-marks.ts'
import {
  type MergeOperation,
  type WriteOperation,
  type WrittenCell,
  writeExpressions,
} from '../../binder/write-operation.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { Evaluate } from '../../expression/expression.ts'
import type { WriteNode } from '../../planner/plan.ts'
import { SEQ_COLUMN, triggersOf } from '../../schema/definition.ts'
import type { Tuple, Value } from '../../types/value.ts'
import { sizeOfValues } from '../pipeline/retained-values.ts'
import { type Batch, ROW_BY_ROW } from './batch.ts'
import { type CompileNode, Layout, withColumnsOf } from './layout.ts'
import { BatchRow, type CompiledNode, evaluateAll, type OperatorRun, type Pauses } from './operator-run.ts'
import { compileChecks } from './policy-checks.ts'
import type { RowWriter, TargetRow } from './row-writer.ts'
import { BATCH_BYTES, WRITE_OPERATOR } from './write-rows.ts'

/** The most rows that are locked in one step. Their newest versions are in memory together. */
const STEP_ROWS = 512
/** Deletes only free unique values and inserts only take them, so this order fails only if every other one does. */
const WRITE_ORDER = ['delete', 'update', 'insert'] as const

interface CompiledAction {
  readonly write: WriteOperation
  readonly cells: readonly WrittenCell[]
  readonly values: readonly Evaluate[]
  readonly checkTarget: ReturnType<typeof compileChecks>
  readonly checkWritten: ReturnType<typeof compileChecks>
}

interface CompiledMerge {
  readonly merge: MergeOperation
  readonly input: CompiledNode
  readonly key: Evaluate
  readonly seq: Evaluate
  readonly recheck: Evaluate
  readonly clauses: readonly {
    readonly isMatched: boolean
    readonly condition: Evaluate | null
    readonly action: CompiledAction | null
  }[]
}

/** A row of a batch, for which the snapshot calls for an action. `key` is '' if it has no target. */
interface Candidate {
  readonly index: number
  readonly key: ByteString
  readonly action: CompiledAction
}

interface PendingRow extends TargetRow {
  readonly action: CompiledAction
}

export function compileMerge(node: WriteNode, merge: MergeOperation, compile: CompileNode): CompiledNode {
  const input = compile(node.input, withColumnsOf(writeExpressions({ ...merge, writes: [] })))
  const layout = new Layout(input.columns)
  const byVerb = new Map(
    merge.writes.map((write) => {
      const checkTarget = compileChecks(write, 'conflicting', 'TARGET_VIOLATES_POLICY')
      const checkWritten = compileChecks(write, write.verb === 'insert' ? 'inserted' : 'updated')
      return [write.verb, { write, checkTarget, checkWritten }]
    }),
  )
  const compiled: CompiledMerge = {
    merge,
    input,
    key: layout.compile(merge.key),
    seq: layout.compile(merge.seq),
    recheck: layout.compile(merge.recheck),
    clauses: merge.clauses.map(({ isMatched, condition, action }) => ({
      isMatched,
      condition: condition && layout.compile(condition),
      action: action && {
        ...must(byVerb.get(action.verb), 'write of an action'),
        cells: action.cells,
        values: action.values.map(layout.compile),
      },
    })),
  }
  return { node, columns: [], run: (operator) => new MergeRun(operator, compiled).run() }
}

class MergeRun {
  readonly #operator: OperatorRun
  readonly #writer: RowWriter
  readonly #plan: CompiledMerge
  readonly #row: BatchRow
  /** Like the write operator, it collects its rows and writes them as late as it can. */
  #pending: PendingRow[] = []
  #pendingBytes = 0
  readonly #pendingKeys = new Set<ByteString>()
  /** The targets that have been updated or deleted. A trigger that skips a row leaves it open to another action. */
  readonly #affected = new Set<ByteString>()
  #isOneByOne = false
  #count = 0

  constructor(operator: OperatorRun, plan: CompiledMerge) {
    this.#operator = operator
    this.#writer = must(operator.execution.writer, 'writer of a writing query')
    this.#plan = plan
    this.#row = new BatchRow(operator)
  }

  *run(): Pauses {
    const [operator, writer] = [this.#operator, this.#writer]
    const { merge, input } = this.#plan
    for (const write of merge.writes)
      if (yield* writer.beginWrite(write, operator.execution)) this.#isOneByOne = true
    for (const batch of operator.open(input, writer.isRowByRow ? ROW_BY_ROW : undefined)) {
      if (typeof batch === 'string') yield batch
      else for (let at = 0; at < batch.count; ) at = yield* this.#step(batch, at)
    }
    yield* this.#write()
    for (const write of merge.writes.toReversed()) yield* writer.endWrite(write)
  }

  /** Handles some rows of the batch, and returns the index of the next. */
  *#step(batch: Batch, from: number): Pauses<number> {
    const [operator, writer, row] = [this.#operator, this.#writer, this.#row]
    const candidates: Candidate[] = []
    const most = writer.isRowByRow ? 1 : writer.isLarge ? Math.min(STEP_ROWS, writer.batchRows) : STEP_ROWS
    let index = from
    yield* operator.drive(null, () => {
      row.begin(batch)
      row.index = index
      const key = this.#plan.key(row, operator.frame) as ByteString | null
      const action = this.#choose(key !== null)
      if (action !== null) candidates.push({ index, key: key ?? '', action })
      return ++index < batch.count && candidates.length < most
    })
    // L2: a large statement cannot remember its rows, but the writer recognizes them when they are locked.
    if (writer.isLarge) this.#affected.clear()
    const targets = yield* this.#lock(candidates)
    for (const candidate of candidates) {
      row.begin(batch)
      row.index = candidate.index
      if (candidate.key === '') yield* this.#add(candidate.action, '')
      else yield* this.#addMatched(candidate, targets.get(candidate.key) ?? null)
      if (this.#isFull) yield* this.#write()
    }
    return index
  }

  get #isFull(): boolean {
    const { isRowByRow, isLarge, batchRows } = this.#writer
    return isRowByRow || (isLarge && (this.#pending.length >= batchRows || this.#pendingBytes >= BATCH_BYTES))
  }

  /** Null if no clause applies to the current row, or DO NOTHING does. */
  #choose(isMatched: boolean): CompiledAction | null {
    const [row, { frame }] = [this.#row, this.#operator]
    const clause = this.#plan.clauses.find(
      (each) =>
        each.isMatched === isMatched && (each.condition === null || each.condition(row, frame) === true),
    )
    return clause?.action ?? null
  }

  /** Returns the newest versions of the targets by their keys, with null for each that is gone. */
  *#lock(candidates: readonly Candidate[]): Pauses<ReadonlyMap<ByteString, Tuple | null>> {
    const target = { ...this.#plan.merge, isDeleted: false }
    const newest = new Map<ByteString, Tuple | null>()
    for (const verb of ['update', 'delete']) {
      const keys = [
        ...new Set(candidates.flatMap(({ action, key }) => (action.write.verb === verb ? key : []))),
      ]
      if (keys.length === 0) continue
      const mark = rowMarkOf(target, {
        strength: verb === 'update' ? 'no key update' : 'update',
        wait: 'wait',
      })
      const found = yield* this.#writer.lock(mark, keys, keys.length)
      for (const [i, key] of keys.entries()) {
        newest.set(key, found[i] ?? null)
        if (!found[i] && this.#writer.hasWritten(key)) this.#affected.add(key)
      }
    }
    return newest
  }

  *#addMatched({ key, action: chosen }: Candidate, newest: Tuple | null): Pauses {
    const [operator, row] = [this.#operator, this.#row]
    const { merge, input, seq, recheck } = this.#plan
    if (this.#pendingKeys.has(key)) yield* this.#write()
    const isChanged = newest?.at(SEQ_COLUMN) !== seq(row, operator.frame)
    // A query of WITH may have written the row too.
    if (this.#affected.has(key) || this.#writer.hasWritten(key)) throw new SqlFailure('SECOND_MERGE_ACTION')
    let action: CompiledAction | null = chosen
    if (isChanged) {
      row.columns = input.columns.map((column, at): Value[] => [
        relationOf(column) === merge.relation ? (newest?.at(indexOf(column)) ?? null) : row.at(at),
      ])
      row.index = 0
      row.count = 1
      yield* operator.drive(null, () => {
        action = this.#choose(newest !== null && recheck(row, operator.frame) === true)
        return false
      })
    }
    if (action === null) return
    if (action.write.verb === 'insert') return yield* this.#add(action, '')
    if (action.checkTarget !== undefined) yield* action.checkTarget(operator)(newest as Tuple)
    this.#pendingKeys.add(key)
    yield* this.#add(action, key)
  }

  /** Computes the values of the action for the current row. */
  *#add(action: CompiledAction, key: ByteString): Pauses {
    this.#writer.admit(action.write, ++this.#count, this.#pendingBytes)
    const values = yield* evaluateAll(this.#operator, action.values, this.#row)
    const size = 2 * key.length + sizeOfValues(values)
    this.#operator.take(size, WRITE_OPERATOR)
    this.#pendingBytes += size
    this.#pending.push({ action, cells: action.cells, values, key })
  }

  *#write(): Pauses {
    const [operator, writer] = [this.#operator, this.#writer]
    for (const rows of this.#parts()) {
      const { write, checkWritten } = (rows[0] as PendingRow).action
      if (write.verb === 'insert') {
        yield* writer.insert(write, rows, checkWritten?.(operator))
        continue
      }
      const written = yield* writer.change(write, rows, checkWritten?.(operator))
      for (const [i, { key }] of rows.entries()) if (written[i] !== null) this.#affected.add(key)
    }
    operator.take(-this.#pendingBytes, WRITE_OPERATOR)
    this.#pending = []
    this.#pendingBytes = 0
    this.#pendingKeys.clear()
    if (writer.isLarge) yield* writer.endBatch(operator.execution)
  }

  /** Splits the pending rows into those that can be written together. Only row triggers can observe their order. */
  #parts(): readonly (readonly PendingRow[])[] {
    const keepsOrder =
      this.#isOneByOne || triggersOf(this.#plan.merge.table).some(({ level }) => level === 'row')
    const ordered = keepsOrder
      ? this.#pending
      : WRITE_ORDER.flatMap((verb) => this.#pending.filter(({ action }) => action.write.verb === verb))
    const parts: PendingRow[][] = []
    for (const row of ordered) {
      const { write } = row.action
      const last = this.#isOneByOne ? undefined : parts.at(-1)
      const first = last?.[0]
      if (first?.action.write === write && (write.verb !== 'update' || first.cells === row.cells))
        last?.push(row)
      else parts.push([row])
    }
    return parts
  }
}
