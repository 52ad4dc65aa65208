/**
 * Key filters: a join tells the scan that produces its probed column which keys its hash table has. The scan
 * looks up a few keys if it has an index for them. Otherwise it tests its rows against a Bloom filter with one hash
 * function, and so decodes few of those without a match. A filter is only a hint: rows with other keys may pass too.
 */

import { SPAN_ROWS } from '../../../lib/row-span.ts'
import { indexOf } from '../../binder/column-numbers.ts'
import { isIntegerType } from '../../functions/function.ts'
import { type AccessPath, tableScan } from '../../planner/access-path.ts'
import type { PlanNode } from '../../planner/plan.ts'
import type { TableDefinition } from '../../schema/definition.ts'
import { plainIndexes } from '../../schema/index-keys.ts'
import type { SqlType } from '../../types/sql-type.ts'
import type { Value } from '../../types/value.ts'
import type { SpanReader } from '../span-reader.ts'
import type { Column } from './batch.ts'

const BITS_PER_KEY = 32
/** At most 128 KiB, which the CPU's cache holds. */
const MAX_SIZE_LOG = 20
/** A scan does not know how many rows a key has, so it looks up only a few, each in place of many scanned rows. */
const MAX_LOOKUPS = 128
const LOOKUP_ROWS = 1_000
/** The ranges for longer texts could exceed limits that the scan stays within. */
const MAX_LOOKUP_LENGTH = 256

/** Making a filter cannot pause, so it hashes only so many strings, and only the beginning of each. */
const MAX_STRING_KEYS = 32_768
const HASHED_LENGTH = 64
const ASCII_END = 0x80

export type KeyFilterKind = 'bigint' | 'uuid' | 'text'

/** Returns null if there are no filters for keys of this type. */
export function filterKindOf(type: SqlType): KeyFilterKind | null {
  return isIntegerType(type) ? 'bigint' : type.kind === 'uuid' || type.kind === 'text' ? type.kind : null
}

/** Returns null if there are too many keys. */
export function keySetOf(kind: KeyFilterKind, values: Column): KeySet | null {
  return kind !== 'bigint' && values.length > MAX_STRING_KEYS ? null : new KeySet(kind, values)
}

/** The hash of a text covers only its ASCII prefix, whose code units equal the stored bytes. */
function hashOfText(text: string): number {
  const end = Math.min(text.length, HASHED_LENGTH)
  let hash = 0
  for (let at = 0; at < end && text.charCodeAt(at) < ASCII_END; at++)
    hash = (Math.imul(hash, 31) + text.charCodeAt(at)) | 0
  return hash
}

function hashOfStoredText(bytes: Buffer, begin: number, textEnd: number): number {
  const end = Math.min(textEnd, begin + HASHED_LENGTH)
  let hash = 0
  for (let at = begin; at < end && (bytes[at] as number) < ASCII_END; at++)
    hash = (Math.imul(hash, 31) + (bytes[at] as number)) | 0
  return hash
}

/** Depending on their version, UUIDs differ in their first or in their last bytes. */
function hashOfUuid(uuid: string): number {
  return Number.parseInt(uuid.slice(0, 8), 16) ^ Number.parseInt(uuid.slice(-8), 16)
}

function hashOfStoredUuid(view: DataView, at: number): number {
  return view.getInt32(at) ^ view.getInt32(at + 12)
}

const numbers = new Float64Array(SPAN_ROWS)

export interface KeyFilter {
  readonly column: number
  readonly keys: KeySet
  /** False if the join has itself decided against lookups, with a better estimate than a scan has. */
  readonly allowsLookups: boolean
}

class KeySet {
  readonly kind: KeyFilterKind
  /** They may be NULL or repeated. */
  readonly values: Column
  readonly #shift: number
  readonly #words: Int32Array

