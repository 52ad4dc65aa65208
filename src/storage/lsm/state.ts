/**
 * Read path of the LSM tree: the active memtable, then the sealed ones from newest to oldest, then the SSTables of the
 * newest durable manifest. Newer records shadow older ones, and range tombstones hide the records that precede them.
 */
import type { ValuePrefix } from '../../engine/state/value-prefix.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { SSTableBlock } from './block.ts'
import { hashKey } from './hash.ts'
import type { KeyPins } from './key-pins.ts'
import { Memtable } from './memtable.ts'
import { MemtableSource } from './memtable-source.ts'
import type { MergeSource } from './merge-iterator.ts'
import { RangeTombstoneSet } from './range-tombstones.ts'
import { RunSource } from './run-source.ts'
import type { SSTable } from './sstable.ts'
import { TombstoneGaps } from './tombstone-gaps.ts'
import { MISS } from './types.ts'
import { findIn, type LsmVersion, lookup, runParts } from './version.ts'

/** A memtable that is waiting for its flush, with the fields of the manifest that will follow it. */
export interface SealedMemtable {
  readonly memtable: Memtable
  readonly index: number
  readonly term: number
  readonly meta: Buffer
  readonly drops: RangeTombstoneSet
  /**
   * A buffer as large as the memtable that is never touched, so it uses no physical memory. V8 ignores shared memory
   * when it schedules garbage collection; without this, flushed memtables would pile up between collections.
   */
  readonly standIn: ArrayBuffer
}

/** Returns a block or throws MISS. */
export type BlockReader = (table: SSTable, index: number) => SSTableBlock

/** What a scan or lookup of a pinned state reads. */
export interface PinnedSources {
  readonly index: number
  readonly memtables: readonly Memtable[]
  readonly version: LsmVersion
  readonly drops: RangeTombstoneSet
  readonly gaps: TombstoneGaps
}

export class LsmState {
  active = new Memtable()
  /** Oldest first. */
  sealed: readonly SealedMemtable[] = []
  drops: RangeTombstoneSet
  version: LsmVersion
  readonly gaps = new TombstoneGaps()

  constructor(version: LsmVersion) {
    this.version = version.retain()
    this.drops = new RangeTombstoneSet(version.manifest.drops)
  }

  /**
   * Returns the value, or null if the key is absent; throws MISS. The result does not depend on where a block comes
   * from (G1). Unless `isWhole` is set, a pinned prefix may be returned instead of the value. `hash` is hashKey(key).
   * Without `mayRead` it reads no file, and returns undefined where it would have to.
   */
  get(
    key: ByteString,
    hash: number,
    pins: KeyPins,
    isWhole: boolean,
    mayRead: boolean,
  ): Buffer | ValuePrefix | null | undefined {
    const address = this.active.find(key, hash)
    if (address !== undefined) return this.#valueAt(this.active, address, key)
    for (let i = this.sealed.length - 1; i >= 0; i--) {
      const { memtable } = this.sealed[i] as SealedMemtable
      const sealedAddress = memtable.find(key, hash)
      if (sealedAddress !== undefined) return this.#valueAt(memtable, sealedAddress, key)
    }
    const pinned = pins.get(key)
    if (pinned?.has(isWhole)) return pinned.value ?? null
    for (const run of this.version.runs) {
      let found = lookup(run, key, hash, null)
      const isTransient = found.kind === 'missing'
      if (found.kind === 'missing') {
        if (!mayRead) return undefined
        const block = found.table.transientBlock(found.block)
        if (block === null) throw MISS
        found = findIn(block, key)
      }
      if (found.kind === 'absent') continue
      const { block, position } = found
      if (this.drops.size > 0 && this.drops.covers(key, block.version(position))) return null
      const value = block.value(position)
      // G2: the next read overwrites a transient block, but a returned value must never change.
      return isTransient && value !== null ? Buffer.from(value) : value
    }
    return null
  }

  /** Requests read-ahead of the first block in which get() will look for `key` (G6). */
  expect(key: ByteString): boolean {
    const hash = hashKey(key)
    if (this.inMemtable(key, hash)) return false
    for (const run of this.version.runs) {
      const part = run.find(key)
      if (part?.table.mayContain(hash)) return part.table.prefetchBlock(part.table.findBlock(key))
    }
    return false
  }

  /** Whether a memtable holds a record of `key`, including a tombstone. */
  inMemtable(key: ByteString, hash: number): boolean {
    if (this.active.find(key, hash) !== undefined) return true
    return this.sealed.some(({ memtable }) => memtable.find(key, hash) !== undefined)
  }

  /** The value of `key` in `memtable`: undefined if it has no record, null if the key is deleted or dropped. */
  valueIn(memtable: Memtable, key: ByteString): Buffer | null | undefined {
    const address = memtable.find(key, hashKey(key))
    return address === undefined ? undefined : this.#valueAt(memtable, address, key)
  }

  /** Merge sources for the memtables' keys in [from, to). They may continue past `to`. */
  memtableSources(from: ByteString, to: ByteString | null): MergeSource[] {
    const sources: MergeSource[] = []
    const memtables = [...this.sealed.map((sealed) => sealed.memtable), this.active]
    memtables.forEach((memtable, i) => {
      for (const keys of memtable.orderedRuns(from, to)) {
        const at = keys.seek(from)
        if (at < keys.length) sources.push(new MemtableSource(-1 - i, memtable, keys, at))
      }
    })
    return sources
  }

  /** One source for each run of SSTables. The caller must seek them. */
  runSources(from: ByteString, to: ByteString | null, block: BlockReader): RunSource[] {
    return this.version.runs.map((run, age) => new RunSource(age, runParts(run, from, to, block)))
  }

  #valueAt(memtable: Memtable, address: number, key: ByteString): Buffer | null {
    if (this.drops.size > 0 && this.drops.covers(key, memtable.version(address))) return null
    return memtable.value(address)
  }
}
