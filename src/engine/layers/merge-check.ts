/**
 * Merge check (L7): keeps a command from seeing half of a layer, or from writing what the merge would overwrite. It
 * ends such a command with a conflict on the layer's lock (P14).
 *
 * A write is refused only the keys that the layer has yet to merge, because every other key has its committed value.
 * All other commands are refused the whole keyspace.
 */

import { type ByteString, byteStringAt, readU32 } from '../../lib/bytes.ts'
import { lowerBound } from '../../lib/lower-bound.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { limits } from '../../protocol/limits.ts'
import type { StorageKeyRange } from '../../sql/rows/storage-keys.ts'
import { conflictsReply } from '../locks/lock-codec.ts'
import { layerLock } from '../locks/lock-request.ts'
import { CommandAborted } from '../state/abort.ts'
import type { Rows } from '../state/rows.ts'
import { blockKey, LARGE_BLOCK_BYTES, MESSAGE_KEYS, provisionalKey } from './layer-format.ts'
import { type CommittedLayer, type LayersView, mayHaveRecords } from './layers.ts'

/** The store reads all of a large block, so it counts as this many seeks. */
const LARGE_BLOCK_SEEKS = 100

/** The ranges in which the command has found a layer to have no records, in order. A record follows each. */
interface Gaps {
  readonly starts: ByteString[]
  readonly ends: ByteString[]
}

interface MergeContext {
  readonly layers: LayersView
  readonly rows: Rows
  readonly engineLevel: number
}

export class MergeCheck {
  readonly #context: MergeContext
  /** Null while whole keyspaces are refused. If it outlasted an attempt, replicas would differ in their seeks. */
  #gaps: Map<CommittedLayer, Gaps> | null = null
  #seeks = 0

  constructor(context: MergeContext) {
    this.#context = context
  }

  begin(): void {
    this.#gaps = null
    this.#seeks = 0
  }

  /** From here on, the command is refused only unmerged keys. */
  beginWrite(): void {
    const { layers, engineLevel } = this.#context
    if (layers.merging.length > 0 && engineLevel >= RELEASE_19_LEVEL) this.#gaps ??= new Map()
  }

  /** For a key, or a range within one table. It can miss (R2). */
  check(from: ByteString, to?: ByteString): void {
    const { layers } = this.#context
    if (layers.merging.length === 0) return
    const range = { from, to: to ?? `${from}\0` }
    if (this.#gaps === null) return this.checkKeyspace(range)
    for (const layer of layers.merging)
      if (mayHaveRecords(layer, from, range.to) && this.#isUnmerged(layer, range)) throw conflictWith(layer)
  }

  checkKeyspace({ from, to }: StorageKeyRange): void {
    const layer = this.#context.layers.overlapping(from, to)
    if (layer !== undefined) throw conflictWith(layer)
  }

  /** For a write that is about to use a keyspace. The messages of a topic's source must follow the layer's (L10). */
  checkOpened(keyspace: StorageKeyRange, isSource: boolean): void {
    if (this.#gaps === null || isSource) this.checkKeyspace(keyspace)
  }

  /** Whether a write would have to wait for the changes after `seq`, which a new search can read at once. */
  hidesChanges({ from, to }: StorageKeyRange, seq: number): boolean {
    return this.#gaps !== null && (this.#context.layers.overlapping(from, to)?.firstSeq ?? 0) > seq
  }

  /** Must follow the last change of a command. A row may be merged while its index or change log entry is not. */
  checkWritten(): void {
    if (this.#gaps === null) return
    const { rows } = this.#context
    rows.needEach(rows.writtenKeys(), (key) => this.check(key))
  }

  /** It is not charged, so beyond the limit of seeks every range counts as unmerged. */
  #isUnmerged(layer: CommittedLayer, range: StorageKeyRange): boolean {
    const merged = layer.cursor.slice(blockKey(layer.id, '').length)
    const to = provisionalKey(layer, range.to)
    let from = provisionalKey(layer, range.from)
    if (from < merged) from = merged
    if (from >= to) return false
    const { starts, ends } = (this.#gaps as Map<CommittedLayer, Gaps>).getOrInsertComputed(layer, noGaps)
    const at = lowerBound(ends, from)
    if (at === ends.length || from < (starts[at] as ByteString)) {
      if (this.#seeks >= limits.sqlMergeSeeks) return true
      const next = this.#nextKey(layer, from)
      const replaced = ends[at] === next ? 1 : 0
      starts.splice(at, replaced, from)
      ends.splice(at, replaced, next)
    }
    return (ends[at] as ByteString) < to
  }

  /** The first key of the layer from `from` on, or MESSAGE_KEYS if there is none. */
  #nextKey({ id }: CommittedLayer, from: ByteString): ByteString {
    this.#seeks++
    const range = { from: blockKey(id, from), to: blockKey(id, MESSAGE_KEYS) }
    const [found] = this.#context.rows.rangeUncharged({ ...range, limit: 1, valueBytes: LARGE_BLOCK_BYTES })
    if (found === undefined) return MESSAGE_KEYS
    if (found.value.length >= LARGE_BLOCK_BYTES) this.#seeks += LARGE_BLOCK_SEEKS
    // Whether the store has truncated the block depends on its caches.
    return firstKeyFrom(found.value.subarray(0, LARGE_BLOCK_BYTES), from) ?? from
  }
}

function noGaps(): Gaps {
  return { starts: [], ends: [] }
}

function conflictWith({ id }: CommittedLayer): CommandAborted {
  return new CommandAborted(conflictsReply([layerLock(id, 'shared')]))
}

/** `prefix` is the beginning of a record block. A block ends with its first large record, so that has all its keys. */
function firstKeyFrom(prefix: Buffer, from: ByteString): ByteString | null {
  const offsets: number[] = []
  for (let at = 0; at + 4 <= prefix.length;) {
    const keyEnd = at + 4 + readU32(prefix, at)
    if (keyEnd + 4 > prefix.length) break
    offsets.push(at)
    at = keyEnd + 4 + Math.max(0, readU32(prefix, keyEnd) - 1)
  }
  let first: ByteString | null = null
  for (let [low, high] = [0, offsets.length]; low < high;) {
    const middle = (low + high) >>> 1
    const at = offsets[middle] as number
    const key = byteStringAt(prefix, at + 4, at + 4 + readU32(prefix, at))
    if (key < from) low = middle + 1
    else [high, first] = [middle, key]
  }
  return first
}
