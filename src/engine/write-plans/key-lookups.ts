/**
 * Lookups across a foreign key (P12): the parents of rows, and the children of keys. Each reads in batches, because a
 * miss restarts the command (R2).
 */

import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { keySuffix, kinds, type StorageKeyRange, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import { FIXES_17_LEVEL } from '../history/versions.ts'
import { objectLock, rowLock } from '../locks/lock-request.ts'
import { COST, OBJECT_BYTES } from './budget.ts'
import type { KeyLink } from './key-link.ts'
import type { TableRows } from './table-rows.ts'
import type { WriteContext } from './write-context.ts'

/** A row that must have a parent. */
export interface ReferencingRow {
  readonly link: KeyLink
  readonly row: Tuple
}

/** The many rows of a batch have few parents. For a key of one plain value, only the first row with it is listed. */
export class ReferencingRows {
  readonly all: ReferencingRow[] = []
  readonly #seen = new Map<KeyLink, Set<Value>>()

  add(link: KeyLink, row: Tuple): void {
    const { columns } = link.key
    const value = columns.length === 1 ? link.view(row).at(columns[0] as number) : null
    if (typeof value !== 'object') {
      const seen = this.#seen.getOrInsertComputed(link, () => new Set())
      if (seen.size === seen.add(value).size) return
    }
    this.all.push({ link, row })
  }
}

/** The index entries or rows that may reference the key at `position` in a list. */
export interface ChildRange extends StorageKeyRange {
  readonly position: number
}

/** L2: a part of a search for children. */
export interface ChildPage {
  /** About how many records it may read. */
  readonly size: number
  /** What an earlier page has left to be read, or null. The search replaces it with what it leaves. */
  ranges: readonly ChildRange[] | null
}

/** Keys with many children are read this many at a time, because each read begins with a seek. */
const LONG_RANGES = 8
/** A range read for children asks for at least this many. */
const FIRST_CHILDREN = 4
/** With more rows than this, a write waits for the index instead of scanning. */
const SCANNED_ROWS = 1_000

export class KeyLookups {
  readonly #context: WriteContext
  readonly #owner: string

  constructor(context: WriteContext, owner: string) {
    this.#context = context
    this.#owner = owner
  }

  /** The first of `rows` whose parent is missing, or null. `locksParents` locks the parents FOR KEY SHARE. */
  firstOrphan(rows: readonly ReferencingRow[], locksParents: boolean): ReferencingRow | null {
    if (rows.length === 0) return null
    const { rows: store, locks, replicated } = this.#context
    const wanted = new Map<ByteString, ReferencingRow>()
    for (const each of rows) {
      const key = this.#built(each.link, () => each.link.parentKeyOf(each.row, this.#owner))
      if (key !== null && !wanted.has(key)) wanted.set(key, each)
    }
    let readsAgain = replicated !== null && replicated.engineLevel < FIXES_17_LEVEL
    store.needEach([...wanted.keys()], (key) => {
      if (!this.#exists((wanted.get(key) as ReferencingRow).link, key)) readsAgain = true
    })
    for (const [key, each] of wanted) {
      const { link } = each
      const isLocking = locksParents && locks.isChecking
      if (isLocking) locks.require(objectLock(link.key.parent, 'shared'))
      // As in PostgreSQL, a parent that another transaction has yet to commit is not waited for.
      if (readsAgain && !this.#exists(link, key)) return each
      if (!isLocking) continue
      locks.require(rowLock(key, 'key share'))
      const row = link.key.parentIndex === 0 ? null : store.get(key)
      if (row === null) continue
      const keyspace = TableKeyspace.visibleTo(this.#owner, link.parent)
      locks.require(rowLock(keyspace.row(row.toString('latin1')), 'key share'))
    }
    return null
  }

  /** Those of `keys` that no row of the parent has now. Each has the values of the referenced columns. */
  absent(link: KeyLink, keys: readonly (readonly Value[])[]): readonly (readonly Value[])[] {
    const stored = keys.map((values) => this.#built(link, () => link.referencedKey(values, this.#owner)))
    const isAbsent = (key: ByteString | null | undefined): boolean => key != null && !this.#exists(link, key)
    this.#context.rows.needEach(stored, isAbsent)
    return keys.filter((_values, at) => isAbsent(stored[at]))
  }

  /**
   * Maps the primary key of each referencing row to the position in `keys` of the values that it references. The search
   * may end once it has more than `most`.
   */
  children(
    link: KeyLink,
    keys: readonly (readonly Value[])[],
    most: number,
  ): ReadonlyMap<ByteString, number> {
    const path = must(link.children, 'index of a foreign key')
    const { rows, meter } = this.#context
    const found = new Map<ByteString, number>()
    let ranges = this.#rangesOf(link, keys)
    // All ranges of a round are fetched together, so they share the room that is left.
    while (ranges.length > 0 && found.size <= most) {
      const limit = Math.max(
        Math.min(FIRST_CHILDREN, most + 1),
        Math.ceil((most + 1 - found.size) / ranges.length),
      )
      const unfinished: ChildRange[] = []
      rows.needEach(ranges, ({ from, to, position }) => {
        const records = rows.range(from, to, limit, path.isIndex ? limits.sqlKeyBytes : 1)
        meter.charge(COST.foundRow * records.length)
        for (const record of records) found.set(path.rowKeyOf(record), position)
        if (records.length === limit) unfinished.push({ from: `${records.at(-1)?.key}\0`, to, position })
      })
      ranges = unfinished
    }
    return found
  }

  /** Like children(), for one page. Records that the transaction has deleted count toward its size too. */
  pageOfChildren(
    link: KeyLink,
    keys: readonly (readonly Value[])[],
    page: ChildPage,
  ): ReadonlyMap<ByteString, number> {
    const path = must(link.children, 'index of a foreign key')
    const context = this.#context
    const { rows, meter } = context
    const found = new Map<ByteString, number>()
    let ranges = page.ranges ?? this.#rangesOf(link, keys)
    let count = page.ranges === null ? ranges.length : LONG_RANGES
    for (let passed = 0; ranges.length > 0 && passed < page.size; count = LONG_RANGES) {
      const round = ranges.slice(0, count)
      const limit = Math.max(FIRST_CHILDREN, Math.ceil((page.size - passed) / round.length))
      const unfinished: ChildRange[] = []
      rows.needEach(round, ({ from, to, position }) => {
        const end = context.boundRange?.(from, to, limit) ?? to
        const records = rows.range(from, end, limit, path.isIndex ? limits.sqlKeyBytes : 1)
        meter.charge(COST.foundRow * records.length)
        for (const record of records) found.set(path.rowKeyOf(record), position)
        const next = records.length === limit ? `${records.at(-1)?.key}\0` : end
        passed += next < to ? limit : records.length
        if (next < to) unfinished.push({ from: next, to, position })
      })
      ranges = [...unfinished, ...ranges.slice(count)]
    }
    page.ranges = ranges
    return found
  }

  #rangesOf(link: KeyLink, keys: readonly (readonly Value[])[]): readonly ChildRange[] {
    const path = must(link.children, 'index of a foreign key')
    return keys.flatMap((values, position) => {
      const prefix = this.#built(link, () => path.prefixOf(values, link.parentColumns, this.#owner))
      return prefix === null ? [] : [{ ...path.rangeOf(prefix), position }]
    })
  }

  /** Like children(), for a link whose index is not ready. Throws SqlFailure if there are too many rows to scan. */
  scan(
    link: KeyLink,
    keys: readonly (readonly Value[])[],
    child: TableRows,
  ): ReadonlyMap<ByteString, number> {
    const { rows, meter } = this.#context
    const { from, to } = child.keyspace.range(kinds.row)
    const all = rows.range(from, to, SCANNED_ROWS + 1, 1).map(({ key }) => keySuffix(key))
    if (all.length > SCANNED_ROWS) throw link.notReadyFailure()
    child.needSome(all)
    const positions = new Map(
      keys.map((values, position) => [
        this.#built(link, () => link.referencedKey(values, this.#owner)),
        position,
      ]),
    )
    positions.delete(null)
    const found = new Map<ByteString, number>()
    const row = new StoredRow(meter)
    for (const key of all) {
      row.set(link.table, child.keyspace.row(key), child.get(key) as Buffer)
      const position = positions.get(this.#built(link, () => link.referenceOf(row, this.#owner)))
      if (position !== undefined) found.set(key, position)
    }
    return found
  }

  /** A parent row may be large, and only its existence matters. */
  #exists({ key: { parentIndex } }: KeyLink, key: ByteString): boolean {
    const { rows } = this.#context
    return (parentIndex === 0 ? rows.getPrefix(key) : rows.get(key)) !== null
  }

  /** Charges for building a storage key. The values that were read for it are released. */
  #built({ columns }: KeyLink, build: () => ByteString | null): ByteString | null {
    const { meter } = this.#context
    const held = meter.heldBytes
    const key = build()
    meter.release(meter.heldBytes - held)
    meter.charge(COST.key + COST.keyObject * columns.length + COST.keyByte * (key?.length ?? 0))
    meter.hold(OBJECT_BYTES + (key?.length ?? 0))
    return key
  }
}
