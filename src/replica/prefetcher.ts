/**
 * Record prefetcher (G6): tells the store early which records will be read. It does so for entries as soon as this node
 * has them, while the sync and replication are in progress, and for reads before their ReadIndex round is sent.
 */
import type { Engine } from '../engine/types.ts'
import type { ByteString } from '../lib/bytes.ts'
import { commandsOf } from '../protocol/command-cursor.ts'
import type { Command, DecodedCommand } from '../protocol/commands.ts'
import { type Entry, EntryKind, entryPayload } from '../protocol/entry.ts'
import type { Store } from '../storage/lsm/types.ts'

/** Only this many keys of an entry are examined, because that work is not divided into time slices. */
const ENTRY_KEYS_MAX = 8_192
/** After this many keys in a row needed no disk block, only one in SAMPLE entries or reads is examined. */
const USELESS_KEYS_MAX = 1_024
const SAMPLE = 16

/** Looking a key up costs half as much as writing it, and the store counts as cold as long as nothing is read. */
class Sampling {
  #uselessKeys = 0
  #passed = 0

  /** Whether to examine the next entry or read. */
  takesNext(): boolean {
    if (this.#uselessKeys < USELESS_KEYS_MAX) return true
    this.#passed = (this.#passed + 1) % SAMPLE
    return this.#passed === 0
  }

  onKey(neededDisk: boolean): void {
    this.#uselessKeys = neededDisk ? 0 : Math.min(this.#uselessKeys + 1, USELESS_KEYS_MAX)
  }
}

export class RecordPrefetcher {
  readonly #engine: Pick<Engine, 'declaredKeys'>
  readonly #store: Pick<Store, 'isCold' | 'expect'>
  /** Sampled separately, because reads of a few hot keys may be mixed with writes of any keys. */
  readonly #entries = new Sampling()
  readonly #reads = new Sampling()

  constructor(engine: Pick<Engine, 'declaredKeys'>, store: Pick<Store, 'isCold' | 'expect'>) {
    this.#engine = engine
    this.#store = store
  }

  onEntries(entries: readonly Entry[]): void {
    if (entries.length === 0 || !this.#store.isCold) return
    for (const entry of entries) {
      if (entry.kind === EntryKind.commands && this.#entries.takesNext()) this.#expectAll(entryPayload(entry))
    }
  }

  onRead({ spec, database, args }: Command): void {
    if (this.#store.isCold && this.#reads.takesNext())
      this.#expect({ code: spec.code, database, args }, this.#reads)
  }

  #expectAll(payload: Buffer): void {
    let keys = 0
    for (const command of commandsOf(payload)) {
      keys += this.#expect(command, this.#entries)
      if (keys >= ENTRY_KEYS_MAX) return
    }
  }

  /** Returns the number of keys that the command declares. */
  #expect(command: DecodedCommand, sampling: Sampling): number {
    const keys = keysToPrefetch(this.#engine, command)
    // Finding that a command declares no key, as an INSERT with a generated one, takes time too.
    if (keys.length === 0) sampling.onKey(false)
    for (const key of keys) sampling.onKey(this.#store.expect(key))
    return keys.length
  }
}

/** The keys that a command declares before its turn has come. */
export function keysToPrefetch(engine: Pick<Engine, 'declaredKeys'>, command: DecodedCommand): ByteString[] {
  try {
    return engine.declaredKeys(command)
  } catch {
    // G7: only a later version can parse the command. Executing it reports that (R7).
    return []
  }
}
