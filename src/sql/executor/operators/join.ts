/**
 * The hash join, for all join types. Either side can be the one in memory. Without keys, all its rows are in one chain,
 * which makes it a nested loop. A lookup join is a hash join of each left batch with the rows that its keys select.
 */

import type { Evaluate } from '../../expression/expression.ts'
import type { JoinNode, ScanNode } from '../../planner/plan.ts'
import type { Tuple, Value } from '../../types/value.ts'
import type { HashKey } from '../hash-key.ts'
import { type AccessRange, keyRanges } from '../key-ranges.ts'
import type { MemoryAccount } from '../operator.ts'
import { type Batch, BatchBuilder, type Column } from './batch.ts'
import { HashTable, type KeyOf, keyFunction, NO_ROW } from './hash-table.ts'
import { type CompileNode, Layout, type Needed, withColumnsOf } from './layout.ts'
import {
  type CompiledNode,
  eachRow,
  type Input,
  type OperatorRun,
  type Pauses,
  type Steps,
  type SubqueryCall,
} from './operator-run.ts'

const OPERATOR = 'JOIN'

interface Side {
  readonly input: CompiledNode
  readonly keys: readonly Evaluate[]
  /** The positions of its columns in the result: in the probe side's batches, or in the hash table. */
  readonly shown: readonly number[]
}

interface Join {
  readonly node: JoinNode
  readonly build: Side
  readonly probe: Side
  /** The positions of the build side's columns that the hash table keeps. */
  readonly stored: readonly number[]
  readonly keyOf: KeyOf
  /** Over the columns of the probe side, followed by those of the hash table. */
  readonly condition: Evaluate | null
}

export function compileJoin(node: JoinNode, needed: Needed, compile: CompileNode): CompiledNode {
  const { keys, builds } = node
  const used = withColumnsOf([node.condition], needed)
  const all = withColumnsOf(keys.flat(), used)
  const sideOf = (side: 0 | 1): Omit<Side, 'shown'> & { readonly layout: Layout } => {
    const input = compile(side === 0 ? node.left : node.right, all)
    const layout = new Layout(input.columns)
    return { input, layout, keys: keys.map((key) => layout.compile(key[side])) }
  }
  const [build, probe] = builds === 'left' ? [sideOf(0), sideOf(1)] : [sideOf(1), sideOf(0)]
  const stored = build.layout.keep(used)
  const [fromProbe, fromTable] = [probe.layout.keep(needed), new Layout(stored.columns).keep(needed)]
  const join: Join = {
    node,
    build: { ...build, shown: fromTable.positions },
    probe: { ...probe, shown: fromProbe.positions },
    stored: stored.positions,
    keyOf: keyFunction(keys.map((key) => key.map(({ type }) => type))),
    condition:
      node.condition && new Layout([...probe.input.columns, ...stored.columns]).compile(node.condition),
  }
  const run = node.lookupSlots === null ? hashJoin : lookupJoin
  return {
    node,
    columns: [...fromProbe.columns, ...fromTable.columns],
    run: (operator) => run(operator, join),
  }
}

function* hashJoin(operator: OperatorRun, join: Join): Steps {
  const { node, build, probe } = join
  const { state, memory } = operator.execution
  let table = state.get(node) as HashTable | undefined
  table ??= yield* buildTable(operator, join, operator.open(build.input), node.isReused ? memory : operator)
  if (node.isReused) state.set(node, table)
  if (table.count === 0 && !keepsUnmatched(node, 'probe')) return
  yield* probeTable(operator, join, table, operator.open(probe.input, operator.wanted))
}

function* lookupJoin(operator: OperatorRun, join: Join): Steps {
  const buildsLeft = join.node.builds === 'left'
  const [left, right] = buildsLeft ? [join.build, join.probe] : [join.probe, join.build]
  for (const batch of operator.open(left.input, operator.wanted)) {
    if (typeof batch === 'string') {
      yield batch
      continue
    }
    const { ranges, bytes } = yield* rangesOf(operator, join.node, left, batch)
    const matches = operator.open(right.input, buildsLeft ? operator.wanted : undefined, ranges)
    const table = yield* buildTable(operator, join, buildsLeft ? [batch] : matches, operator)
    yield* probeTable(operator, join, table, buildsLeft ? matches : [batch])
    table.release()
    operator.take(-bytes, OPERATOR)
  }
}

/** The ranges of the right side's table that can match a batch, in key order, and the memory taken for them. */
function* rangesOf(
  operator: OperatorRun,
  { right, lookupSlots }: JoinNode,
  { keys }: Side,
  batch: Batch,
): Pauses<{ readonly ranges: readonly AccessRange[]; readonly bytes: number }> {
  const { frame } = operator
  const { table, access } = right as ScanNode
  const found = new Map<string, AccessRange>()
  let bytes = 0
  yield* eachRow(operator, [batch], null, (row) => {
    keys.forEach((key, i) => {
      frame.values[lookupSlots?.[i] as number] = key(row, frame)
    })
    for (const range of keyRanges(table, access, frame)) {
      if (found.has(range.from)) continue
      operator.take(2 * range.from.length, OPERATOR)
      bytes += 2 * range.from.length
      found.set(range.from, range)
    }
    return true
  })
  return { ranges: [...found.values()].sort((a, b) => (a.from < b.from ? -1 : 1)), bytes }
}

/** Whether the rows of a side that have no match are part of the result. */
function keepsUnmatched({ type, builds }: JoinNode, side: 'build' | 'probe'): boolean {
  const isLeft = (side === 'build') === (builds === 'left')
  return type === 'full' || (isLeft && (type === 'left' || type === 'anti'))
}

