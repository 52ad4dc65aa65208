/**
 * Disk space guard (R6): reports this node's space to the leader and reclaims space while it is short. On the leader,
 * it makes all nodes refuse growth while fewer than a majority of voters have space.
 */

import type { OwnCommand } from '../../api/group.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { Replica } from '../replica.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import { SPACE_STATES, SpaceMonitor, type SpaceState } from './space-monitor.ts'

/** The space byte of a node that has space but must not become leader (R17): it is leaving, damaged or behind. */
const NO_SUCCESSOR = 3
const LOW = SPACE_STATES.indexOf('low')
const FULL = SPACE_STATES.indexOf('full')
const RECLAIM_INTERVAL_MS = 10_000
const GARBAGE_INTERVAL_MS = 20_000

const SPACE_MESSAGES: Readonly<Record<SpaceState, string>> = {
  ok: 'Disk space is sufficient again',
  low: 'Disk space is low',
  full: 'The disk is full',
}

export interface SpaceGuardOptions
  extends Pick<ReplicaOptions, 'disk' | 'folder' | 'lowSpaceBytes' | 'logger' | 'store' | 'engine' | 'meta'> {
  readonly replica: Replica
  readonly self: PeerId
  /** The node is shutting down, its files are damaged, or a shard's replica is behind. */
  readonly isNoSuccessor: () => boolean
  readonly submit: (command: OwnCommand, done: () => void) => void
  /** Aborts backups, because they retain files that could be deleted. */
  readonly endBackups: () => void
}

export class SpaceGuard {
  readonly watch: SpaceMonitor
  readonly #options: SpaceGuardOptions
  #state: SpaceState = 'ok'
  #nextReclaimMs = 0
  #nextGarbageMs = 0
  #isProposed = false

  constructor(options: SpaceGuardOptions) {
    this.#options = options
    const { disk, folder, lowSpaceBytes } = options
    // The meta group polls the disk for the whole node.
    this.watch =
      options.meta?.space ??
      new SpaceMonitor({
        disk,
        folder,
        lowBytes: lowSpaceBytes,
        fullBytes: Math.floor(lowSpaceBytes / 4),
        changed: (state, report) => this.#changed(state, report.freeBytes),
      })
  }

  tick(nowMs: number): void {
    const { watch } = this
    if (this.#options.meta === null) watch.tick(nowMs)
    else if (watch.state !== this.#state) this.#changed(watch.state, watch.report.freeBytes)
    this.#updateGrowthRefusal()
    this.#reclaim(nowMs)
    this.#reviewGarbage(nowMs)
  }

  /** Updates the space byte that goes to the leader with every acknowledgement. */
  reportToLeader(): void {
    const { replica, isNoSuccessor } = this.#options
    const { state } = this.watch
    replica.core.setSpace(state === 'ok' && isNoSuccessor() ? NO_SUCCESSOR : SPACE_STATES.indexOf(state))
  }

  /** While space is short, deletions are flushed to SSTables and compacted away. */
  #reclaim(nowMs: number): void {
    if (this.watch.state === 'ok' || nowMs < this.#nextReclaimMs) return
    this.#nextReclaimMs = nowMs + RECLAIM_INTERVAL_MS
    this.#options.replica.sealEarly()
  }

  /** G12: deleted data leaves the disk even if nothing is written after it. */
  #reviewGarbage(nowMs: number): void {
    if (nowMs < this.#nextGarbageMs) return
    this.#nextGarbageMs = nowMs + GARBAGE_INTERVAL_MS
    if (this.#options.store.reviewGarbage()) this.#options.replica.sealEarly()
  }

  #changed(state: SpaceState, freeBytes: number): void {
    const { store, logger, lowSpaceBytes, endBackups } = this.#options
    this.#state = state
    store.reclaim(state !== 'ok')
    if (state !== 'ok') endBackups()
    logger.warn(SPACE_MESSAGES[state], { event: `disk_${state}`, freeBytes, lowSpaceBytes })
    this.reportToLeader()
  }

  /** Whether a voter has space, according to its last report to this leader. */
  readonly #hasRoom = (peer: PeerId): boolean => {
    const { self, replica } = this.#options
    if (peer === self) return this.watch.state === 'ok'
    const space = replica.core.spaceOf(peer)
    return space !== LOW && space !== FULL
  }

  #updateGrowthRefusal(): void {
    const { replica, engine, submit } = this.#options
    if (!replica.leading || this.#isProposed) return
    const hasSpace = replica.configuration.hasMajority(this.#hasRoom)
    if (engine.growthRefused === !hasSpace) return
    this.#isProposed = true
    submit(engine.growthCommand(!hasSpace), () => {
      this.#isProposed = false
    })
  }
}
