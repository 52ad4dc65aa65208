/**
 * The hash join whose build side does not fit in memory (O14). Both sides are sorted by the hashes of their keys. The
 * build side is then loaded in chunks, and each chunk meets the probe rows up to its last hash.
 *
 * A chunk may end within the rows of one hash. The probe rows of that hash are then carried over to the next chunk,
 * with a flag for an earlier match. A frequent key, or a join without keys, thereby becomes a block nested loop.
 */

import type { Tuple, Value } from '../../types/value.ts'
import { BatchBuilder, type Column } from '../operators/batch.ts'
import { HashTable } from '../operators/hash-table.ts'
import { type CompiledJoin, JOIN, keepsUnmatched, keyReader, Probe } from '../operators/join-probe.ts'
import { BatchRow, eachRow, type OperatorRun, type Pauses, type Steps } from '../operators/operator-run.ts'
import type { HashKey } from '../pipeline/hash-key.ts'
import {
  ASCENDING,
  ExternalSort,
  inRowOrder,
  positionsFrom,
  type SortOwner,
  sortedBatches,
} from './external-sort.ts'
import { hashOfKey } from './key-hash.ts'
import type { SortedRows, SortRow } from './sorted-runs.ts'
import { SHARES, WorkMemory } from './work-memory.ts'

/** The values that precede the columns of a sorted row. A key is stored because its expression may be volatile. */
const [HASH, KEY, NUMBER, WAS_MATCHED] = [0, 1, 2, 3]
const BUILD_HEAD = 2
const PROBE_HEAD = 4

export class SpilledJoin {
  readonly #owner: SortOwner
  readonly #join: CompiledJoin
  readonly #build: ExternalSort
  /** The positions of all columns of the probe side. */
  readonly #probed: readonly number[]

  constructor(operator: OperatorRun, join: CompiledJoin) {
    this.#owner = { operator, node: join.planned, name: JOIN }
    this.#join = join
    this.#build = new ExternalSort(this.#owner, [ASCENDING])
    this.#probed = positionsFrom(0, join.probe.input.columns.length)
  }

  /** Takes over the rows of a table that has filled its memory. */
  *addTable(table: HashTable): Pauses {
    const { operator } = this.#owner
    const positions = positionsFrom(0, table.columns.length)
    const row = new BatchRow(operator)
    row.columns = table.columns
    yield* operator.drive(null, () => {
      this.makeRoom()
      this.add(table.keyAt(row.index), row, positions)
      return ++row.index < table.count
    })
  }

  /** See ExternalSort.makeRoom(). */
  makeRoom(): void {
    this.#build.makeRoom()
  }

  /** Adds a row of the build side. */
  add(key: HashKey, row: Tuple, positions: readonly number[]): void {
    this.#build.addColumns([hashOfKey(key), key], row, positions)
  }

  /** Reads the probe side, and yields the result. */
  rows(): Steps {
    const { node, columns } = this.#join
    return node.keepsOrder ? inRowOrder(this.#owner, this.#joinChunks(), columns.length) : this.#joinChunks()
  }

  *#joinChunks(): Steps {
    const probe = yield* this.#sortProbeSide()
    const build = yield* this.#build.finish()
    let carried: readonly SortedRows[] | null = []
    while (carried !== null) carried = yield* this.#joinChunk(build, [...carried, probe])
  }

  *#sortProbeSide(): Pauses<SortedRows> {
    const { operator } = this.#owner
    const { node, probe } = this.#join
    const sort = new ExternalSort(this.#owner, [ASCENDING])
    const keyOf = keyReader(operator, probe.keys, this.#join.keyOf)
    const keepsNulls = keepsUnmatched(node, 'probe')
    let number = 0
    yield* eachRow(operator, operator.open(probe.input), null, (row) => {
      sort.makeRoom()
      const key = keyOf(row)
      if (key !== null || keepsNulls)
        sort.addColumns([hashOfKey(key), key, number++, false], row, this.#probed)
      return true
    })
    return yield* sort.finish()
  }

  /** Returns the probe rows that the next chunk must see again, or null after the last chunk. */
  *#joinChunk(build: SortedRows, probed: readonly SortedRows[]): Steps<readonly SortedRows[] | null> {
    const { operator } = this.#owner
    const { table, nextHash } = yield* this.#loadChunk(build)
    const join = withSortedProbe(this.#join)
    const carried = new ExternalSort(this.#owner, [])
    const out = new BatchBuilder(join.probe.shown.length + join.build.shown.length, operator.wanted)
    const probe = new Probe(operator, join, table, out)
    probe.staysUnmatched = (row, isMatched) => this.#settle(row, isMatched, nextHash, carried)
    const positions = [...positionsFrom(PROBE_HEAD, this.#probed.length), ...positionsFrom(0, PROBE_HEAD)]
    const isDue = (row: SortRow): boolean => (row[HASH] as number) <= nextHash
    for (const rows of probed) {
      for (const batch of sortedBatches(operator, rows, positions, isDue)) {
        if (typeof batch === 'string') yield batch
        else yield* operator.drive(out, probe.begin(batch))
        yield* carried.spillIfFull()
      }
    }
    if (keepsUnmatched(join.node, 'build')) yield* operator.drive(out, probe.unmatched())
    table.release()
    return Number.isFinite(nextHash) ? [yield* carried.finish()] : null
  }

  /** `nextHash` is that of the first row of the next chunk, or infinite. */
  *#loadChunk(build: SortedRows): Pauses<{ readonly table: HashTable; readonly nextHash: number }> {
    const { operator } = this.#owner
    const memory = new WorkMemory(operator, SHARES.chunk)
    const positions = positionsFrom(BUILD_HEAD, this.#join.stored.length)
    const table = new HashTable(positions.length, memory, JOIN)
    let nextHash = 0
    yield* operator.drive(null, () => {
      const row = build.peek()
      nextHash = row === null ? Number.POSITIVE_INFINITY : (row[HASH] as number)
      if (row === null || memory.isFull) return false
      table.add(
        row[KEY] as HashKey,
        row.map((value): Column => [value]),
        positions,
        0,
      )
      build.advance()
      return true
    })
    return { table, nextHash }
  }

  /** Carries a probe row over if the next chunk matters to it. Returns true if no chunk has a match for it. */
  #settle(row: Tuple, isMatched: boolean, nextHash: number, carried: ExternalSort): boolean {
    const { type, builds } = this.#join.node
    const head = this.#probed.length
    const key = row.at(head + KEY)
    const hasMatch = isMatched || row.at(head + WAS_MATCHED) === true
    const isDecided = hasMatch && builds === 'right' && (type === 'semi' || type === 'anti')
    if (isDecided || key === null || row.at(head + HASH) !== nextHash) return !hasMatch
    carried.addColumns([nextHash, key, row.at(head + NUMBER), hasMatch], row, this.#probed)
    return false
  }
}

/** The join for probe batches that have the head of each sorted row after their columns. */
function withSortedProbe(join: CompiledJoin): CompiledJoin {
  const { input, shown } = join.probe
  const head = input.columns.length
  const keys = [(row: Tuple): Value => row.at(head + KEY)]
  return {
    ...join,
    probe: { input, keys, shown: join.node.keepsOrder ? [head + NUMBER, ...shown] : shown },
    keyOf: ([key]) => key as HashKey,
  }
}
