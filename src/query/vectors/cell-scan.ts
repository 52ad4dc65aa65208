/**
 * CellScan (D34): visits the rows near a vector in the order of their distances. It reads the entries of the nearest
 * cells, and then fetches rows in the order of their bounds until no other entry is likely to be nearer. Each further
 * round goes for several times as many rows, and leaves out those that it finds too late for their place in the order.
 * The rounds never depend on how many rows the consumer wants, so that all pages of a query come from one sequence.
 */

import { entryValuesOf } from '../../engine/write-plans/index-entries.ts'
import { type IndexShape, shapeOf } from '../../engine/write-plans/table-shape.ts'
import { must } from '../../lib/assert.ts'
import { type ByteString, byteStringAt, fromByteString } from '../../lib/bytes.ts'
import type { Slice } from '../../lib/slice.ts'
import { type CellSearch, SearchAbandoned } from '../../sql/executor/operators/row-source.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { QueryMeter } from '../../sql/expression-binder/query-meter.ts'
import { MEASURED_NEIGHBORS, maxFetchesOf, probesFor } from '../../sql/planner/vector-matching.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { CELL_ENTRY, rotated } from '../../sql/rows/vector-cells.ts'
import { ROW_KEY_COLUMN } from '../../sql/schema/definition.ts'
import type { TrainedCells } from '../../sql/schema/trained-cells.ts'
import type { Tuple } from '../../sql/types/value.ts'
import type { BorrowedRow, ScanRange, SlicedRead, VisitBorrowedRow } from '../../storage/lsm/types.ts'
import { KEY_BYTES, lookUp } from '../scans/key-lookups.ts'
import { RangeScan } from '../scans/range-scan.ts'
import { ScanStepper } from '../scans/scan-stepper.ts'
import type { AccessRead, TableReader } from '../scans/table-reader.ts'
import { SearchVector } from './search-vector.ts'

/** In standard deviations. It leaves out up to one neighbor in a hundred. */
const MARGIN = 2
/** The fewest rows that are fetched together. */
const BATCH = 32
/** A search keeps this many candidates. If they run out, it reads its cells again for more. */
const KEPT = 1_200
/** A round visits its rows in this many steps, and the next round goes this many times as far. */
const [STEPS, GROWTH] = [4, 3]

/** A row with the bound of its score, or with its distance. */
interface Ranked {
  readonly key: ByteString
  readonly rank: number
}

/** The entries of the nearest `probes` cells whose bounds are below `cutoff`, in ascending order. */
interface Candidates {
  readonly best: readonly Ranked[]
  readonly cutoff: number
  readonly probes: number
}

const NO_CANDIDATES: Candidates = { best: [], cutoff: Number.POSITIVE_INFINITY, probes: 0 }

const ascending = (a: Ranked, b: Ranked): number => (a.rank < b.rank ? -1 : a.rank > b.rank ? 1 : 0)

export class CellScan implements SlicedRead {
  readonly #read: AccessRead
  readonly #reader: TableReader
  readonly #search: CellSearch
  readonly #cells: TrainedCells
  readonly #index: IndexShape
  readonly #stepper = new ScanStepper()
  readonly #steps: Pauses = this.#run()
  readonly #meter = new QueryMeter()
  readonly #row = new StoredRow()
  readonly #fetched = new Set<ByteString>()
  /** The rows that have been fetched but not visited, in ascending order between batches. */
  readonly #found: Ranked[] = []
  readonly #visited = new Set<ByteString>()
  #lastDistance = Number.NEGATIVE_INFINITY

