/**
 * Write oracle (C3): checks that every node writes the same rows for an entry, byte for byte, also when it replays the
 * entry. The writes up to an entry therefore give the cluster's state at that entry.
 */

import { must } from '../../lib/assert.ts'
import { fromByteString } from '../../lib/bytes.ts'
import { crc32 } from '../../lib/crc32.ts'
import type { Node } from '../../node/node.ts'
import { hasOnlyLocks } from '../../replica/durable/lock-entries.ts'
import type { LogGroup } from '../../storage/wal/types.ts'
import { observePuts } from '../storage/observe-puts.ts'
import { ExpectedState, type StoreChange } from './expected-state.ts'
import { replicaName } from './invariants.ts'
import { storeOf } from './shard-helpers.ts'
import { check } from './violation.ts'

interface Written {
  readonly crc: number
  readonly by: string
  readonly term: number
  /** R23: after a crash, an entry of a later term may take its index. */
  readonly mayBeLost: boolean
  /** Null: not kept. */
  readonly changes: readonly StoreChange[] | null
  /** The engine's revision after the entry. */
  readonly revision: number
  /** The entry's timestamp as wall time. */
  readonly wallMs: number
}

export class WriteOracle {
  readonly #entries = new Map<number, Written>()
  /** For each catalog record: its entry, and the entry's changes up to it. */
  readonly #records = new Map<number, { readonly index: number; readonly changes: readonly StoreChange[] }>()
  readonly #isKept: boolean
  readonly #initialState: ExpectedState
  /** The highest revision that any node assigned. */
  revision = 0

  /** With `isKept`, all writes are retained on top of the cluster's initial state. */
  constructor(isKept: boolean, beginning = new ExpectedState(0)) {
    this.#isKept = isKept
    this.#initialState = beginning
  }

  /** The state of every node that has applied `index`. */
  at(index: number): ExpectedState {
    const state = this.#initialState.copy(index)
    for (let entry = this.#initialState.index + 1; entry <= index; entry++) {
      const written = this.#entries.get(entry)
      check(written?.changes != null, () => `Nobody applied entry ${entry}, or it was not kept`)
      for (const change of written?.changes ?? []) state.change(change)
      state.revision = written?.revision ?? 0
    }
    return state
  }

  /** M20: the state right after a catalog record, which may be in the middle of an entry. */
  atRecord(record: number): ExpectedState {
    const { index, changes } = must(this.#records.get(record), `entry of record ${record}`)
    const state = this.at(index - 1).copy(index)
    for (const change of changes) state.change(change)
    return state
  }

  /** The wall time of entry `index`, and the last entry in `first`..`end` before one with a later time. */
  restorePointOf(
    index: number,
    first: number,
    end: number,
  ): { readonly wallMs: number; readonly last: number } {
    const wallMs = this.#entries.get(index)?.wallMs ?? 0
    let last = first - 1
    while (last < end && (this.#entries.get(last + 1)?.wallMs ?? Infinity) <= wallMs) last++
    return { wallMs, last }
  }

  /** Records the writes of a process. Call it before the process applies anything. */
  follow(node: Node, machine: string, group: number): void {
    const [store, engine] = [storeOf(node, group), must(node.engines[group], 'engine')]
    const name = replicaName(machine, group)
    const dropRange = store.dropRange.bind(store)
    const endEntry = store.endEntry.bind(store)
    const install = store.install.bind(store)
    const log = node.storage.log.group(group)
    const recoveredIndex = log.lastIndex()
    let crc = 0
    let changes: StoreChange[] = []
    const begin = (): void => {
      crc = 0
      changes = []
    }
    observePuts(store, (key, value) => {
      crc = crc32(value ?? fromByteString('deleted'), crc32(fromByteString(key), crc))
      if (this.#isKept) changes.push({ key, value: value === null ? null : Buffer.from(value) })
    })
    engine.sharding.onChange(() => {
      const { version } = engine.sharding
      const applied = node.groups.get(group)?.replica?.applier.index ?? 0
      if (!this.#records.has(version))
        this.#records.set(version, { index: applied + 1, changes: [...changes] })
    })
    store.dropRange = (from, to) => {
      if (this.#isKept) changes.push({ dropped: { from, to } })
      dropRange(from, to)
    }
    store.endEntry = (index, term) => {
      const { revision, wallTime, stampMs } = engine
      const wallMs = wallTime.toWall(stampMs)
      const isAlone = node.groups.get(group)?.cluster.members.length === 1
      const mayBeLost = isAlone && index > recoveredIndex && isLockEntry(log, index)
      const kept = this.#isKept ? changes : null
      this.#compare(index, { crc, by: name, term, mayBeLost, changes: kept, revision, wallMs })
      begin()
      endEntry(index, term)
    }
    store.install = (manifest, done) => {
      begin()
      install(manifest, done)
    }
  }

  #compare(index: number, written: Written): void {
    const earlier = this.#entries.get(index) ?? written
    const known = earlier.mayBeLost && earlier.term < written.term ? written : earlier
    check(
      known.crc === written.crc,
      () => `${known.by} and ${written.by} wrote different rows for entry ${index}`,
    )
    this.#entries.set(index, known)
    this.revision = Math.max(this.revision, written.revision)
  }
}

/** An entry that is no longer in memory is durable. */
function isLockEntry(log: LogGroup, index: number): boolean {
  const entries = log.entries(index, index + 1, 1)
  return typeof entries !== 'string' && entries.every(hasOnlyLocks)
}
