/**
 * Memtable budget (M3, M4): applies R9's limits to all stores of a node together. When their active memtables reach a
 * limit, the one that contributes most is chosen to be sealed. From then on it no longer counts toward that limit, so a
 * store that cannot seal yet does not make the others flush tiny memtables.
 */
import type { LsmState } from './state.ts'

/** How many sealed memtables may wait for their flush. */
export const SEALED_MAX = 2

/** The memory of an active memtable, and the log and the time that a restart would need to rebuild it. */
export interface MemtableCost {
  bytes: number
  logBytes: number
  appliedMs: number
}

const MEASURES = ['bytes', 'logBytes', 'appliedMs'] as const

/** One store's part of the budget. */
export interface MemtableShare extends MemtableCost {
  readonly state: LsmState
  /** Called when the store has been chosen, or may continue after a stall. */
  readonly notify: () => void
  isChosen: boolean
}

export class MemtableBudget {
  readonly limit: Readonly<MemtableCost>
  readonly shares = new Set<MemtableShare>()
  #sealedBytes = 0
  #hasStalled = false

  constructor(limit: MemtableCost) {
    this.limit = limit
  }

  join(state: LsmState, notify: () => void): MemtableShare {
    const share = { state, notify, isChosen: false, bytes: 0, logBytes: 0, appliedMs: 0 }
    this.shares.add(share)
    return share
  }

  leave(share: MemtableShare): void {
    this.shares.delete(share)
    this.recount()
  }

  get activeBytes(): number {
    let bytes = 0
    for (const { state } of this.shares) bytes += state.active.bytes
    return bytes
  }

  get sealedBytes(): number {
    return this.#sealedBytes
  }

  /** Whether all stores must wait for a flush, because together they hold as much as a single store may. */
  mustStall(): boolean {
    if (this.shares.size === 1 || this.#sealedBytes === 0) return false
    const isFull = this.activeBytes + this.#sealedBytes >= (SEALED_MAX + 1) * this.limit.bytes
    this.#hasStalled ||= isFull
    return isFull
  }

  /** Records the current cost of a store's memtable, and returns whether it should be sealed. */
  isDue(share: MemtableShare, logBytes: number, appliedMs: number): boolean {
    const { limit } = this
    const { bytes } = share.state.active
    if (bytes >= limit.bytes || logBytes >= limit.logBytes || appliedMs >= limit.appliedMs) return true
    if (this.shares.size === 1) return false
    const hasGrown = bytes > share.bytes || logBytes > share.logBytes || appliedMs > share.appliedMs
    share.bytes = bytes
    share.logBytes = logBytes
    share.appliedMs = appliedMs
    if (hasGrown) this.#choose()
    return share.isChosen
  }

  /** The store has a new, empty memtable. */
  reset(share: MemtableShare): void {
    for (const measure of MEASURES) share[measure] = 0
    share.isChosen = false
    this.recount()
  }

  /** The sealed memtables of some store have changed. */
  recount(): void {
    this.#sealedBytes = 0
    for (const { state } of this.shares)
      for (const { memtable } of state.sealed) this.#sealedBytes += memtable.bytes
    if (!this.#hasStalled || this.mustStall()) return
    this.#hasStalled = false
    for (const { notify } of this.shares) notify()
  }

  #choose(): void {
    const total = { bytes: 0, logBytes: 0, appliedMs: 0 }
    for (const share of this.shares) {
      if (share.isChosen) continue
      total.bytes += share.bytes
      total.logBytes += share.logBytes
      total.appliedMs += share.appliedMs
    }
    const measure = MEASURES.find((name) => total[name] >= this.limit[name])
    if (measure === undefined) return
    const candidates = [...this.shares].filter(({ isChosen }) => !isChosen)
    const largest = candidates.reduce((a, b) => (b[measure] > a[measure] ? b : a))
    largest.isChosen = true
    largest.notify()
  }
}
