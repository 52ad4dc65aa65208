/**
 * The hash join, for all join types. Either side can be the one in memory. Without keys, all its rows are in one chain,
 * which makes it a nested loop. A lookup join is a hash join of each chunk of left rows with the rows that its keys
 * select. If a chunk has so many keys that a scan is faster, it scans instead, whatever the planner expected.
 */

import { GrowingMap } from '../../../lib/growing-map.ts'
import { StepSort } from '../../../lib/step-sort.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { Evaluate } from '../../expression/expression.ts'
import type { RowCalls } from '../../expression/suspension.ts'
import {
  expressionsOf,
  type JoinLookups,
  type JoinNode,
  MANY_MATCHES,
  marksMatches,
  type ScanNode,
} from '../../planner/plan.ts'
import type { Tuple, Value } from '../../types/value.ts'
import { type AccessRange, keyRanges } from '../key-ranges.ts'
import type { HashKey } from '../pipeline/hash-key.ts'
import type { MemoryAccount } from '../pipeline/operator.ts'
import { type Batch, BatchBuilder, type Column } from './batch.ts'
import { HashTable, type KeyOf, keyFunction, NO_ROW } from './hash-table.ts'
import { filterKindOf, type KeyFilter, type KeyFilterKind, keySetOf } from './key-filter.ts'
import { type CompileNode, Layout, type Needed, withColumnsOf } from './layout.ts'
import {
  type CompiledNode,
  eachRow,
  type Input,
  type InputOptions,
  type OperatorRun,
  type Pauses,
  type Steps,
  stateOf,
} from './operator-run.ts'
import { picked, rowsBetween } from './streaming.ts'

const OPERATOR = 'JOIN'
/** The memory for the chunks of all lookup joins of one execution. A chunk takes half of what the others leave. */
const CHUNKS_BYTES = 16 * 1024 * 1024
/** A hash join without lookups has chunks only beyond this size, because each costs another scan. */
const HASH_CHUNK_BYTES = 32 * 1024 * 1024
/** A cheaper probe side is not worth key filters. */
const MIN_FILTERED_COST = 1_000
const MAX_KEY_FILTERS = 2
const RANGE_BYTES = 96

interface Side {
  readonly input: CompiledNode
  readonly keys: readonly Evaluate[]
  /** The positions of its columns in the result: in the probe side's batches, or in the hash table. */
  readonly shown: readonly number[]
}