  constructor(kind: KeyFilterKind, values: Column) {
    const sizeLog = Math.min(MAX_SIZE_LOG, 32 - Math.clz32(BITS_PER_KEY * (values.length + 1)))
    const words = new Int32Array(2 ** sizeLog / 32)
    this.kind = kind
    this.values = values
    this.#shift = 32 - sizeLog
    this.#words = words
    for (const value of values) {
      const bit = this.#bitOf(this.#hashOf(value))
      words[bit >>> 5] = (words[bit >>> 5] as number) | (1 << bit)
    }
  }

  mayHave(value: Value): boolean {
    return this.#test(this.#hashOf(value)) === 1
  }

  /** Narrows the selection by the stored column with that id. */
  narrow(rows: SpanReader, id: number): void {
    if (this.kind === 'bigint') this.#narrowByIntegers(rows, id)
    else if (this.kind === 'uuid')
      rows.keepUuids(id, (view, at) => this.#test(hashOfStoredUuid(view, at)) === 1)
    else {
      const matches = (bytes: Buffer, begin: number, end: number): boolean =>
        this.#test(hashOfStoredText(bytes, begin, end)) === 1
      rows.keepTexts(id, { shortest: 0, longest: Number.POSITIVE_INFINITY, matches }, true)
    }
  }

  #narrowByIntegers(rows: SpanReader, id: number): void {
    if (!rows.numbers(id, numbers)) return
    const { selected, count } = rows
    let kept = 0
    for (let i = 0; i < count; i++) {
      selected[kept] = selected[i] as number
      kept += this.#test(numbers[i] as number)
    }
    rows.count = kept
  }

  #hashOf(value: Value): number {
    // A bigint is rounded as SpanReader rounds it.
    if (typeof value !== 'string') return Number(value)
    return this.kind === 'uuid' ? hashOfUuid(value) : hashOfText(value)
  }

  #bitOf(key: number): number {
    return Math.imul(key, 0x9e37_79b1) >>> this.#shift
  }

  #test(key: number): number {
    const bit = this.#bitOf(key)
    return ((this.#words[bit >>> 5] as number) >>> bit) & 1
  }
}

/** The filters on the rows of `node` that it may pass on to its input, because that changes none of its other rows. */
export function filtersBelow(
  node: PlanNode | null,
  input: PlanNode | null,
  filters: readonly KeyFilter[],
): readonly KeyFilter[] {
  if (node?.kind === 'filter') return filters
  if (node?.kind === 'join') {
    // A hash table that later runs reuse must be complete.
    if (node.isReused && input !== node[node.builds === 'left' ? 'right' : 'left']) return []
    return node.type === 'inner' || (node.type !== 'full' && input === node.left) ? filters : []
  }
  if (node?.kind !== 'project' && node?.kind !== 'aggregate') return []
  if (node.kind === 'aggregate' && node.sets !== null) return []
  const named = node.kind === 'project' ? node.items : node.keys
  return filters.flatMap((filter) => {
    const source = named.find(({ column }) => column === filter.column)?.expression
    if (source === undefined) return node.kind === 'project' ? [filter] : []
    return source.kind === 'column' && filterKindOf(source.type) === filter.keys.kind
      ? [{ ...filter, column: source.column }]
      : []
  })
}

/** Replaces a long scan in primary key order by lookups of a filter's keys, which give their rows in the same order. */
export function narrowedAccess(
  table: TableDefinition,
  access: AccessPath,
  filters: readonly KeyFilter[],
): AccessPath {
  if (access.index !== null || access.union.length > 0 || access.isReverse || table.kind === 'system')
    return access
  for (const { column, keys, allowsLookups } of filters) {
    if (!allowsLookups || keys.values.length > Math.min(MAX_LOOKUPS, access.rows / LOOKUP_ROWS)) continue
    if (keys.values.some((value) => typeof value === 'string' && value.length > MAX_LOOKUP_LENGTH)) continue
    const id = indexOf(column)
    const index =
      table.primaryKey[0] === id ? null : plainIndexes(table).find(({ columns }) => columns[0] === id)
    if (index === undefined) continue
    const points = keys.values.map(
      (value) => ({ kind: 'constant', type: { kind: keys.kind }, value }) as const,
    )
    return { ...tableScan(access.tableRows), index, points: [points] }
  }
  return access
}
