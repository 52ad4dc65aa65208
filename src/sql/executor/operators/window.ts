/**
 * Window operator: adds the results of window calls to rows that arrive sorted by partition and ORDER BY keys. It
 * buffers one partition at a time, or no rows at all if its calls only number or rank them.
 */

import { must } from '../../../lib/assert.ts'
import type { Slice } from '../../../lib/slice.ts'
import { callExpressions, isStreamed, mapFrame, type WindowCall } from '../../binder/bound-window.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { evaluateOnce } from '../../expression/compile.ts'
import type { Evaluate, Expression } from '../../expression/expression.ts'
import type { WindowFrame } from '../../parser/query-syntax.ts'
import type { WindowNode } from '../../planner/plan.ts'
import { compareValues } from '../../types/compare.ts'
import { extentOf, type Value } from '../../types/value.ts'
import { FrameCursor, type RangeKey } from '../windows/frame.ts'
import { FrameAggregate } from '../windows/frame-aggregate.ts'
import { WindowPartition } from '../windows/partition.ts'
import { BatchBuilder, type Column } from './batch.ts'
import { type CompileNode, Layout, type Needed, withColumnsOf } from './layout.ts'
import {
  BatchRow,
  type CompiledNode,
  evaluateAll,
  type OperatorRun,
  type Pauses,
  type Steps,
} from './operator-run.ts'

/** Returns a call's result for the current row, or undefined if the time slice ran out: call it again. */
type NextResult = (slice: Slice) => Value | undefined
type StartCall = (partition: WindowPartition) => NextResult

interface WindowSpec {
  readonly input: CompiledNode
  /** The input positions of the partition keys followed by the ORDER BY keys, and of the columns that are passed on. */
  readonly keys: readonly number[]
  readonly kept: readonly number[]
  readonly partitionKeys: number
  readonly isStreamed: boolean
}

/** The memory of the state of one call. */
const CALL_BYTES = 1_024

export function compileWindow(node: WindowNode, needed: Needed, compile: CompileNode): CompiledNode {
  const calls = node.calls.filter(({ column }) => needed.has(column))
  const keys = [...node.partition, ...node.order.map(({ expression }) => expression)]
  const input = compile(node.input, withColumnsOf([...keys, ...calls.flatMap(callExpressions)], needed))
  const layout = new Layout(input.columns)
  const { columns, positions } = layout.keep(needed)
  const [first] = node.order
  const rangeKey = first === undefined ? null : { ...first, kind: first.expression.type.kind }
  const compiled = calls.map((call) => compileCall(call, layout, rangeKey))
  const spec: WindowSpec = {
    input,
    keys: keys.map(({ column }) => layout.positionOf(column)),
    kept: positions,
    partitionKeys: node.partition.length,
    isStreamed: calls.every(isStreamed),
  }
  return {
    node,
    columns: [...columns, ...calls.map(({ column }) => column)],
    *run(operator) {
      const starts: StartCall[] = []
      for (const prepare of compiled) starts.push(yield* prepare(operator))
      operator.take(CALL_BYTES * starts.length, 'A window function')
      yield* new WindowRun(spec, starts, operator).rows()
    },
  }
}

/** The returned function evaluates what is constant for one run of the operator. */
function compileCall(
  call: WindowCall,
  layout: Layout,
  key: RangeKey | null,
): (operator: OperatorRun) => Pauses<StartCall> {
  const { callee, args, filter, frame } = call
  const offsets = [frame.start, frame.end].map(
    ({ offset }): Evaluate => (offset === null ? () => null : layout.compile(offset)),
  )
  const collector = 'collectors' in callee ? callee.collectors(call) : null
  return function* (operator) {
    const [start = null, end = null] = yield* evaluateAll(operator, offsets)
    const bounds = mapFrame(frame, (_offset, bound) =>
      checkOffset(bound === 'starting' ? start : end, bound, frame),
    )
    // The planner leaves only columns and values as arguments.
    const readerOf = (arg: Expression): ((partition: WindowPartition, row: number) => Value) => {
      if (arg.kind === 'column') {
        const position = layout.positionOf(arg.column)
        return ({ columns }, row) => (columns[position] as Column)[row] as Value
      }
      const value = evaluateOnce(arg, operator.frame)
      return () => value
    }
    const readers = args.map(readerOf)
    const passes = filter && readerOf(filter)
    return (partition) => {
      const at = (argument: number, row: number): Value => readers[argument]?.(partition, row) ?? null
      if ('needs' in callee) {
        const cursor = callee.needs === 'frame' ? new FrameCursor(bounds, key, partition) : null
        const next = callee.start(partition, {
          count: args.length,
          at,
          frameRow: (index) => cursor?.rowAt(index) ?? -1,
        })
        return cursor === null ? next : (slice) => (cursor.move(slice) ? next() : undefined)
      }
      const takesNulls = callee.takesNulls || args.length === 0
      const first = (row: number): Value | undefined => {
        const value = passes === null || passes(partition, row) === true ? at(0, row) : undefined
        return value === null && !takesNulls ? undefined : value
      }
      const spec = {
        collector: must(collector, 'collector'),
        isSorted: callee.isOrderedSet,
        first,
        second: (row: number) => at(1, row),
      }
      const cursor = new FrameCursor(bounds, key, partition)
      const aggregate = new FrameAggregate(spec, cursor, partition)
      return (slice) => (cursor.move(slice) ? aggregate.result(slice) : undefined)
    }
  }
}

