/**
 * The newest state as reads see it: the active memtable, then sealed ones from newest to oldest, then the
 * tables of the newest durable manifest. What is older never shows through what is newer; dropped ranges hide
 * what is older than they.
 */
import type { ValuePrefix } from '../../engine/state/value-prefix.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Block } from './block.ts'
import { DropSet } from './drops.ts'
import { Gaps } from './gaps.ts'
import { hashKey } from './hash.ts'
import { Memtable } from './memtable.ts'
import { MemtableSource } from './memtable-source.ts'
import type { Source } from './merge.ts'
import type { Pins } from './pins.ts'
import { RunSource } from './run-source.ts'
import type { Table } from './table.ts'
import { MISS } from './types.ts'
import { findIn, lookup, runParts, type Version } from './version.ts'

/** A memtable that waits for its flush, and what the manifest that follows will say. */
export interface SealedMemtable {
  readonly memtable: Memtable
  readonly index: number
  readonly term: number
  readonly meta: Buffer
  readonly drops: DropSet
  /**
   * As large as the memtable and never touched, so it takes no real memory. V8 leaves shared memory out when
   * it decides when to collect garbage; without this stand-in, retired memtables would pile up between
   * collections.
   */
  readonly standIn: ArrayBuffer
}

/** Gives a block or throws MISS. */
export type BlockReader = (table: Table, index: number) => Block

/** What a scan or lookup of a pinned state reads. */
export interface PinnedSources {
  readonly index: number
  readonly memtables: readonly Memtable[]
  readonly version: Version
  readonly drops: DropSet
  readonly gaps: Gaps
}

export class State {
  active = new Memtable()
  /** Oldest first. */
  sealed: readonly SealedMemtable[] = []
  drops: DropSet
  version: Version
  readonly gaps = new Gaps()

  constructor(version: Version) {
    this.version = version.retain()
    this.drops = new DropSet(version.manifest.drops)
  }

  /**
   * The value, or null when absent; throws MISS. Where a block comes from changes no answer (G1). Unless `isWhole`, a
   * pinned prefix may stand for the value.
   */
  get(key: ByteString, pins: Pins, isWhole: boolean): Buffer | ValuePrefix | null {
    const hash = hashKey(key)
    const place = this.active.find(key, hash)
    if (place !== undefined) return this.#valueAt(this.active, place, key)
    for (let i = this.sealed.length - 1; i >= 0; i--) {
      const { memtable } = this.sealed[i] as SealedMemtable
      const sealedPlace = memtable.find(key, hash)
      if (sealedPlace !== undefined) return this.#valueAt(memtable, sealedPlace, key)
    }
    const pinned = pins.get(key)
    if (pinned?.has(isWhole)) return pinned.value ?? null
    for (const run of this.version.runs) {
      let found = lookup(run, key, hash, null)
      const isPassing = found.kind === 'missing'
      if (found.kind === 'missing') {
        const block = found.table.passingBlock(found.block)
        if (block === null) throw MISS
        found = findIn(block, key)
      }
      if (found.kind === 'absent') continue
      const { block, position } = found
      if (this.drops.size > 0 && this.drops.covers(key, block.version(position))) return null
      const value = block.value(position)
      // G2: the next read overwrites a passing block, and what is given out stays as it is.
      return isPassing && value !== null ? Buffer.from(value) : value
    }
    return null
  }

  /** Asks for the block in which get() will look for `key`, if it is in none of those before (G6). */
  expect(key: ByteString): boolean {
    const hash = hashKey(key)
    if (this.inMemtable(key, hash)) return false
    for (const run of this.version.runs) {
      const part = run.find(key)
      if (part?.table.mayContain(hash)) return part.table.expectBlock(part.table.findBlock(key))
    }
    return false
  }

  /** True when a memtable holds a record of `key`, deletions included. */
  inMemtable(key: ByteString, hash: number): boolean {
    if (this.active.find(key, hash) !== undefined) return true
    return this.sealed.some(({ memtable }) => memtable.find(key, hash) !== undefined)
  }

  /** What `memtable` says of `key`: undefined when nothing, null when it is deleted or dropped. */
  valueIn(memtable: Memtable, key: ByteString): Buffer | null | undefined {
    const place = memtable.find(key, hashKey(key))
    return place === undefined ? undefined : this.#valueAt(memtable, place, key)
  }

  /** Sources of a merge over what is in memory of [from, to); they may go on behind it. */
  memtableSources(from: ByteString, to: ByteString | null): Source[] {
    const sources: Source[] = []
    const memtables = [...this.sealed.map((sealed) => sealed.memtable), this.active]
    memtables.forEach((memtable, i) => {
      for (const keys of memtable.orderedRuns(from, to)) {
        const at = keys.seek(from)
        if (at < keys.length) sources.push(new MemtableSource(-1 - i, memtable, keys, at))
      }
    })
    return sources
  }

  /** One source per run of tables, not yet standing anywhere. */
  runSources(from: ByteString, to: ByteString | null, block: BlockReader): RunSource[] {
    return this.version.runs.map((run, age) => new RunSource(age, runParts(run, from, to, block)))
  }

  #valueAt(memtable: Memtable, place: number, key: ByteString): Buffer | null {
    if (this.drops.size > 0 && this.drops.covers(key, memtable.version(place))) return null
    return memtable.value(place)
  }
}
