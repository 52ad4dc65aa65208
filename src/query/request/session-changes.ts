/**
 * Session changes (R13): what a step leaves in the session of its request. They are stored with the step's answer, so
 * that a retry runs the remaining statements in the session that the first attempt would have given them.
 */

import type { Pauses } from '../../sql/expression/pauses.ts'
import { noteDrawn } from '../../sql/schema/sequence-counter.ts'
import { integerOf } from '../../sql/types/integer.ts'
import type { Integer } from '../../sql/types/value.ts'
import type { QueryHost } from '../host.ts'
import type { LockCaller } from '../locks/holder.ts'
import { isCounted, requestOfKey } from '../locks/session-locks.ts'
import { wait } from '../runtime/driver.ts'
import { holderOf } from '../session/session-holder.ts'
import type { SessionState } from '../session/session-state.ts'
import { changesBetween, type SettingValues } from '../session/setting-map.ts'
import { lock } from '../waits.ts'

type LockCounts = readonly (readonly [key: string, count: number])[]

/** It is stored as JSON, so the fields are permanent. An absent one means that the step has not changed that part. */
interface StoredChanges {
  readonly settings?: ReturnType<typeof changesBetween> | undefined
  /** All values of currval(), and all session advisory locks. */
  readonly sequences?: readonly (readonly [oid: number, value: string])[] | undefined
  readonly locks?: LockCounts | undefined
  /** The settings or the locks were too large to be stored. */
  readonly isIncomplete?: true
  /** The step has had an effect that its results do not show. */
  readonly hasHiddenChanges?: true | undefined
}

export class SessionChanges {
  /** Of a replayed step; undefined if its answer does not tell. */
  hasHiddenChanges: boolean | undefined
  /** The step was replayed, but the session lacks some of its changes. */
  isIncomplete = false
  readonly #session: SessionState
  /** Nothing is left for a later step. */
  readonly #isLast: boolean
  /** The session before the step. */
  readonly #settings: SettingValues
  readonly #sequences: ReadonlyMap<number, Integer>
  readonly #locks: LockCounts
  readonly #setvalCalls: number
  /** The locks that a replayed step has left. */
  #wantedLocks: LockCounts | null = null

  constructor(session: SessionState, isLast: boolean) {
    this.#session = session
    this.#isLast = isLast
    this.#settings = session.saveSettings().afterCommit
    this.#sequences = isLast ? session.sequenceValues : new Map(session.sequenceValues)
    this.#locks = locksOf(session)
    this.#setvalCalls = session.setvalCalls
  }

  /** Whether a write plan can do without them. */
  get areUnneeded(): boolean {
    return this.#isLast && this.#session.setvalCalls === this.#setvalCalls
  }

  /** The changes so far, and then shorter forms for an answer that has no room for them. */
  encode(hasHiddenChanges = false): readonly Buffer[] {
    const session = this.#session
    const effect = {
      hasHiddenChanges: hasHiddenChanges || session.setvalCalls > this.#setvalCalls || undefined,
    }
    if (this.#isLast) return [Buffer.from(JSON.stringify(effect))]
    const all: StoredChanges = {
      ...effect,
      settings: ifChanged(changesBetween(this.#settings, session.saveSettings().afterCommit), []),
      sequences: ifChanged(textsOf(session.sequenceValues), textsOf(this.#sequences)),
      locks: ifChanged(locksOf(session), this.#locks),
    }
    // Without the values, currval() fails rather than return an older one.
    const forms: StoredChanges[] = [all, { ...all, sequences: [] }, { ...effect, isIncomplete: true }]
    return forms.map((form) => Buffer.from(JSON.stringify(form)))
  }

  /**
   * Replaces what this attempt has done to the session with the changes of an earlier one. `stored` is empty if an
   * earlier release has stored the answer. `drawn` has the values that replicas have drawn for the step.
   */
  restore(stored: Buffer, drawn: ReadonlyMap<number, Integer> | undefined, hasRunAgain: boolean): void {
    if (stored.length === 0) return
    const session = this.#session
    const changes = JSON.parse(stored.toString()) as StoredChanges
    this.hasHiddenChanges = changes.hasHiddenChanges === true
    this.isIncomplete = changes.isIncomplete === true && !hasRunAgain
    if (this.#isLast || changes.isIncomplete) return
    const values = new Map(this.#settings)
    for (const [name, value] of changes.settings ?? []) {
      if (value === null) values.delete(name)
      else values.set(name, value)
    }
    session.restoreSettings({ values, afterCommit: values, afterRollback: values })
    const sequences = changes.sequences?.map(([oid, value]) => [oid, integerOf(BigInt(value))] as const)
    session.sequenceValues.clear()
    for (const [oid, value] of [...(sequences ?? this.#sequences), ...(drawn ?? [])])
      noteDrawn(session.sequenceValues, oid, value)
    this.#wantedLocks = changes.locks ?? this.#locks
  }

  /** Completes restore(). The locks of the earlier attempt have ended with it, so this one may have to wait. */
  *restoreLocks({ hosts }: QueryHost, caller: LockCaller): Pauses {
    const wanted = this.#wantedLocks
    const held = locksOf(this.#session)
    if (wanted === null || ifChanged(wanted, held) === undefined) return
    const holder = holderOf(hosts.meta, this.#session)
    const { sessionLocks } = holder
    const missing = wanted.map(([key]) => requestOfKey(key)).filter((one) => !isCounted(sessionLocks, one))
    sessionLocks.clear()
    for (const [key, count] of wanted) sessionLocks.set(key, count)
    const surplus = held.map(([key]) => requestOfKey(key)).filter((one) => !isCounted(sessionLocks, one))
    if (surplus.length > 0) yield* wait((done) => holder.unlock(surplus, done))
    yield* lock(holder, caller, missing, 'wait', 'session')
  }
}

function locksOf({ holder }: SessionState): LockCounts {
  return [...(holder?.sessionLocks ?? [])]
}

function textsOf(values: ReadonlyMap<number, Integer>): NonNullable<StoredChanges['sequences']> {
  return Array.from(values, ([oid, value]) => [oid, `${value}`])
}

function ifChanged<T>(after: T, before: T): T | undefined {
  return JSON.stringify(after) === JSON.stringify(before) ? undefined : after
}
