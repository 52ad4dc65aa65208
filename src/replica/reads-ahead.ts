/**
 * Tells the store early which records will be read (G6): those of entries as soon as this node has them, for a sync and
 * the majority take their time; those of clients' reads before their round leaves.
 */
import type { Engine } from '../engine/types.ts'
import { type Command, type DecodedCommand, decodeCommand, skipCommand } from '../protocol/commands.ts'
import { type Entry, EntryKind, entryPayload } from '../protocol/entry.ts'
import { decodeRunHeader, STAMP_SIZE } from '../protocol/runs.ts'
import type { Store } from '../storage/store/types.ts'

/** When so many keys in a row needed no block from the disk, one in so many entries or reads is looked at. */
const IN_VAIN_KEYS = 1_024
const SAMPLE = 16

/** To look a key up costs half as much as to write it, and a disk stays cold for as long as nothing is read. */
class Sampling {
  #inVain = 0
  #passed = 0

  /** Whether the next entry, or read, is looked at. */
  takesNext(): boolean {
    if (this.#inVain < IN_VAIN_KEYS) return true
    this.#passed = (this.#passed + 1) % SAMPLE
    return this.#passed === 0
  }

  onKey(wasAskedFor: boolean): void {
    this.#inVain = wasAskedFor ? 0 : Math.min(this.#inVain + 1, IN_VAIN_KEYS)
  }
}

export class ReadsAhead {
  readonly #engine: Pick<Engine, 'declaredKeys'>
  readonly #store: Pick<Store, 'isCold' | 'expect'>
  /** Apart: reads of a few keys may go with writes of any. */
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
    let at = STAMP_SIZE
    while (at < payload.length) {
      const { start, end } = decodeRunHeader(payload, at)
      for (at = start; at < end; at = skipCommand(payload, at))
        this.#expect(decodeCommand(payload, at), this.#entries)
    }
  }

  #expect(command: DecodedCommand, sampling: Sampling): void {
    try {
      for (const key of this.#engine.declaredKeys(command)) sampling.onKey(this.#store.expect(key))
    } catch {
      // G7: only a later version knows its form, and whoever runs the command says so (R7).
    }
  }
}
