/**
 * The hash operator of INTERSECT and EXCEPT, and of DISTINCT, which is EXCEPT without a right side. It counts the rows
 * of the right side by key, and then decides on each row of the left side.
 *
 * Once its memory is full, rows with new keys are sorted by hash and decided at the end (O14). The sort is stable, so
 * the right rows of a key still precede its left rows.
 */

import { GrowingMap } from '../../../lib/growing-map.ts'
import type { Evaluate } from '../../expression/expression.ts'
import type { PlanNode } from '../../planner/plan.ts'
import type { Tuple } from '../../types/value.ts'
import { sizeOfKey } from '../pipeline/distinct.ts'
import { type HashKey, hashKeyOfRow } from '../pipeline/hash-key.ts'
import { ComputedRow } from '../pipeline/operator.ts'
import { ASCENDING, ExternalSort, inRowOrder, positionsFrom, type SortOwner } from '../spill/external-sort.ts'
import { hashOfKey } from '../spill/key-hash.ts'
import { SHARES, WorkMemory } from '../spill/work-memory.ts'
import { BatchBuilder } from './batch.ts'
import { type CompiledNode, eachRow, type OperatorRun, type Steps } from './operator-run.ts'
import { rowsWhere } from './streaming.ts'

export interface TallySpec {
  readonly node: PlanNode
  readonly name: 'DISTINCT' | 'INTERSECT' | 'EXCEPT'
  readonly isAll: boolean
  readonly left: CompiledNode
  /** It has the same columns. */
  readonly right: CompiledNode | null
  /** The positions of the columns that are compared, and of those that are passed on. */
  readonly keys: readonly number[]
  readonly shown: readonly number[]
  /** They read the compared columns, and charge the cost meter for them. */
  readonly readers: readonly Evaluate[]
}

/** The values that precede the columns of a sorted row. A row of the right side has no number. */
const [HASH, NUMBER] = [0, 1]
const HEAD = 2

export class RowTally {
  readonly #spec: TallySpec
  readonly #owner: SortOwner
  readonly #memory: WorkMemory
  /** The index of each key's count. */
  #slots = new GrowingMap<HashKey, number>()
  #counts: number[] = []
  #overflow: { readonly sort: ExternalSort; readonly positions: readonly number[]; rows: number } | null =
    null

  constructor(operator: OperatorRun, spec: TallySpec) {
    this.#spec = spec
    this.#owner = { operator, node: spec.node, name: spec.name }
    this.#memory = new WorkMemory(operator, SHARES.whole)
  }

  *rows(): Steps {
    const { operator } = this.#owner
    const { name, left, right, shown } = this.#spec
    if (right !== null) {
      yield* eachRow(operator, operator.open(right), null, (row) => {
        this.#add(row, false)
        return true
      })
    }
    yield* rowsWhere(operator, operator.open(left, operator.wanted), shown, (row) => this.#add(row, true))
    if (this.#overflow === null) return
    const { sort } = this.#overflow
    const positions = shown.map((position) => HEAD + position)
    // Plans rely on DISTINCT to keep the order of its rows.
    if (name !== 'DISTINCT') yield* this.#decideSorted(sort, positions)
    else yield* inRowOrder(this.#owner, this.#decideSorted(sort, [NUMBER, ...positions]), shown.length)
  }

  /** Returns true if the row is to be passed on now. */
  #add(row: Tuple, isLeft: boolean): boolean {
    this.#overflow?.sort.makeRoom()
    const key = hashKeyOfRow(this.#spec.readers.map((read) => read(row, this.#owner.operator.frame)))
    if (!this.#memory.isFull || this.#slots.get(key) !== undefined) return this.#decide(key, isLeft)
    this.#overflow ??= {
      sort: new ExternalSort(this.#owner, [ASCENDING]),
      positions: positionsFrom(0, this.#spec.left.columns.length),
      rows: 0,
    }
    const { sort, positions } = this.#overflow
    sort.addColumns([hashOfKey(key), isLeft ? this.#overflow.rows++ : null], row, positions)
    return false
  }

  /** Updates the count of a row's key, and returns whether the row belongs to the result. */
  #decide(key: HashKey, isLeft: boolean): boolean {
    const { name, isAll } = this.#spec
    const slot = this.#slots.get(key)
    const count = slot === undefined ? 0 : (this.#counts[slot] as number)
    // EXCEPT adds each row that it returns to the right side, which then removes its duplicates.
    const isAdded = !isLeft || (name !== 'INTERSECT' && !isAll)
    if (slot !== undefined) this.#counts[slot] = isAdded ? (isAll ? count + 1 : 1) : count - 1
    else if (isAdded) {
      this.#memory.take(sizeOfKey(key), name)
      this.#slots.add(key, this.#counts.push(1) - 1)
    }
    return isLeft && count > 0 === (name === 'INTERSECT')
  }

  *#decideSorted(sort: ExternalSort, positions: readonly number[]): Steps {
    const { operator } = this.#owner
    this.#clear()
    this.#memory.share = SHARES.segment
    const rows = yield* sort.finish()
    const out = new BatchBuilder(positions.length, operator.wanted)
    const row = new ComputedRow()
    let hash = 0
    yield* operator.drive(out, () => {
      const values = rows.peek()
      if (values === null) return false
      rows.advance()
      row.values = values
      if (row.at(HASH) !== hash && this.#memory.isFull) this.#clear()
      hash = row.at(HASH) as number
      const key = hashKeyOfRow(this.#spec.keys.map((position) => row.at(HEAD + position)))
      if (!this.#decide(key, row.at(NUMBER) !== null)) return true
      for (let i = 0; i < positions.length; i++) out.set(i, row.at(positions[i] as number))
      out.endRow()
      return true
    })
  }

  #clear(): void {
    this.#slots = new GrowingMap()
    this.#counts = []
    this.#memory.release()
  }
}