interface Join {
  readonly node: JoinNode
  readonly columns: readonly number[]
  readonly build: Side
  readonly probe: Side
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

export function compileJoin(node: JoinNode, needed: Needed, compile: CompileNode): CompiledNode {
  const all = withColumnsOf(expressionsOf(node), needed)
  const inputs = [compile(node.left, all), compile(node.right, all)] as const
  const join = joinOf(node, inputs, needed, all)
  const { columns } = join
  if (node.lookups === null && node.maySwap !== true)
    return { node, columns, run: (operator) => hashJoin(operator, join) }
  if (node.builds === 'left') return { node, columns, run: (operator) => lookupJoin(operator, join) }
  const swapped = joinOf({ ...node, builds: 'left', mayChunk: true }, inputs, needed, all)
  const positions = columns.map(new Layout(swapped.columns).positionOf)
  const run = (operator: OperatorRun): Steps =>
    node.lookups === null
      ? swappingJoin(operator, join, () => picked(hashJoin(operator, swapped), positions))
      : orderedLookupJoin(operator, join, (batch) => picked(joinEachRow(operator, swapped, batch), positions))
  return { node, columns, run }
}

/** `all` has the columns of the keys and the condition too. */
function joinOf(
  node: JoinNode,
  inputs: readonly [CompiledNode, CompiledNode],
  needed: Needed,
  all: Needed,
): Join {
  const { keys, builds, lookups } = node
  const used = withColumnsOf([node.condition], needed)
  const sideOf = (side: 0 | 1): Omit<Side, 'shown'> & { readonly layout: Layout } => {
    const input = inputs[side]
    const layout = new Layout(input.columns)
    return { input, layout, keys: keys.map((key) => layout.compile(key[side])) }
  }
  const [build, probe] = builds === 'left' ? [sideOf(0), sideOf(1)] : [sideOf(1), sideOf(0)]
  const filtered = filteredColumns(node)
  const holdsChunks = lookups !== null && builds === 'left'
  const stored = build.layout.keep(holdsChunks || filtered.length > 0 ? all : used)
  const inTable = new Layout(stored.columns)
  const [fromProbe, fromTable] = [probe.layout.keep(needed), inTable.keep(needed)]
  return {
    node,
    columns: [...fromProbe.columns, ...fromTable.columns],
    build: { ...build, shown: fromTable.positions },
    probe: { ...probe, shown: fromProbe.positions },
    stored: stored.positions,
    keyOf: keyFunction(keys.flat().map(({ type }) => type)),
    condition:
      node.condition && new Layout([...probe.input.columns, ...stored.columns]).compile(node.condition),
    filtered: filtered.map(([probed, built, kind]) => [probed, inTable.positionOf(built), kind]),
    lookupKeys: holdsChunks ? keys.map(([key]) => inTable.compile(key)) : probe.keys,
  }
}

/** The keys that can filter the scans of the probe side, as the numbers of their probed and built columns. */
function filteredColumns(node: JoinNode): readonly (readonly [number, number, KeyFilterKind])[] {
  const [probe, side] = node.builds === 'left' ? ([node.right, 1] as const) : ([node.left, 0] as const)
  const cost = node.lookups?.scan.rows ?? probe.cost
  if (cost < MIN_FILTERED_COST || keepsUnmatched(node, 'probe')) return []
  return node.keys
    .flatMap((key) => {
      const [probed, built] = side === 0 ? key : [key[1], key[0]]
      const kind = filterKindOf(probed.type)
      if (probed.kind !== 'column' || built.kind !== 'column' || kind === null) return []
      return kind === filterKindOf(built.type) ? [[probed.column, built.column, kind] as const] : []
    })
    .slice(0, MAX_KEY_FILTERS)
}

function filtersOf({ node, filtered }: Join, { columns }: HashTable): readonly KeyFilter[] {
  return filtered.flatMap(([column, position, kind]) => {
    const keys = keySetOf(kind, columns[position] as Column)
    return keys === null ? [] : [{ column, keys, allowsLookups: node.lookups === null }]
  })
}

function* hashJoin(operator: OperatorRun, join: Join): Steps {
  const { node, build, probe } = join
  const { state, memory, isRecheck } = operator.execution
  const isReused = node.isReused && isRecheck !== true
  let table = isReused ? (state.get(join) as HashTable | undefined) : undefined
  // Filters are made only with the table, because a run that reuses it must not take time for all of its rows.
  let filters: readonly KeyFilter[] = []
  if (table === undefined) {
    table = newTable(join, isReused ? memory : operator)
    // A restart must not abandon a table that later runs would begin again.
    for (const batch of operator.open(build.input, undefined, isReused ? { budget: null } : undefined)) {
      if (typeof batch === 'string') {
        yield batch
        continue
      }
      if (node.mayChunk && table.bytes > HASH_CHUNK_BYTES) {
        const rows = operator.open(probe.input, operator.wanted, { filters: filtersOf(join, table) })
        yield* probeTable(operator, join, table, rows)
        table.release()
        table = newTable(join, operator)
      }
      yield* addRows(operator, join, table, [batch])
    }
    if (isReused) state.set(join, table)
    filters = filtersOf(join, table)
  }
  if (table.count === 0 && !keepsUnmatched(node, 'probe')) return
  yield* probeTable(operator, join, table, operator.open(probe.input, operator.wanted, { filters }))
}

/** The planner does not know how wide rows are. If the build side does not fit in memory, `swapped` runs instead. */
function* swappingJoin(operator: OperatorRun, join: Join, swapped: () => Steps): Steps {
  const table = yield* wholeTable(operator, join)
  if (table === null) return yield* swapped()
  if (table.count === 0 && !keepsUnmatched(join.node, 'probe')) return
  const filters = filtersOf(join, table)
  yield* probeTable(operator, join, table, operator.open(join.probe.input, operator.wanted, { filters }))
}

/** Returns null if the build side does not fit in memory. */
function* wholeTable(operator: OperatorRun, join: Join): Pauses<HashTable | null> {
  const table = newTable(join, operator)
  try {
    yield* addRows(operator, join, table, operator.open(join.build.input))
    return table
  } catch (error) {
    if (!(error instanceof SqlFailure) || error.code !== 'QUERY_TOO_LARGE') throw error
    table.release()
    return null
  }
}

/** Chunks start as small as a LIMIT needs, and double. */
function* lookupJoin(operator: OperatorRun, join: Join): Steps {
  const chunks = stateOf(operator.execution, lookupJoin, () => new Set<HashTable>())
  let table = newTable(join, operator)
  let size = operator.wanted
  try {
    for (const batch of operator.open(join.build.input, size)) {
      if (typeof batch === 'string') {
        yield batch
        continue
      }
      chunks.add(table)
      yield* addRows(operator, join, table, [batch])
      let bytes = table.bytes
      for (const chunk of chunks) bytes += chunk.bytes
      if (table.count < size && bytes < CHUNKS_BYTES) continue
      yield* joinChunk(operator, join, table)
      chunks.delete(table)
      table = newTable(join, operator)
      size *= 2
    }
    yield* joinChunk(operator, join, table)
  } finally {
    chunks.delete(table)
  }
}

function* joinChunk(operator: OperatorRun, join: Join, table: HashTable, wanted = operator.wanted): Steps {
  if (table.count === 0) return
  const { scan, maxKeys } = join.node.lookups as JoinLookups
  const { count, columns, keyCount } = table
  const { options, bytes } =
    keyCount > maxKeys
      ? { options: { access: scan, filters: filtersOf(join, table) }, bytes: 0 }
      : yield* lookupsOf(operator, join, { count, columns, bytes: 0 })
  yield* probeTable(operator, join, table, operator.open(join.probe.input, wanted, options))
  table.release()
  operator.take(-bytes, OPERATOR)
}

/**
 * Keeps the order of the left side. Each of its batches is a chunk, whose matches go into the hash table. If there are
 * too many, as expected or not, `rowByRow` joins the batch instead.
 */
function* orderedLookupJoin(operator: OperatorRun, join: Join, rowByRow: (batch: Batch) => Steps): Steps {
  const { lookups, left } = join.node
  let hasMany = (lookups as JoinLookups).access.rows > MANY_MATCHES * left.rows
  for (const batch of operator.open(join.probe.input, operator.wanted)) {
    if (typeof batch === 'string') {
      yield batch
      continue
    }
    hasMany ||= !(yield* joinBatch(operator, join, batch))
    if (hasMany) yield* rowByRow(batch)
  }
}

/** Yields nothing and returns false if the batch has too many matches. */
function* joinBatch(operator: OperatorRun, join: Join, batch: Batch): Steps<boolean> {
  const { options, bytes } = yield* lookupsOf(operator, join, batch)
  const table = newTable(join, operator)
  const most = MANY_MATCHES * (batch.count + MANY_MATCHES)
  const fits = (): boolean => table.count < most && table.bytes < CHUNKS_BYTES
  for (const matches of operator.open(join.build.input, most, options)) {
    yield* addRows(operator, join, table, [matches])
    if (!fits()) break
  }
  const isWhole = fits()
  if (isWhole) yield* probeTable(operator, join, table, [batch])
  table.release()
  operator.take(-bytes, OPERATOR)
  return isWhole
}

/** With chunks of one row, the order is kept, and no more matches are read than are consumed. */
function* joinEachRow(operator: OperatorRun, join: Join, batch: Batch): Steps {
  const { type } = join.node
  const wanted = type === 'semi' || type === 'anti' ? 1 : operator.wanted
  for (let i = 0; i < batch.count; i++) {
    const table = newTable(join, operator)
    yield* addRows(operator, join, table, [rowsBetween(batch, i, i + 1)])
    yield* joinChunk(operator, join, table, wanted)
  }
}

/** The ranges of the right side's table that can match a chunk, in key order, and the memory taken for them. */
function* lookupsOf(
  operator: OperatorRun,
  { node, lookupKeys }: Join,
  chunk: Batch,
): Pauses<{ readonly options: InputOptions; readonly bytes: number }> {
  const { frame } = operator
  const { access, slots } = node.lookups as JoinLookups
  const seen = new GrowingMap<string, true>()
  const found = new StepSort<AccessRange>((a, b) => (a.from < b.from ? -1 : 1))
  let bytes = 0
  yield* eachRow(operator, [chunk], null, (row) => {
    for (let i = 0; i < slots.length; i++)
      frame.values[slots[i] as number] = (lookupKeys[i] as Evaluate)(row, frame)
    for (const range of keyRanges((node.right as ScanNode).table, access, frame)) {
      if (seen.get(range.from) === true) continue
      const size = RANGE_BYTES + 2 * range.from.length
      operator.take(size, OPERATOR)
      bytes += size
      seen.add(range.from, true)
      found.add(range)
    }
    return true
  })
  for (;;) {
    const ranges = found.finish(operator.execution.slice)
    if (ranges !== null) return { options: { access, ranges }, bytes }
    yield 'again'
  }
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

function newTable({ stored }: Join, memory: MemoryAccount): HashTable {
  return new HashTable(stored.length, memory, OPERATOR)
}

function addRows(operator: OperatorRun, join: Join, table: HashTable, input: Input): Pauses {
  const { stored } = join
  const keyOf = keyReader(operator, join.build.keys, join.keyOf)
  const keepsNulls = keepsUnmatched(join.node, 'build')
  return eachRow(operator, input, null, (row) => {
    const key = keyOf(row)
    if (key !== null || keepsNulls) table.add(key, row.columns, stored, row.index)
    return true
  })
}

function* probeTable(operator: OperatorRun, join: Join, table: HashTable, input: Input): Steps {
  const out = new BatchBuilder(join.probe.shown.length + join.build.shown.length, operator.wanted)
  const probe = new Probe(operator, join, table, out)
  for (const batch of input) {
    if (typeof batch === 'string') yield batch
    else yield* operator.drive(out, probe.begin(batch))
    if (probe.isDecided) return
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

  get calls(): RowCalls {
    return this.#operator.calls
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
  #marked = 0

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
    this.#marks = marksMatches(node.type, node.builds) ? new Uint8Array(table.count) : null
  }

  /** A semi-join or anti-join has found a match for every row of its table, so further rows change nothing. */
  get isDecided(): boolean {
    return this.#marked > 0 && this.#marked === this.#table.count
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
    this.#out.copy(0, this.#row.columns, probe.shown, index)
    this.#out.copy(probe.shown.length, this.#table.columns, build.shown, match)
    this.#out.endRow()
  }
}
