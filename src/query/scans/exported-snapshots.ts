/**
 * ExportedSnapshots (D6): this node's pins of the snapshots that transactions on any node have exported. A snapshot can
 * be imported while its exporter holds its lock. Its pin lasts until the importers on this node have ended as well.
 */

import type { EffectsListener } from '../../api/execute.ts'
import type { Effects } from '../../engine/effects/effects.ts'
import { snapshotLock } from '../../engine/locks/lock-request.ts'
import type { Timer } from '../../lib/clock.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { PinnedState } from '../../storage/lsm/types.ts'
import type { QueryHost } from '../host.ts'
import { type SnapshotSource, snapshotSourceOf } from './snapshot-source.ts'

/** Not every release of a lock has effects, so the locks are polled. */
const SWEEP_MS = 1_000

interface ExportedPin {
  readonly source: SnapshotSource
  /** The transactions on this node that read it. */
  users: number
}

export class ExportedSnapshots implements EffectsListener {
  readonly #host: QueryHost
  readonly #pins = new Map<string, ExportedPin>()
  /** The snapshots whose entry is still being applied, with the callbacks that wait for them. */
  readonly #pending = new Map<string, (() => void)[]>()
  #timer: Timer | null = null

  /** `host` is that of the meta group. */
  constructor(host: QueryHost) {
    this.#host = host
  }

  get count(): number {
    this.#sweep()
    return this.#pins.size + this.#pending.size
  }

  /** Whether its exporter's transaction is open, as far as this node has applied the log. */
  isExported(name: string): boolean {
    return this.#host.group.state.locks.conflicts(snapshotLock(name))
  }

  /** Calls `done` once this node has pinned the snapshot, or is known not to. It must have applied the export. */
  whenSettled(name: string, done: () => void): void {
    const waiting = this.#pending.get(name)
    if (waiting === undefined) done()
    else waiting.push(done)
  }

  has(name: string): boolean {
    return this.#pins.get(name)?.source.state.isReleased === false
  }

  /** Throws SqlFailure if this node lacks the pin. The result must be released once. */
  use(name: string): SnapshotSource {
    const pin = this.#pins.get(name)
    if (pin === undefined || !this.has(name)) throw new SqlFailure('SNAPSHOT_NOT_PINNED')
    pin.users++
    return { ...pin.source, exportedName: name, release: () => void pin.users-- }
  }

  effects({ exportedSnapshot: name }: Effects): void {
    if (name === '' || this.count >= limits.exportedSnapshots) return
    const waiting: (() => void)[] = []
    this.#pending.set(name, waiting)
    this.#host.group.pinAfterEntry((state) => {
      this.#pending.delete(name)
      if (state !== null) this.#add(name, state)
      for (const done of waiting) this.#host.clock.defer(done)
    })
  }

  /** The store has already ended its pins. */
  reset(): void {}

  #add(name: string, state: PinnedState): void {
    this.#pins.set(name, { source: snapshotSourceOf(this.#host, state), users: 0 })
    this.#watch()
  }

  #watch(): void {
    this.#timer ??= this.#host.clock.setTimer(SWEEP_MS, () => {
      this.#timer = null
      this.#sweep()
      if (this.#pins.size > 0) this.#watch()
    })
  }

  #sweep(): void {
    for (const [name, { source, users }] of this.#pins) {
      if (!source.state.isReleased && (users > 0 || this.isExported(name))) continue
      source.release()
      this.#pins.delete(name)
    }
  }
}
