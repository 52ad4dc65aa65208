/**
 * The operator that locks rows (P15). It locks no more of them than its consumer needs. If a row has changed since the
 * snapshot, the input is evaluated once more with only the changed rows, in their newest versions, in place of the
 * locked tables. The result of that replaces the row, and is empty if the row no longer matches.
 */

import { must } from '../../../lib/assert.ts'
import type { ByteString } from '../../../lib/bytes.ts'
import type { RowMark } from '../../binder/bound-query.ts'
import { rowsOfTable } from '../../binder/partition-columns.ts'
import type { LockNode } from '../../planner/plan.ts'
import { SEQ_COLUMN } from '../../schema/definition.ts'
import type { Tuple, Value } from '../../types/value.ts'
import { sizeOfValues } from '../pipeline/retained-values.ts'
import { type Batch, BatchBuilder, type Column } from './batch.ts'
import { type CompileNode, Layout, type Needed, withColumnsOf } from './layout.ts'
import { type CompiledNode, type Execution, OperatorRun, type Pauses, type Steps } from './operator-run.ts'
import { InMemoryRows } from './row-source.ts'
import { compileCounts } from './streaming.ts'

const OPERATOR = 'Locking rows'
/** The most rows that are locked in one step. Their newest versions are in memory together. */
const STEP_ROWS = 512
/** SKIP LOCKED offers this many rows beyond those that it needs, so that one request usually finds free ones. */
const SPARE_ROWS = 64

type Row = readonly Value[]

/** A mark, with the positions of its columns in the input. */
interface Mark extends RowMark {
  readonly keyAt: number
  readonly seqAt: number
}

/** A row of the input, and the newest version of its row in each marked table, unless it is known to be unchanged. */
interface LockedRow {
  readonly row: Row
  readonly newest: readonly Tuple[]
}

export function compileLock(node: LockNode, needed: Needed, compile: CompileNode): CompiledNode {
  const identities = node.marks.flatMap(({ key, seq }) => [key, seq])
  const input = compile(node.input, withColumnsOf(identities, needed))
  const layout = new Layout(input.columns)
  const marks = node.marks.map((mark) => ({
    ...mark,
    keyAt: layout.positionOf(mark.key.column),
    seqAt: layout.positionOf(mark.seq.column),
  }))
  const { columns, positions } = layout.keep(needed)
  const counts = compileCounts(node)
  function* run(operator: OperatorRun): Steps {
    const { limit, offset } = yield* counts(operator)
    yield* new RowLocking(operator, input, marks).run(Math.min(offset + limit, operator.wanted), positions)
  }
  return { node, columns, run }
}

class RowLocking {
  readonly #operator: OperatorRun
  readonly #input: CompiledNode
  readonly #all: readonly Mark[]
  /** Those that need locks at present. */
  #marks: readonly Mark[]
  /** The identities of the changed rows. A join can repeat one, but its replacements must appear only once. */
  readonly #replaced = new Set<string>()

  constructor(operator: OperatorRun, input: CompiledNode, marks: readonly Mark[]) {
    this.#operator = operator
    this.#input = input
    this.#all = marks
    this.#marks = this.#neededMarks()
  }

  #neededMarks(): readonly Mark[] {
    const writer = must(this.#operator.execution.writer, 'writer of a locking query')
    return this.#all.filter((mark) => writer.needsLocks(mark))
  }