function keyReader({ frame }: OperatorRun, keys: readonly Evaluate[], keyOf: KeyOf): (row: Tuple) => HashKey {
  const values: Value[] = keys.map(() => null)
  return (row) => {
    for (let i = 0; i < keys.length; i++) values[i] = (keys[i] as Evaluate)(row, frame)
    return keyOf(values)
  }
}

function* buildTable(
  operator: OperatorRun,
  join: Join,
  input: Input,
  memory: MemoryAccount,
): Pauses<HashTable> {
  const { stored } = join
  const table = new HashTable(stored.length, memory, OPERATOR)
  const keyOf = keyReader(operator, join.build.keys, join.keyOf)
  const keepsNulls = keepsUnmatched(join.node, 'build')
  yield* eachRow(operator, input, null, (row) => {
    const key = keyOf(row)
    if (key !== null || keepsNulls) table.add(key, row.columns, stored, row.index)
    return true
  })
  return table
}

function* probeTable(operator: OperatorRun, join: Join, table: HashTable, input: Input): Steps {
  const out = new BatchBuilder(join.probe.shown.length + join.build.shown.length, operator.wanted)
  const probe = new Probe(operator, join, table, out)
  for (const batch of input) {
    if (typeof batch === 'string') yield batch
    else yield* operator.drive(out, probe.begin(batch))
  }
  if (keepsUnmatched(join.node, 'build') && table.count > 0) yield* operator.drive(out, probe.unmatched())
}

/** A pair of rows, as the join condition sees it. */
class JoinedRow implements Tuple {
  columns: readonly Column[] = []
  index = 0
  readonly stored: readonly Column[]
  match = NO_ROW
  readonly #operator: OperatorRun

  constructor(operator: OperatorRun, stored: readonly Column[]) {
    this.#operator = operator
    this.stored = stored
  }

  subquery(call: SubqueryCall, args: readonly Value[]): Value {
    return this.#operator.subquery(call, args)
  }

  at(position: number): Value {
    const { columns } = this
    if (position < columns.length) return (columns[position] as Column)[this.index] as Value
    return (this.stored[position - columns.length] as Column)[this.match] as Value
  }
}

/** Looks up the rows of the probe side. One step handles one candidate pair, so a long chain can be interrupted. */
class Probe {
  readonly #operator: OperatorRun
  readonly #join: Join
  readonly #table: HashTable
  readonly #out: BatchBuilder
  readonly #row: JoinedRow
  readonly #keyOf: (row: Tuple) => HashKey
  readonly #keepsUnmatched: boolean
  /** In a semi-join or anti-join, only the first match of a left row matters. */
  readonly #isExistence: boolean
  /** The rows of the table that have had a match; null if that does not matter. */
  readonly #marks: Uint8Array | null
  #count = 0
  #isMatched = false

  constructor(operator: OperatorRun, join: Join, table: HashTable, out: BatchBuilder) {
    const { node } = join
    this.#operator = operator
    this.#join = join
    this.#table = table
    this.#out = out
    this.#row = new JoinedRow(operator, table.columns)
    this.#keyOf = keyReader(operator, join.probe.keys, join.keyOf)
    this.#keepsUnmatched = keepsUnmatched(node, 'probe')
    this.#isExistence = node.type === 'semi' || node.type === 'anti'
    const isMarked = node.type === 'full' || (node.builds === 'left' && node.type !== 'inner')
    this.#marks = isMarked ? new Uint8Array(table.count) : null
  }

  /** Returns the step for a batch. */
  begin({ columns, count }: Batch): () => boolean {
    this.#row.columns = columns
    this.#row.index = 0
    this.#count = count
    return this.#step
  }

  readonly #step = (): boolean => {
    const row = this.#row
    if (row.match === NO_ROW) {
      row.match = this.#table.find(this.#keyOf(row))
      this.#isMatched = false
    }
    if (row.match !== NO_ROW) row.match = this.#isExistence ? this.#test(row) : this.#pair(row)
    if (row.match !== NO_ROW) return true
    if (!this.#isMatched && this.#keepsUnmatched) this.#emit(row.index, NO_ROW)
    return ++row.index < this.#count
  }

  /** Emits the pair if it matches. Returns the next candidate. */
  #pair(row: JoinedRow): number {
    if (this.#matches(row)) {
      this.#isMatched = true
      if (this.#marks !== null) this.#marks[row.match] = 1
      this.#emit(row.index, row.match)
    }
    return this.#table.next[row.match] as number
  }

  /** Notes whether the left row has a match. Returns the next candidate. */
  #test(row: JoinedRow): number {
    const marks = this.#marks
    const next = this.#table.next[row.match] as number
    // Without a condition, all rows of a chain are marked together.
    if (marks?.[row.match] === 1) return this.#join.condition === null ? NO_ROW : next
    if (!this.#matches(row)) return next
    this.#isMatched = true
    if (this.#join.node.type === 'semi') this.#emit(row.index, row.match)
    if (marks === null) return NO_ROW
    marks[row.match] = 1
    return next
  }

  #matches(row: JoinedRow): boolean {
    const { condition } = this.#join
    return condition === null || condition(row, this.#operator.frame) === true
  }

  /** Returns the step that emits the rows of the table that had no match. */
  unmatched(): () => boolean {
    let match = 0
    return () => {
      if (this.#marks?.[match] === 0) this.#emit(NO_ROW, match)
      return ++match < this.#table.count
    }
  }

  #emit(index: number, match: number): void {
    const { probe, build } = this.#join
    this.#out.copy(0, this.#row.columns, probe.shown, index)
    this.#out.copy(probe.shown.length, this.#table.columns, build.shown, match)
    this.#out.endRow()
  }
}
