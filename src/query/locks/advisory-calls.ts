/**
 * AdvisoryCalls: the advisory lock calls of one run of a query. A call that an earlier run has performed gets its true
 * result. Any other gets a predicted one, and is noted as a step that is still to be performed.
 */

import type { LockRequest } from '../../engine/locks/lock-request.ts'
import type { LockScope } from '../../engine/locks/lock-view.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { MemoryAccount } from '../../sql/executor/pipeline/operator.ts'
import type { AdvisoryAccess, AdvisoryCall, AdvisoryKey } from '../../sql/expression/lock-access.ts'
import type { Holder } from './holder.ts'

const CALLS_MAX = 100_000
/** The memory of a step, with its name and its entries in the maps. */
const STEP_BYTES = 512

export interface AdvisoryLockStep {
  readonly action: AdvisoryCall['action']
  readonly scope: LockScope
  readonly request: LockRequest
  readonly prediction: boolean
}

export type AdvisoryStep =
  | AdvisoryLockStep
  | { readonly action: 'unlock all' }
  | { readonly action: 'sleep'; readonly ms: number }

/** The results of the steps that a statement has performed: for each identity, those of its first, second, … call. */
export type PerformedSteps = Map<string, { readonly step: AdvisoryStep; readonly results: boolean[] }>

export function identityOf(step: AdvisoryStep): string {
  return 'request' in step ? `${step.action} ${step.scope} ${lockIdentity(step.request)}` : step.action
}

export function lockIdentity({ mode, name }: LockRequest): string {
  return `${mode} ${name}`
}

export class AdvisoryCalls implements AdvisoryAccess {
  /** In the order of the calls. */
  readonly pending: AdvisoryStep[] = []
  readonly #holder: Holder
  readonly #memory: MemoryAccount
  readonly #performed: PerformedSteps
  readonly #nameOf: (key: AdvisoryKey) => ByteString
  readonly #occurrences = new Map<string, number>()
  /** How often each session lock will be held after the pending steps, where that is not the holder's count. */
  readonly #counts = new Map<string, number>()
  #hasUnlockedAll = false
  #calls = 0

  constructor(
    holder: Holder,
    memory: MemoryAccount,
    performed: PerformedSteps,
    nameOf: (key: AdvisoryKey) => ByteString,
  ) {
    this.#holder = holder
    this.#memory = memory
    this.#performed = performed
    this.#nameOf = nameOf
  }

  call({ action, scope, mode }: AdvisoryCall, key: AdvisoryKey): boolean {
    const request = { name: this.#nameOf(key), mode }
    const lock = lockIdentity(request)
    const count =
      this.#counts.get(lock) ?? (this.#hasUnlockedAll ? 0 : this.#holder.sessionLocks.get(lock)) ?? 0
    const prediction = action === 'unlock' ? count > 0 : action === 'lock' || !this.#holder.isBlocked(request)
    const result = this.#note({ action, scope, request, prediction })
    if (result !== undefined) return result
    if (prediction && scope === 'session') this.#counts.set(lock, count + (action === 'unlock' ? -1 : 1))
    return prediction
  }

  unlockAll(): void {
    if (this.#note({ action: 'unlock all' }) !== undefined) return
    this.#hasUnlockedAll = true
    this.#counts.clear()
  }

  sleep(ms: number): void {
    this.#note({ action: 'sleep', ms })
  }

  /** The session locks that earlier runs took for calls which this one has not made. */
  *surplus(): Generator<LockRequest> {
    for (const [identity, { step, results }] of this.#performed) {
      if (!('request' in step) || step.action === 'unlock' || step.scope !== 'session') continue
      for (const result of results.slice(this.#occurrences.get(identity) ?? 0)) if (result) yield step.request
    }
  }

  /** Returns the result of the step if it has been performed. */
  #note(step: AdvisoryStep): boolean | undefined {
    if (++this.#calls > CALLS_MAX) throw new SqlFailure('TOO_MANY_ADVISORY_CALLS', [`${CALLS_MAX}`])
    this.#memory.take(STEP_BYTES, 'The list of advisory lock calls')
    const identity = identityOf(step)
    const occurrence = this.#occurrences.get(identity) ?? 0
    this.#occurrences.set(identity, occurrence + 1)
    const result = this.#performed.get(identity)?.results[occurrence]
    if (result === undefined) this.pending.push(step)
    return result
  }
}
