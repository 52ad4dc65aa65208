/** The probe phase of a hash join: it looks rows up in a hash table, and emits what the type of the join requires. */

import type { Evaluate } from '../../expression/expression.ts'
import type { RowCalls } from '../../expression/suspension.ts'
import { type JoinNode, marksMatches } from '../../planner/plan.ts'
import type { Tuple, Value } from '../../types/value.ts'
import type { HashKey } from '../pipeline/hash-key.ts'
import type { Batch, BatchBuilder, Column } from './batch.ts'
import { type HashTable, type KeyOf, NO_ROW } from './hash-table.ts'
import type { KeyFilterKind } from './key-filter.ts'
import { BatchRow, type CompiledNode, type OperatorRun } from './operator-run.ts'

/** The operator's name in errors. */
export const JOIN = 'JOIN'

export interface JoinSide {
  readonly input: CompiledNode
  readonly keys: readonly Evaluate[]
  /** The positions of its columns in the result: in the probe side's batches, or in the hash table. */
  readonly shown: readonly number[]
}

export interface CompiledJoin {
  readonly node: JoinNode
  /** The node in the plan, from which `node` differs if the sides have been swapped. */
  readonly planned: JoinNode
  readonly columns: readonly number[]
  readonly build: JoinSide
  readonly probe: JoinSide
  /** The positions of the build side's columns that the hash table keeps. */
  readonly stored: readonly number[]
  readonly keyOf: KeyOf
  /** Over the columns of the probe side, followed by those of the hash table. */
  readonly condition: Evaluate | null
  /** For each key filter, the number of the probed column and the position of the key in the hash table. */
  readonly filtered: readonly (readonly [column: number, position: number, kind: KeyFilterKind])[]
  /** The keys of a lookup join's left side, over the rows of a chunk. */
  readonly lookupKeys: readonly Evaluate[]
}

/** Whether the rows of a side that have no match are part of the result. */
export function keepsUnmatched({ type, builds }: JoinNode, side: 'build' | 'probe'): boolean {
  const isLeft = (side === 'build') === (builds === 'left')
  return type === 'full' || (isLeft && (type === 'left' || type === 'anti'))
}

export function keyReader(
  { frame }: OperatorRun,
  keys: readonly Evaluate[],
  keyOf: KeyOf,
): (row: Tuple) => HashKey {
  const values: Value[] = keys.map(() => null)
  return (row) => {
    for (let i = 0; i < keys.length; i++) values[i] = (keys[i] as Evaluate)(row, frame)
    return keyOf(values)
  }
}

/** A pair of rows, as the join condition sees it. */
class JoinedRow implements Tuple {
  match = NO_ROW
  readonly #probed: BatchRow
  readonly #width: number
  readonly #stored: readonly Column[]

  /** The columns of the hash table follow the first `width` columns of `probed`. */
  constructor(probed: BatchRow, width: number, stored: readonly Column[]) {
    this.#probed = probed
    this.#width = width
    this.#stored = stored
  }

  get calls(): RowCalls {
    return this.#probed.calls
  }

  at(position: number): Value {
    if (position < this.#width) return this.#probed.at(position)
    return (this.#stored[position - this.#width] as Column)[this.match] as Value
  }
}

/** Looks up the rows of the probe side. One step handles one candidate pair, so a long chain can be interrupted. */
export class Probe {
  /** Set if the table has only a part of the build side. It is called once for each row, after its last candidate. */
  staysUnmatched: ((row: Tuple, isMatched: boolean) => boolean) | null = null
  readonly #operator: OperatorRun
  readonly #join: CompiledJoin
  readonly #table: HashTable
  readonly #out: BatchBuilder
  readonly #probed: BatchRow
  readonly #row: JoinedRow
  readonly #keyOf: (row: Tuple) => HashKey
  readonly #keepsUnmatched: boolean
  /** In a semi-join or anti-join, only the first match of a left row matters. */
  readonly #isExistence: boolean
  /** The rows of the table that have had a match; null if that does not matter. */
  readonly #marks: Uint8Array | null
  #isMatched = false
  #marked = 0

  constructor(operator: OperatorRun, join: CompiledJoin, table: HashTable, out: BatchBuilder) {
    const { node } = join
    this.#operator = operator
    this.#join = join
    this.#table = table
    this.#out = out
    this.#probed = new BatchRow(operator)
    this.#row = new JoinedRow(this.#probed, join.probe.input.columns.length, table.columns)
    this.#keyOf = keyReader(operator, join.probe.keys, join.keyOf)
    this.#keepsUnmatched = keepsUnmatched(node, 'probe')
    this.#isExistence = node.type === 'semi' || node.type === 'anti'
    this.#marks = marksMatches(node.type, node.builds) ? new Uint8Array(table.count) : null
  }

  /** A semi-join or anti-join has found a match for every row of its table, so further rows change nothing. */
  get isDecided(): boolean {
    return this.#marked > 0 && this.#marked === this.#table.count
  }

  /** Returns the step for a batch. */
  begin(batch: Batch): () => boolean {
    this.#probed.begin(batch)
    return this.#step
  }

  readonly #step = (): boolean => {
    const row = this.#row
    if (row.match === NO_ROW) {
      row.match = this.#table.find(this.#keyOf(this.#probed))
      this.#isMatched = false
    }
    if (row.match !== NO_ROW) row.match = this.#isExistence ? this.#test(row) : this.#pair(row)
    if (row.match !== NO_ROW) return true
    const isUnmatched = this.staysUnmatched?.(this.#probed, this.#isMatched) ?? !this.#isMatched
    if (isUnmatched && this.#keepsUnmatched) this.#emit(this.#probed.index, NO_ROW)
    return ++this.#probed.index < this.#probed.count
  }

  /** Emits the pair if it matches. Returns the next candidate. */
  #pair(row: JoinedRow): number {
    if (this.#matches(row)) {
      this.#isMatched = true
      if (this.#marks !== null) this.#marks[row.match] = 1
      this.#emit(this.#probed.index, row.match)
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
    if (this.#join.node.type === 'semi') this.#emit(this.#probed.index, row.match)
    if (marks === null) return NO_ROW
    marks[row.match] = 1
    this.#marked++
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
    this.#out.copy(0, this.#probed.columns, probe.shown, index)
    this.#out.copy(probe.shown.length, this.#table.columns, build.shown, match)
    this.#out.endRow()
  }
}