/** A RANGE offset is checked for its sign only when it is applied, as in PostgreSQL. */
function checkOffset(offset: Value, bound: string, { unit }: WindowFrame<unknown>): Value {
  if (offset === null) throw new SqlFailure('NULL_FRAME_OFFSET', [bound])
  if (unit !== 'range' && Number(offset) < 0) throw new SqlFailure('NEGATIVE_FRAME_OFFSET', [bound])
  return offset
}

class WindowRun {
  readonly #spec: WindowSpec
  readonly #starts: readonly StartCall[]
  readonly #operator: OperatorRun
  readonly #out: BatchBuilder
  /** The next input row, and the number of rows in its batch. */
  readonly #row: BatchRow
  #count = 0
  /** The keys of the previous input row. */
  readonly #keys: Value[] = []
  #keyBytes = 0
  #partition: WindowPartition | null = null
  #calls: readonly NextResult[] = []
  /** The partition is complete, and its rows are being emitted. */
  #isEmitting = false
  /** The call whose result for the current row comes next. */
  #call = 0
  readonly #results: Value[] = []

  constructor(spec: WindowSpec, starts: readonly StartCall[], operator: OperatorRun) {
    this.#spec = spec
    this.#starts = starts
    this.#operator = operator
    this.#out = new BatchBuilder(spec.kept.length + starts.length, operator.wanted)
    this.#row = new BatchRow(operator)
  }

  *rows(): Steps {
    const operator = this.#operator
    const { input, isStreamed } = this.#spec
    for (const batch of operator.open(input, isStreamed ? operator.wanted : Number.POSITIVE_INFINITY)) {
      if (typeof batch === 'string') {
        yield batch
        continue
      }
      this.#row.columns = batch.columns
      this.#row.index = 0
      this.#count = batch.count
      yield* operator.drive(this.#out, this.#step)
    }
    this.#endPartition()
    yield* operator.drive(this.#out, this.#step)
  }

  readonly #step = (): boolean => {
    if (this.#isEmitting) this.#emitRow(this.#partition as WindowPartition)
    else if (this.#row.index < this.#count) this.#readRow()
    else return false
    return true
  }

  /** The first row of the next partition ends the current one, and is then read again. */
  #readRow(): void {
    const { keys, partitionKeys, isStreamed } = this.#spec
    const row = this.#row
    const equalKeys = this.#compareKeys()
    const isFirst = this.#partition === null
    if (!isFirst && equalKeys < partitionKeys) return this.#endPartition()
    const partition = this.#partition ?? this.#startPartition()
    const isNewGroup = isFirst || equalKeys < keys.length
    if (isStreamed) {
      partition.advance(isNewGroup)
      this.#addRow(row.columns, row.index)
    } else partition.add(row, isNewGroup ? (this.#keys[partitionKeys] ?? null) : undefined)
    row.index++
  }

  /** Returns how many leading keys of the next row equal those of the previous one. */
  #compareKeys(): number {
    const { keys } = this.#spec
    let equalKeys = 0
    let bytes = 0
    for (let i = 0; i < keys.length; i++) {
      const value = this.#row.at(keys[i] as number)
      const previous = this.#keys[i] ?? null
      if (typeof value !== 'number') bytes += extentOf(value)
      const isEqual =
        value === previous || (value !== null && previous !== null && compareValues(value, previous) === 0)
      if (isEqual && equalKeys === i) equalKeys++
      this.#keys[i] = value
    }
    this.#operator.execution.slice.weigh?.(bytes)
    if (bytes !== this.#keyBytes) this.#operator.take(bytes - this.#keyBytes, 'A window function')
    this.#keyBytes = bytes
    return equalKeys
  }

  #startPartition(): WindowPartition {
    const { input, isStreamed } = this.#spec
    const partition = new WindowPartition(isStreamed ? 0 : input.columns.length, this.#operator)
    this.#calls = this.#starts.map((start) => start(partition))
    this.#partition = partition
    return partition
  }

  #endPartition(): void {
    if (this.#spec.isStreamed) this.#partition = null
    this.#isEmitting = this.#partition !== null
    this.#partition?.advance()
  }

  #emitRow(partition: WindowPartition): void {
    if (!this.#addRow(partition.columns, partition.row)) return
    if (partition.row + 1 < partition.size) return partition.advance()
    partition.release()
    this.#partition = null
    this.#calls = []
    this.#isEmitting = false
  }

  /** Returns false if the time slice ran out before all results were known. */
  #addRow(columns: readonly Column[], index: number): boolean {
    const { slice } = this.#operator.execution
    const { kept } = this.#spec
    const results = this.#results
    for (; this.#call < this.#calls.length; this.#call++) {
      const result = (this.#calls[this.#call] as NextResult)(slice)
      if (result === undefined) return false
      results[this.#call] = result
    }
    this.#call = 0
    for (let i = 0; i < results.length; i++) {
      this.#out.set(kept.length + i, results[i] as Value)
      results[i] = null
    }
    this.#out.copy(0, columns, kept, index)
    this.#out.endRow()
    return true
  }
}
