/**
 * Replication oracle (D1 to D6): compares what the subscribers have got with what the writers were told.
 *
 * - A subscriber's tables equal every snapshot that was taken at a position which it has passed. Those are the copies
 *   of all subscribers, and the tables at the end.
 * - A stream has no write that was refused or undone, and has each other one in at most one transaction.
 * - A write that was acknowledged before another began precedes it.
 * - A stream has every message and outbox row of the writes that began after its slot was created.
 * - A role gets no write that began after it lost the attribute REPLICATION.
 */

import { must } from '../../../lib/assert.ts'
import { type TransactionAttempt, TransactionOracle } from '../transactions/oracle.ts'
import { check } from '../violation.ts'
import type { CopiedContents, SlotReplay } from './slot-replay.ts'

/** One transaction. Its token is also the time at which it began. */
export interface PublishedWrite {
  readonly token: number
  readonly database: string
  readonly attempt: TransactionAttempt
  /** It writes to the outbox or emits a message, so every slot of its database must show it. */
  usesOutbox: boolean
  acknowledgedAt: number
}

interface KnownSnapshot extends CopiedContents {
  readonly database: string
  /** It was taken between these times. */
  readonly beganAt: number
  readonly endedAt: number
}

export class ReplicationOracle {
  readonly attempts = new TransactionOracle()
  /** When the role `former` was known to have lost its attribute. */
  revokedAt = Number.POSITIVE_INFINITY
  readonly #writes = new Map<number, PublishedWrite>()
  readonly #subscriptions: SlotReplay[] = []
  readonly #snapshots: KnownSnapshot[] = []

  /** A clock that advances with every call. */
  now(): number {
    return this.attempts.nextNumber()
  }

  newWrite(database: string): PublishedWrite {
    const attempt = this.attempts.begin()
    const write = { token: this.now(), database, attempt, usesOutbox: false, acknowledgedAt: Infinity }
    this.#writes.set(write.token, write)
    return write
  }

  addSubscription(subscription: SlotReplay, beganAt: number): void {
    this.#subscriptions.push(subscription)
    this.addSnapshot(subscription.start.database, must(subscription.history[0], 'copy'), beganAt)
  }

  addSnapshot(database: string, contents: CopiedContents, beganAt: number): void {
    this.#snapshots.push({ ...contents, database, beganAt, endedAt: this.now() })
  }

  /** For a transaction that the role `former` has just got. */
  checkRevocation(tokens: Iterable<number>): void {
    for (const token of tokens)
      check(token < this.revokedAt, () => `A role without REPLICATION has got the write ${token}`)
  }

  verify(): void {
    for (const subscription of this.#subscriptions) {
      this.#checkContents(subscription)
      this.#checkWrites(subscription)
    }
  }

  #checkContents({ start, history, position: reached, existedAt }: SlotReplay): void {
    for (const { database, position, tables, beganAt, endedAt } of this.#snapshots) {
      // Before and after the slot's lifetime, its tables can change while the log stays at one position.
      const isAfterStart = position > start.position || beganAt > start.createdAt
      const isBeforeEnd = position < reached || (position === reached && endedAt < existedAt)
      if (database !== start.database || !isAfterStart || !isBeforeEnd) continue
      this.attempts.count('compared snapshots')
      for (const [name, expected] of tables) {
        const copy = history.findLast((each) => each.position <= position && each.tables.has(name))
        const found = copy?.tables.get(name) ?? expected
        check(
          found === expected,
          () =>
            `Different rows: at ${position}, ${name} has ${expected}, but slot ${start.slot} gave ${found}`,
        )
      }
    }
  }

  #checkWrites({ start: { slot, database, createdAt }, tokens, isComplete }: SlotReplay): void {
    const seen = new Set<number>()
    let latest = 0
    for (const token of tokens.flatMap((each) => [...each])) {
      const write = this.#writes.get(token)
      check(write?.attempt.outcome !== 'refused', () => `Slot ${slot} has the refused write ${token}`)
      check(!seen.has(token), () => `Repeated: slot ${slot} has the write ${token} in two transactions`)
      check(
        must(write, 'write of a row').acknowledgedAt > latest,
        () => `Out of order: slot ${slot} has the write ${token} after ${latest}`,
      )
      seen.add(token)
      latest = Math.max(latest, token)
    }
    for (const write of this.#writes.values()) {
      const isPassed = write.acknowledgedAt < (isComplete ? Infinity : latest)
      if (write.database !== database || !write.usesOutbox || write.token < createdAt || !isPassed) continue
      this.attempts.count('outbox rows')
      check(seen.has(write.token), () => `Lost: slot ${slot} lacks the write ${write.token}`)
    }
  }
}