  get #spare(): number {
    return this.#marks[0]?.wait === 'skip locked' && this.#operator.execution.writer?.hasRivals
      ? SPARE_ROWS
      : 0
  }

  /** Beyond the `wanted` rows, each one is locked only when the consumer asks for it. */
  *run(wanted: number, positions: readonly number[]): Steps {
    const operator = this.#operator
    const out = new BatchBuilder(positions.length, STEP_ROWS)
    const writer = must(operator.execution.writer, 'writer of a locking query')
    let left = wanted
    for (const batch of operator.open(this.#input, wanted + this.#spare)) {
      if (typeof batch === 'string') {
        yield batch
        continue
      }
      if (writer.isLarge) this.#marks = this.#neededMarks()
      const changed = writer.isLarge && left >= batch.count ? yield* this.#lockBatch(batch) : null
      if (this.#marks.length === 0 || changed?.size === 0) {
        left -= batch.count
        yield { count: batch.count, columns: positions.map((at) => batch.columns[at] as Column), bytes: 0 }
        continue
      }
      for (let at = 0; at < batch.count;) {
        const most = Math.max(1, Math.min(left, STEP_ROWS, writer.isLarge ? writer.batchRows : STEP_ROWS))
        const candidates = rowsOf(batch, at, Math.min(batch.count, at + most + this.#spare))
        const { locked, decided } = yield* changed === null
          ? this.#lock(candidates, most)
          : this.#readChanged(candidates, changed)
        const rows = yield* this.#rechecked(locked)
        at += decided
        left -= rows.length
        for (const row of rows) {
          for (const [i, position] of positions.entries()) out.set(i, row[position] as Value)
          out.endRow()
          if (out.isFull) yield out.take()
        }
        if (out.count > 0) yield out.take()
        else if (!operator.execution.slice.shouldContinue()) yield 'again'
      }
    }
  }

  /** Returns the keys of the rows that may have changed, or null if it does not know them. */
  *#lockBatch({ columns, count }: Batch): Pauses<ReadonlySet<ByteString> | null> {
    const { writer } = this.#operator.execution
    const [mark] = this.#marks
    if (mark === undefined || this.#all.length > 1 || writer?.lockBatch === undefined) return null
    const keys = (columns[mark.keyAt] as readonly ByteString[]).slice(0, count)
    const changed = yield* writer.lockBatch(mark, keys)
    return changed?.size ? new Set(keys.filter((key) => changed.has(key))) : changed
  }

  /** Like #lock(), after #lockBatch(). */
  *#readChanged(
    candidates: readonly Row[],
    changed: ReadonlySet<ByteString>,
  ): Pauses<{ locked: readonly LockedRow[]; decided: number }> {
    const { keyAt } = this.#marks[0] as Mark
    const isChanged = (row: Row): boolean => changed.has(row[keyAt] as ByteString)
    const read = yield* this.#lock(candidates.filter(isChanged), candidates.length)
    const byRow = new Map(read.locked.map((one) => [one.row, one]))
    const locked = candidates.flatMap((row) =>
      isChanged(row) ? (byRow.get(row) ?? []) : { row, newest: [] },
    )
    return { locked, decided: candidates.length }
  }

  /** `decided` is the number of candidates that were locked or dropped. The others have not been tried. */
  *#lock(
    candidates: readonly Row[],
    most: number,
  ): Pauses<{ locked: readonly LockedRow[]; decided: number }> {
    const writer = must(this.#operator.execution.writer, 'writer of a locking query')
    let locked: readonly LockedRow[] = candidates.map((row) => ({ row, newest: [] }))
    let decided = candidates.length
    for (const mark of this.#marks) {
      const keyOf = ({ row }: LockedRow): ByteString => row[mark.keyAt] as ByteString
      const keys = [...new Set(locked.map(keyOf))]
      if (keys.length === 0) break
      const found = yield* writer.lock(mark, keys, mark === this.#marks[0] ? most : keys.length)
      const versions = new Map(found.map((version, i) => [keys[i], version]))
      if (found.length < keys.length) {
        decided = locked.findIndex((one) => !versions.has(keyOf(one)))
        locked = locked.slice(0, decided)
      }
      const kept: LockedRow[] = []
      for (const one of locked) {
        const version = versions.get(keyOf(one))
        if (version) kept.push({ row: one.row, newest: [...one.newest, version] })
      }
      locked = kept
    }
    return { locked, decided }
  }

  *#rechecked(locked: readonly LockedRow[]): Pauses<readonly Row[]> {
    const isChanged = ({ row, newest }: LockedRow): boolean =>
      newest.some((version, i) => row[(this.#marks[i] as Mark).seqAt] !== version.at(SEQ_COLUMN))
    if (!locked.some(isChanged)) return locked.map(({ row }) => row)
    const changed = locked.filter((one) => isChanged(one) && !this.#replaced.has(this.#identityOf(one.row)))
    const replacements = new Map(changed.map(({ row }) => [this.#identityOf(row), [] as Row[]]))
    const bytes = changed.length === 0 ? 0 : yield* this.#evaluate(changed, replacements)
    this.#operator.take(-bytes, OPERATOR)
    return locked.flatMap((one) => {
      if (!isChanged(one)) return [one.row]
      const identity = this.#identityOf(one.row)
      if (this.#replaced.has(identity)) return []
      this.#operator.take(2 * identity.length, OPERATOR)
      this.#replaced.add(identity)
      return replacements.get(identity) ?? []
    })
  }

  /** Adds the rows that the newest versions give to `replacements`. Returns the memory that it took for them. */
  *#evaluate(changed: readonly LockedRow[], replacements: ReadonlyMap<string, Row[]>): Pauses<number> {
    const { execution } = this.#operator
    const versions = new Map(
      this.#marks.map(({ relation }, i) => [
        relation,
        new Set(changed.map(({ newest }) => newest[i] as Tuple)),
      ]),
    )
    const before = [...execution.state]
    let bytes = 0
    for (const batch of new OperatorRun(
      recheckOf(execution, versions),
      this.#input,
      Number.POSITIVE_INFINITY,
    )) {
      if (typeof batch === 'string') {
        yield batch
        continue
      }
      for (const row of rowsOf(batch, 0, batch.count)) {
        if (replacements.get(this.#identityOf(row))?.push(row) === undefined) continue
        const size = sizeOfValues(row)
        this.#operator.take(size, OPERATOR)
        bytes += size
      }
    }
    // A WITH in the input has removed its state at its end, but its first run is not over.
    for (const [key, state] of before) if (!execution.state.has(key)) execution.state.set(key, state)
    return bytes
  }

  #identityOf(row: Row): string {
    return this.#marks.map(({ keyAt }) => `${(row[keyAt] as ByteString).length} ${row[keyAt]}`).join('')
  }
}

/** It shares the results of subqueries and WITH queries, so that what they did is not done again. */
function recheckOf(execution: Execution, versions: ReadonlyMap<number, Iterable<Tuple>>): Execution {
  return {
    ...execution,
    isRecheck: true,
    counts: null,
    frame: { ...execution.frame, values: [...execution.frame.values] },
    sources: (table, relation) => {
      const rows = versions.get(relation ?? -1)
      if (rows === undefined) return execution.sources(table, relation)
      return { rowCount: 0, read: (_request, visit) => new InMemoryRows(rowsOfTable(rows, table), visit) }
    },
    get slice() {
      return execution.slice
    },
  }
}

function rowsOf({ columns }: Batch, from: number, to: number): readonly Row[] {
  const rows: Row[] = []
  for (let at = from; at < to; at++) rows.push(columns.map((column) => column[at] as Value))
  return rows
}
