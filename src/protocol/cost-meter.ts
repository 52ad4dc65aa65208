/**
 * The cost meter: bounds the CPU time and the memory of one command, including everything that a transaction, a script
 * or a SQL write plan runs inside it. A committed command runs on every replica, and again after a restart, so one
 * command without a bound would stop the whole cluster.
 *
 * Invariants:
 * - Work is charged before it is done, in the primitive that does it.
 * - A charge depends only on the command, the replicated state and the cluster version. It never depends on time,
 *   caches, earlier attempts, listeners, the node's settings or the node that the client talks to. All replicas
 *   therefore refuse the same commands. For the same reason, the charges of a released cluster version never change.
 */
import { limits } from './limits.ts'

export type Resource = 'cpu' | 'memory'

/** Ends the command: the engine undoes all of it. Nothing inside a command may catch this and go on. */
export class CostLimitExceeded extends Error {
  readonly resource: Resource

  constructor(resource: Resource) {
    super(`The command exceeds its ${resource} limit`)
    this.resource = resource
  }
}

/** The part of the meter needed by code that only charges. */
export type Meter = Pick<CostMeter, 'charge' | 'hold' | 'release' | 'heldBytes'> &
  Partial<Pick<CostMeter, 'progress'>>

/** This many GIN tokens take a few tens of milliseconds at most, in any phase of a write. */
export const PROGRESS_TOKENS = 8_192
/** Looking for a record in vain, or storing one, takes as long as this many tokens. */
export const RECORD_TOKENS = 8
/** Charges count as progress in steps of this size. A slow machine can take five times as long as they say. */
const PROGRESS_COST = 2_000_000
/** The first step is longer, so that ordinary commands send no heartbeats. */
const FIRST_PROGRESS_COST = 5_000_000
/** About the price of copying the largest value. */
const LONG_COMMAND_COST = 16_000_000

export class CostMeter {
  /** Called during long commands, in which no timer runs. It must not throw or use the engine. */
  static onLongCommand: (() => void) | null = null
  /** F19, O16: called during a long write, so that the node can send heartbeats. It must not use the engine. */
  onProgress: (() => void) | null = null
  /** The limit that has ended the command, if any. */
  exceeded: Resource | null = null
  /** O16: the command changes so many rows that it takes several times as long as its charges say. */
  isUndercharged = false
  #cost = 0
  #progress = 0
  #heldBytes = 0
  #costLimit = Number.POSITIVE_INFINITY
  #nextProgress = Number.POSITIVE_INFINITY
  /** The cost above which charge() must call a listener or end the command. */
  #nextStop = Number.POSITIVE_INFINITY
  #memoryLimit = Number.POSITIVE_INFINITY

  /** Starts a command, or another attempt at it. A meter that is not enforced only counts. */
  begin(isEnforced: boolean, costLimit: number = limits.commandCost): void {
    this.exceeded = null
    this.isUndercharged = false
    this.#cost = 0
    this.#progress = 0
    this.#heldBytes = 0
    this.#costLimit = isEnforced ? costLimit : Number.POSITIVE_INFINITY
    this.#nextProgress = Number.POSITIVE_INFINITY
    this.#nextStop = Math.min(this.#costLimit, LONG_COMMAND_COST)
    this.#memoryLimit = isEnforced ? limits.commandMemoryBytes : Number.POSITIVE_INFINITY
  }

  /** The units charged so far. */
  get cost(): number {
    return this.#cost
  }

  get heldBytes(): number {
    return this.#heldBytes
  }

  /** Charges CPU time. One unit is about one nanosecond on the reference machine. */
  charge(units: number): void {
    this.#cost += units
    if (this.#cost > this.#nextStop) this.#stop()
  }

  /** From now on, the command's charges count as progress. */
  reportCharges(): void {
    this.#nextProgress = Math.min(this.#nextProgress, this.#cost + FIRST_PROGRESS_COST)
    this.#nextStop = Math.min(this.#nextStop, this.#nextProgress)
  }

  /** Ends the command now if it cannot afford `units`, which it is certain to be charged later. */
  expect(units: number): void {
    if (this.#cost + units > this.#costLimit) this.#exceed('cpu')
  }

  /** P18: ends a read that has only part of the limit, so that it announces its cost and starts again. */
  requireFullLimit(): void {
    if (this.#costLimit < limits.commandCost) this.#exceed('cpu')
  }

  /** Charges memory that stays reachable until the command ends or `release` is called. */
  hold(bytes: number): void {
    this.#heldBytes += bytes
    if (this.#heldBytes > this.#memoryLimit) this.#exceed('memory')
  }

  release(bytes: number): void {
    this.#heldBytes -= bytes
  }

  /** Reports work on GIN tokens or records. It charges nothing and never throws. */
  progress(tokens: number): void {
    this.#progress += tokens
    if (this.#progress < PROGRESS_TOKENS) return
    this.#progress = 0
    this.onProgress?.()
  }

  #stop(): void {
    if (this.#cost > this.#costLimit) this.#exceed('cpu')
    const isProgress = this.#cost > this.#nextProgress
    if (isProgress) this.#nextProgress = this.#cost + PROGRESS_COST
    this.#nextStop = Math.min(this.#costLimit, this.#nextProgress, this.#cost + LONG_COMMAND_COST)
    CostMeter.onLongCommand?.()
    if (isProgress) this.onProgress?.()
  }

  #exceed(resource: Resource): never {
    this.exceeded = resource
    throw new CostLimitExceeded(resource)
  }
}
