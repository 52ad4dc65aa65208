/**
 * History recorder: collects the requests and replies of all simulated clients and verifies them. Each key must be
 * linearizable, increments must count exactly once, keys must expire neither early nor late, and a rejected command
 * must have no visible effect.
 */

import {
  type CollectionsInput,
  type CollectionsOutput,
  collectionsModel,
} from '../checkers/collections-model.ts'
import { checkCounter } from '../checkers/counter-check.ts'
import { History, type HistoryOperation } from '../checkers/history.ts'
import { checkLinearizability } from '../checkers/linearizability.ts'
import type { KeyInput, KeyOutput } from '../checkers/linearizability-models.ts'
import {
  type OrderedCollectionsInput,
  orderedCollectionsModel,
} from '../checkers/ordered-collections-model.ts'
import type { SimWorld } from '../sim/world.ts'
import { type AnyInput, type AnyOutput, type SimInput, simModel } from './models.ts'
import type { NodeSimParams } from './params.ts'
import type { QuorumChecker } from './quorum-checker.ts'
import { check, Violation } from './violation.ts'

/** The tolerances of docs/guides/ttl.md. */
const EARLY_SHARE = 0.0007
const LATE_MS = 400
/** A search step costs more for whole collections than for a single value. */
const COLLECTIONS_STEPS = 50_000
const ROUNDING_MS = 2
const TIME_SYNC_MS = 500

/** A key that was set once, with an expiry. */
export interface TimedKey {
  readonly key: string
  readonly ttlMs: number
  readonly invokedMs: number
  /** Infinity until the answer. */
  returnedMs: number
}

export class HistoryRecorder {
  readonly history = new History<AnyInput, AnyOutput>()
  readonly counters = new Set<string>()
  readonly keys = new Set<string>()
  readonly timed: TimedKey[] = []
  readonly #world: SimWorld
  readonly #quorum: QuorumChecker
  readonly #params: NodeSimParams
  connections = 0
  operations = 0
  acknowledged = 0
  refused = 0
  unknown = 0
  /** Counts linearizability searches that ran out of budget, which are neither a pass nor a violation. */
  undecided = 0

  constructor(world: SimWorld, copies: QuorumChecker, params: NodeSimParams) {
    this.#params = params
    this.#world = world
    this.#quorum = copies
  }

  /** R3: checks that a majority can have taken part in a linearizable command sent at `invokedMs`. */
  checkMajority(invokedMs: number, what: string): void {
    const { nowMs } = this.#world
    const isPossible = this.#quorum.couldDecide(invokedMs)
    check(
      isPossible,
      () => `Answered without a majority: ${what}, asked at ${invokedMs}, answered at ${nowMs}`,
    )
  }

  /** A new key with a TTL. The caller sets `returnedMs` when the SET is answered. */
  timedKey(ttlMs: number): TimedKey {
    const key = { key: `t${this.timed.length}`, ttlMs, invokedMs: this.#world.nowMs, returnedMs: Infinity }
    this.timed.push(key)
    return key
  }

  /**
   * R12: checks a read of a timed key, sent at `invokedMs` and answered now, against true time. If no node may have
   * carried the time since the key was set, wall clocks affect the result, so it is checked only if they agree.
   */
  checkExpiry(key: TimedKey, invokedMs: number, present: boolean): void {
    const { clockSkewMs, clockSetMs, clockDrift } = this.#params
    const isAgreed = clockSkewMs === 0 && clockSetMs === 0
    if (!isAgreed && !this.#quorum.isTimeCarried(key.invokedMs)) return
    const nowMs = this.#world.nowMs
    const text = (): string => `${key.key} of ${key.ttlMs} ms, set ${key.invokedMs}-${key.returnedMs}`
    // A member extrapolates with its own clock from the leader's last message, at most 0.5 s old.
    const driftMs = 2 * clockDrift * (key.ttlMs + TIME_SYNC_MS)
    if (!present) {
      const earlyMs = key.invokedMs + key.ttlMs * (1 - EARLY_SHARE) - driftMs - ROUNDING_MS
      check(nowMs >= earlyMs, () => `Expired early: ${text()}, absent at ${nowMs}`)
    } else {
      const lateMs = key.returnedMs + key.ttlMs + LATE_MS + driftMs
      check(invokedMs <= lateMs, () => `Expired late: ${text()}, read at ${invokedMs}`)
    }
  }

  /** `finals` holds the final value of every counter. */
  verify(finals: ReadonlyMap<string, number>): void {
    const operations = this.history.operations()
    const verdicts = [
      checkLinearizability(operations.filter(isOfKey), simModel),
      checkLinearizability(operations.filter(isOfCollections), collectionsModel, {
        steps: COLLECTIONS_STEPS,
      }),
      checkLinearizability(operations.filter(isOfOrderedCollections), orderedCollectionsModel, {
        steps: COLLECTIONS_STEPS,
      }),
    ]
    for (const verdict of verdicts) {
      if (verdict.kind === 'illegal') throw new Violation(`Not linearizable. ${verdict.explanation}`)
      if (verdict.kind === 'unknown') this.undecided++
    }
    for (const key of this.counters) {
      const ofKey = operations.filter((operation) => operation.key === key && isIncrement(operation.input))
      const fault = checkCounter(ofKey as Parameters<typeof checkCounter>[0], finals.get(key) ?? 0)
      check(fault === null, () => `Counter ${key}: ${fault}`)
    }
  }
}

type Any = HistoryOperation<AnyInput, AnyOutput>

function isOfKey(operation: Any): operation is HistoryOperation<SimInput, KeyOutput> {
  return operation.input.kind !== 'collections' && operation.input.kind !== 'orders'
}

function isOfCollections(operation: Any): operation is HistoryOperation<CollectionsInput, CollectionsOutput> {
  return operation.input.kind === 'collections'
}

function isOfOrderedCollections(
  operation: Any,
): operation is HistoryOperation<OrderedCollectionsInput, CollectionsOutput> {
  return operation.input.kind === 'orders'
}

function isIncrement(input: AnyInput): input is KeyInput {
  return input.kind === 'increment'
}
