/**
 * The hash tables of one grouping, one for each grouping set, and their overflow (O14). Once the memory is full, the
 * groups in it stay, and input rows are sorted instead. The state of an aggregate therefore needs no file format.
 *
 * - Rows of new groups are sorted by hash, and then pass through small tables.
 * - Rows of resident groups are added at once, unless an aggregate grows with them. They are then sorted by group, so
 *   that each group is completed and released before the next one grows.
 *
 * The sorts are stable, so every aggregate sees its rows in their original order.
 */

import type { AggregateNode } from '../../planner/plan.ts'
import type { Tuple, Value } from '../../types/value.ts'
import { type CompiledGrouping, HashAggregate } from '../pipeline/hash-aggregate.ts'
import { hashKeyOfRow } from '../pipeline/hash-key.ts'
import { ComputedRow } from '../pipeline/operator.ts'
import { retainValue } from '../pipeline/retained-values.ts'
import { ASCENDING, ExternalSort, retainMetered, type SortOwner } from '../spill/external-sort.ts'
import { hashOfKey } from '../spill/key-hash.ts'
import type { SortedRows } from '../spill/sorted-runs.ts'
import { SHARES, WorkMemory } from '../spill/work-memory.ts'
import { BatchSink } from './batch-sink.ts'
import { tableOfSet } from './grouping-sets.ts'
import type { Input, OperatorRun, Pauses, Steps } from './operator-run.ts'

export interface GroupingSpec {
  readonly node: AggregateNode
  readonly grouped: CompiledGrouping
  /** For each column of the input, whether an aggregate reads it. */
  readonly isArgument: readonly boolean[]
  /** The input positions of the node's presorted keys, whose order the groups must keep. */
  readonly presorted: readonly number[]
}

/**
 * A sorted row starts with its set, and ends with its rank, the list of its keys and that of its columns. The rank is
 * the number of a resident group, or else the hash, which the presorted keys precede.
 */
const [SET, RANK, KEYS, COLUMNS] = [0, -3, -2, -1]
const ALL_GROUPS = Number.POSITIVE_INFINITY

export class GroupTables {
  readonly #spec: GroupingSpec
  readonly #owner: SortOwner
  readonly #memory: WorkMemory
  readonly #sink: BatchSink
  readonly #setCount: number
  #tables: HashAggregate[] = []
  /** The set that is being filled or emitted. */
  #set = 0
  #ofResidentGroups: ExternalSort | null = null
  #ofNewGroups: ExternalSort | null = null

  constructor(operator: OperatorRun, spec: GroupingSpec) {
    const { node } = spec
    this.#spec = spec
    this.#owner = { operator, node, name: 'GROUP BY' }
    this.#memory = new WorkMemory(operator, SHARES.whole)
    this.#sink = new BatchSink(operator, node.keys.length + node.aggregates.length)
    this.#setCount = node.sets?.keys.length ?? 1
  }

  /** From then on, rows must go through add(). A single group gains nothing from a sort. */
  get isFull(): boolean {
    return this.#memory.isFull && this.#spec.node.keys.length > 0
  }

  /** The table of the current set. */
  get table(): HashAggregate {
    return this.#tables[this.#set] ?? this.#openTable()
  }

  /** Repeats each batch for each set, so that the work on one row can pause between sets. */
  *forEachSet(input: Input): Input {
    for (const batch of input) {
      if (typeof batch === 'string') yield batch
      else for (this.#set = 0; this.#set < this.#setCount; this.#set++) yield batch
    }
  }

  /** A step of drive(). Returns false if no more rows are needed. */
  add(row: Tuple): boolean {
    if (!this.isFull) return this.table.add(row)
    this.#ofResidentGroups?.makeRoom()
    this.#ofNewGroups?.makeRoom()
    const { node, grouped, presorted } = this.#spec
    const keys = this.table.keysOf(row)
    const key = hashKeyOfRow(keys)
    const group = this.table.numberOf(key)
    if (group === undefined) {
      this.#ofNewGroups ??= new ExternalSort(this.#owner, [ASCENDING, ...node.presorted, ASCENDING])
      const sorted: Value[] = [this.#set, hashOfKey(key), keys.map(retainValue), this.#argumentsOf(row)]
      if (presorted.length > 0)
        sorted.splice(1, 0, ...presorted.map((position) => retainValue(row.at(position))))
      this.#ofNewGroups.add(sorted)
    } else if (grouped.grows) {
      this.#ofResidentGroups ??= new ExternalSort(this.#owner, [ASCENDING, ASCENDING])
      this.#ofResidentGroups.add([this.#set, group, null, this.#argumentsOf(row)])
    } else this.table.addToGroup(group, row)
    return true
  }

  /** Ends the input, and yields the groups. */
  *rows(): Steps {
    const ofResident = this.#ofResidentGroups && (yield* this.#ofResidentGroups.finish())
    for (this.#set = 0; this.#set < this.#setCount; this.#set++) {
      for (let next = 0; next !== ALL_GROUPS; ) {
        next = ofResident === null ? ALL_GROUPS : yield* this.#addSegment(ofResident)
        yield* this.#emit(next)
      }
    }
    if (this.#ofNewGroups === null) return
    this.#clear()
    const ofNew = yield* this.#ofNewGroups.finish()
    for (this.#set = 0; this.#set < this.#setCount; this.#set++) {
      // The only group of the empty set is resident, and a new table would have it again.
      if (this.#spec.node.sets?.keys[this.#set]?.length === 0) continue
      for (let next = 0; next !== ALL_GROUPS; this.#clear()) {
        next = yield* this.#addSegment(ofNew)
        yield* this.#emit(ALL_GROUPS)
      }
    }
  }

  /** Adds all rows of a few ranks of the current set. Returns the next rank, or ALL_GROUPS at the end of the set. */
  *#addSegment(rows: SortedRows): Pauses<number> {
    const { operator } = this.#owner
    const maxBytes = this.#memory.bytes + new WorkMemory(operator, SHARES.segment).limit
    const columns = new ComputedRow()
    let rank = ALL_GROUPS
    yield* operator.drive(null, () => {
      const row = rows.peek()
      const previous = rank
      rank = row?.[SET] === this.#set ? (row.at(RANK) as number) : ALL_GROUPS
      if (row === null || rank === ALL_GROUPS) return false
      if (rank !== previous && this.#memory.bytes > maxBytes) return false
      const keys = row.at(KEYS) as readonly Value[] | null
      columns.values = row.at(COLUMNS) as readonly Value[]
      this.table.addToGroup(keys === null ? rank : this.table.openGroup(keys), columns)
      rows.advance()
      return true
    })
    return rank
  }

  #emit(end: number): Steps {
    return this.#sink.batches((slice) => this.table.emit(slice, end))
  }

  #argumentsOf(row: Tuple): readonly Value[] {
    return this.#spec.isArgument.map((isRead, position) =>
      isRead ? retainMetered(this.#owner.operator, row.at(position)) : null,
    )
  }

  #openTable(): HashAggregate {
    const { node, grouped } = this.#spec
    const { frame, execution } = this.#owner.operator
    const context = { frame, memory: this.#memory, execution }
    const table =
      node.sets === null
        ? new HashAggregate(grouped, context, this.#sink)
        : tableOfSet(grouped, node.sets, this.#set, context, this.#sink)
    this.#tables[this.#set] = table
    return table
  }

  #clear(): void {
    this.#tables = []
    this.#memory.release()
  }
}
