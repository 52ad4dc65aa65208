/**
 * Leader state: one term of leadership, starting when the term's first entry is applied. Only then is the state
 * complete, so that log time can start above every stamp (R12), reads have a commit of this term, and proposals can be
 * stamped. It also proposes the leader's own entries: ticks, sessions and the cluster version (R7).
 */

import type { Engine } from '../../engine/types.ts'
import { assert } from '../../lib/assert.ts'
import { MINIMUM_LEVEL } from '../../protocol/cluster-versions.ts'
import { EntryKind, encodeEntry } from '../../protocol/entry.ts'
import type { PeerId } from '../../protocol/members.ts'
import { encodeTick } from '../../protocol/tick.ts'
import type { Configuration } from '../members/configuration.ts'
import { encodeSessionEntry } from '../session-entry.ts'
import type { LogTime } from '../time/log-time.ts'
import { encodeLevel } from './cluster-version.ts'
import type { ProposalTarget } from './proposer.ts'

export interface LeaderStateOptions {
  readonly group: number
  readonly core: ProposalTarget
  readonly engine: Engine
  readonly configuration: Configuration
  readonly time: LogTime
  /** For entries that raise the cluster version. */
  readonly newSalt: () => Buffer
  /** This node leads with complete state from now on. */
  readonly began: () => void
  /** Something was proposed, or may be from now on. */
  readonly changed: () => void
}

export class LeaderState {
  readonly #options: LeaderStateOptions
  /** Index of this term's first entry while elected and not yet leading; 0 otherwise. */
  #firstIndex = 0
  #leading = false
  #tickMs = 0
  #level = 0

  constructor(options: LeaderStateOptions) {
    this.#options = options
  }

  /** True when this node leads with complete state. */
  get leading(): boolean {
    return this.#leading
  }

  /**
   * The role or term changed. `firstIndex`: the index of the new term's first entry when this node was elected, else
   * 0.
   */
  restart(firstIndex: number, appliedIndex: number): void {
    assert(
      firstIndex === 0 || firstIndex > appliedIndex,
      () => `The first entry of the term is ${firstIndex}, but ${appliedIndex} is already applied`,
    )
    this.#leading = false
    this.#tickMs = 0
    this.#level = 0
    this.#firstIndex = firstIndex
    this.#options.time.resign()
    this.applied(appliedIndex)
  }

  applied(index: number): void {
    if (this.#firstIndex === 0 || index < this.#firstIndex) return
    this.#firstIndex = 0
    this.#options.time.lead(() => {
      assert(!this.#leading && this.#firstIndex === 0, 'The leader state was started twice')
      this.#leading = true
      this.#options.began()
      this.#options.changed()
    })
  }

  /** Proposes a tick entry with at least `stampMs`, unless one is applied or in flight (R12: one shared tick). */
  wantTick(stampMs: number): void {
    if (stampMs > Math.max(this.#options.engine.stampMs, this.#tickMs)) this.proposeTick()
  }

  /** Proposes a tick entry with the current log time and the matching wall-clock time. */
  proposeTick(): void {
    // The oldest versions cannot record the wall-clock time, and no read waits for a tick below the minimum.
    if (!this.#leading || this.level < MINIMUM_LEVEL) return
    const { time } = this.#options
    const stampMs = time.nowMs()
    const wallMs = Math.max(0, stampMs - time.offsetMs)
    if (this.#propose(EntryKind.tick, encodeTick({ stampMs, wallMs }))) this.#tickMs = stampMs
  }

  /** Opens the session of a member's process, unless it is open (R13). */
  proposeSession(peerId: PeerId, bootId: string): void {
    if (!this.#leading || !this.#options.configuration.contains(peerId)) return
    if (this.#options.engine.sessionOf(peerId, bootId) !== null) return
    this.#propose(EntryKind.session, encodeSessionEntry({ peerId, bootId }))
  }

  /** The highest cluster version that is applied or that this leader has proposed. */
  get level(): number {
    return Math.max(this.#level, this.#options.engine.engineLevel)
  }

  /** R7: the caller has checked that the members support `level`. */
  proposeLevel(level: number): void {
    if (!this.#leading || level <= this.level) return
    if (this.#propose(EntryKind.level, encodeLevel(level, this.#options.newSalt()))) this.#level = level
  }

  #propose(kind: EntryKind, payload: Buffer): boolean {
    const { core, group } = this.#options
    const outcome = core.propose(encodeEntry(group, core.term, core.lastIndex + 1, kind, [payload]))
    this.#options.changed()
    return outcome === 'ok'
  }
}