  constructor(read: AccessRead, reader: TableReader, search: CellSearch) {
    const { index } = search.path
    this.#read = read
    this.#reader = reader
    this.#search = search
    this.#cells = must(index.cells, 'cells of an index')
    this.#index = must(
      shapeOf(read.table).btrees.find(({ definition }) => definition.id === index.id),
      'trained index',
    )
  }

  step(slice: Slice): 'again' | 'waiting' | 'done' {
    return this.#stepper.step(this.#steps, slice)
  }

  /** It ends only when its consumer has enough rows, or by throwing SearchAbandoned. */
  *#run(): Pauses {
    const { path, query, effort, leastShare } = this.#search
    const values = rotated(this.#cells.metric, query)
    if (values === null) throw new SearchAbandoned()
    const vector = new SearchVector(this.#cells, values, MARGIN + Math.log10(effort))
    const { order, misfit } = vector
    const vectors = this.#cells.training.vectors || path.vectors
    const maxFetches = maxFetchesOf(vectors)
    let goal = MEASURED_NEIGHBORS
    let [probes, kept] = [Math.ceil(leastShare * order.length), KEPT]
    let candidates = NO_CANDIDATES
    for (;;) {
      probes = Math.max(probes, Math.ceil(effort * misfit * probesFor(this.#cells, goal, vectors)))
      candidates = yield* this.#candidatesIn(probes, vector, Math.min(kept, maxFetches), candidates)
      const isCut = candidates.cutoff < Number.POSITIVE_INFINITY
      // The consumer may need few of the goal's rows, so only a part of them is settled at a time.
      const step = Math.max(MEASURED_NEIGHBORS, Math.ceil(goal / STEPS))
      while (this.#visited.size < goal) {
        const isSettled = yield* this.#fetchNearest(candidates.best, vector, step)
        if (!isSettled && (isCut || this.#found.length < step)) break
        yield* this.#visit(this.#found.splice(0, step))
        if (this.#reader.isStopped) return
      }
      if (this.#visited.size >= goal) goal *= GROWTH
      else if (isCut && kept < maxFetches) [kept, candidates] = [kept * GROWTH, NO_CANDIDATES]
      else if (!isCut && probes < order.length) probes *= GROWTH
      else throw this.#abandoned()
    }
  }

  #abandoned(): SearchAbandoned {
    return new SearchAbandoned({ relation: this.#search.path.relation, has: (row) => this.#hasMissed(row) })
  }

  #hasMissed(row: Tuple): boolean {
    const key = (row.at(ROW_KEY_COLUMN) as ByteString).slice(this.#read.keyspace.row('').length)
    return !this.#visited.has(key) && this.#distanceOf(row) < this.#lastDistance
  }

  *#visit(rows: readonly Ranked[]): Pauses {
    for (const { key } of rows) this.#visited.add(key)
    this.#lastDistance = (rows.at(-1) as Ranked).rank
    yield* this.#stepper.run(this.#reader.rowsAt(rows.map(({ key }) => key)))
  }

  /** At most `count` entries of the nearest `probes` cells. It reads only the cells that `earlier` does not cover. */
  *#candidatesIn(
    probes: number,
    vector: SearchVector,
    count: number,
    earlier: Candidates,
  ): Pauses<Candidates> {
    const cells = vector.order.slice(earlier.probes, probes).sort()
    if (cells.length === 0) return earlier
    const { state, ready } = this.#reader
    const prefix = this.#read.keyspace.index(this.#index.definition.id)
    const keyStart = prefix.length + CELL_ENTRY.code + (this.#cells.width >> 3)
    const best = [...earlier.best]
    let [entries, longest, cutoff] = [0, 0, earlier.cutoff]
    const cut = (): void => {
      best.sort(ascending).length = count
      cutoff = (best.at(-1) as Ranked).rank
    }
    const add = (bytes: Buffer, from: number, to: number): void => {
      const rank = vector.boundOf(bytes, from + prefix.length)
      entries++
      if (rank >= cutoff) return
      const key = byteStringAt(bytes, from + keyStart, to)
      if (sizeOf(key) > longest) this.#hold(2 * count * (sizeOf(key) - longest))
      longest = Math.max(longest, sizeOf(key))
      if (best.push({ key, rank }) >= 2 * count) cut()
    }
    const visit: VisitBorrowedRow = (entry) => {
      const { keyStart: from = -1, keyEnd = 0 } = entry
      if (from < 0) add(fromByteString(entry.key), 0, entry.key.length)
      else add(entry.bytes, from, keyEnd)
      return true
    }
    visit.span = ({ bytes, count: size, keyStarts, keyEnds }) => {
      for (let at = 0; at < size; at++) add(bytes, keyStarts[at] as number, keyEnds[at] as number)
      this.#stepper.slice.weigh?.(size * keyStart)
      return size
    }
    yield* this.#stepper.run(new RangeScan(state, rangesOf(prefix, cells), visit, ready))
    this.#search.onRead({ cells: earlier.probes + cells.length, entries, rows: 0 })
    this.#hold(-2 * count * longest)
    if (best.length > count) cut()
    return { best: best.sort(ascending), cutoff, probes }
  }

  /** Returns true once no further candidate is likely to be among the next `count` rows, and false if they run out. */
  *#fetchNearest(candidates: readonly Ranked[], vector: SearchVector, count: number): Pauses<boolean> {
    const [found, fetched] = [this.#found, this.#fetched]
    for (let at = 0; at < candidates.length;) {
      const last = found[count - 1]
      const limit = last === undefined ? Number.POSITIVE_INFINITY : vector.scoreOf(last.rank)
      const size = Math.max(BATCH, count - found.length, fetched.size >> 3)
      const batch = candidates.slice(at, at + size).filter(({ rank }) => rank < limit)
      if (batch.length === 0) return true
      at += batch.length
      yield* this.#fetch(batch.flatMap(({ key }) => (fetched.has(key) ? [] : key)))
      found.sort(ascending)
    }
    return false
  }

  *#fetch(keys: readonly ByteString[]): Pauses {
    const { keyspace } = this.#read
    const start = keyspace.row('').length
    const visit = (record: BorrowedRow): boolean => {
      const distance = this.#distanceOf(this.#row.read(this.#read.table, record))
      // Single precision can overflow, and the order of such distances is left to the exact plan.
      if (!Number.isFinite(distance)) throw this.#abandoned()
      if (distance >= this.#lastDistance) this.#found.push({ key: record.key.slice(start), rank: distance })
      return true
    }
    for (const key of keys) this.#fetched.add(key)
    this.#hold(keys.reduce((sum, key) => sum + 2 * sizeOf(key), 0))
    const rows = keys.map((key) => [keyspace.row(''), key].join(''))
    yield* this.#stepper.run(lookUp(this.#reader, rows, visit, true))
    this.#search.onRead({ cells: 0, entries: 0, rows: keys.length })
  }

  /** NaN for a row that has no vector in the index. */
  #distanceOf(row: Tuple): number {
    this.#meter.begin()
    const [vector] = entryValuesOf(this.#index, row, this.#meter) ?? []
    return vector instanceof Float32Array ? this.#search.distanceTo(vector) : Number.NaN
  }

  #hold(bytes: number): void {
    this.#read.memory.take(bytes, 'A vector search')
  }
}

function sizeOf(key: ByteString): number {
  return 2 * KEY_BYTES + key.length
}

/** `cells` ascend. Those that follow each other share a range. */
function rangesOf(prefix: ByteString, cells: Uint16Array): ScanRange[] {
  const keyOf = (cell: number): ByteString => [prefix, String.fromCharCode(cell >> 8, cell & 0xff)].join('')
  const ranges: ScanRange[] = []
  for (const [at, cell] of cells.entries()) {
    const from = cells[at - 1] === cell - 1 ? (ranges.pop() as ScanRange).from : keyOf(cell)
    ranges.push({ from, to: keyOf(cell + 1), reverse: false, isHot: true })
  }
  return ranges
}
