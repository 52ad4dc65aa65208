/** RowLocker (P15): locks the rows that a query write has found in its snapshot, and reads their newest versions. */

import { PROVISIONAL_SEQ } from '../../engine/layers/layer-format.ts'
import { type LockCheck, type LockRequest, modeCovers, rowLock } from '../../engine/locks/lock-request.ts'
import { hasProvisionalKey } from '../../engine/write-plans/private-context.ts'
import type { ReturnedRow } from '../../engine/write-plans/returned-rows.ts'
import type { WriteSet } from '../../engine/write-plans/write-set.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { RowMark } from '../../sql/binder/bound-query.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { seqOf } from '../../sql/rows/row-codec.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Tuple } from '../../sql/types/value.ts'
import type { TransactionCall } from '../call.ts'
import { Restart } from '../runtime/outcome.ts'
import { holderOf } from '../session/session-holder.ts'
import { runLocally } from '../transaction/local-run.ts'
import { lock } from '../waits.ts'
import { WRITTEN_ROWS } from './pending-changes.ts'
import type { StatementRuns } from './statement-runs.ts'

export type LockTarget = Pick<RowMark, 'table' | 'strength' | 'wait'>

/** The newest versions of locked rows, by storage key, as they are with `writeSet`. */
interface LockedRows {
  readonly strength: RowMark['strength']
  readonly writeSet: WriteSet
  readonly newest: ReadonlyMap<ByteString, Tuple>
}

export class RowLocker {
  /** The memory of the rows that it has last read. */
  heldBytes = 0
  readonly #runs: StatementRuns
  #locked: LockedRows | null = null

  constructor(runs: StatementRuns) {
    this.#runs = runs
  }

  /** See RowWriter.lock(). `isUnwritten` selects the rows that the statement may still use. */
  *lock(
    mark: LockTarget,
    keys: readonly ByteString[],
    most: number,
    isUnwritten: (table: TableDefinition, key: ByteString) => boolean,
  ): Pauses<readonly (Tuple | null)[]> {
    const { table, strength, wait } = mark
    const tried = wait === 'wait' ? keys : yield* this.#tryLocks(mark, keys, most)
    const wanted = tried.filter((key): key is ByteString => key !== null && isUnwritten(table, key))
    if (wanted.length === 0) return tried.map(() => null)
    const known = wanted.length === tried.length ? this.#stillLocked(wanted, strength) : null
    const newest = known ?? (yield* this.#lockAndRead(mark, wanted))
    return tried.map((key) => newest.get(key ?? '') ?? null)
  }

  /** The update of a job queue locks the rows that its subquery has just locked. Only KEY SHARE lets them change. */
  #stillLocked(keys: readonly ByteString[], strength: RowMark['strength']): LockedRows['newest'] | null {
    const last = this.#locked
    if (last?.writeSet !== this.#runs.call.transaction.state.writeSet || last.strength === 'key share')
      return null
    return modeCovers(last.strength, strength) && keys.every((key) => last.newest.has(key))
      ? last.newest
      : null
  }

  *#lockAndRead(
    { table, strength, wait }: LockTarget,
    wanted: readonly ByteString[],
  ): Pauses<LockedRows['newest']> {
    const runs = this.#runs
    const { memory, written } = runs
    if (runs.tableLocks !== null)
      yield* runs.lockTables(
        wanted.filter((key) => !hasProvisionalKey(table, key)).map((key) => rowLock(key, strength)),
      )
    const keyspace = runs.keyspaceOf(table)
    const prefix = keyspace.row('')
    const own = wanted.map((key) => key.slice(prefix.length))
    const { found, earlier } = yield* runs.run((tables) => {
      const rows = tables.open(table.id, table.version)
      for (const key of own) rows.lock(key, strength)
      rows.needSome(own)
      const found: ReturnedRow[] = []
      const earlier: ByteString[] = []
      for (const key of own) {
        const bytes = rows.get(key)
        if (bytes === null ? written.hasDeleted(prefix + key) : written.isEarlier(bytes)) {
          earlier.push(prefix + key)
          continue
        }
        rows.observe(key)
        if (bytes !== null) found.push({ key, bytes })
      }
      return { found, earlier }
    })
    const { snapshotSeq } = runs
    // SKIP LOCKED would also have skipped such a row a moment earlier.
    if (snapshotSeq !== null && wait !== 'skip locked' && hasKeyChanges(runs.call, table.id, snapshotSeq)) {
      const same = found.filter(({ bytes }) => !isCommittedAfter(seqOf(bytes), snapshotSeq))
      if (same.length + earlier.length < own.length) throw new Restart('keys')
    }
    for (const key of earlier) written.keys.add(key)
    memory.take(-this.heldBytes, WRITTEN_ROWS)
    const before = memory.bytes
    const newest = new Map(found.map((row) => [keyspace.row(row.key), runs.kept(table, row)]))
    this.heldBytes = memory.bytes - before
    this.#locked = { strength, writeSet: runs.call.transaction.state.writeSet, newest }
    return newest
  }

  /** NOWAIT and SKIP LOCKED. Returns the keys up to the last one that was tried, with null for each that is skipped. */
  *#tryLocks(
    { table, strength, wait }: LockTarget,
    keys: readonly ByteString[],
    most: number,
  ): Pauses<readonly (ByteString | null)[]> {
    const call = this.#runs.call
    const holder = holderOf(call.transaction.host, call.session)
    const isSkipping = wait === 'skip locked'
    // A row that is locked now may be finished by the time the request is applied, and locking it would be in vain.
    const worthTrying = (all: readonly LockRequest[]): Pauses<readonly LockRequest[]> =>
      this.#ask((locks) => all.filter((request) => !locks.isBlocked?.(request)))
    let requests: readonly LockRequest[] = keys
      .filter((key) => !hasProvisionalKey(table, key))
      .map((key) => rowLock(key, strength))
    if (isSkipping) requests = yield* worthTrying(requests)
    if (this.#runs.tableLocks !== null && requests.length > 0) {
      yield* this.#runs.lockTables(requests.slice(0, most))
      if (isSkipping) requests = yield* worthTrying(requests)
    }
    const wanted = isSkipping ? Math.min(most, requests.length) : requests.length
    if (!requests.slice(0, wanted).every((request) => holder.holds(request)))
      yield* this.#runs.request(lock(holder, call, requests, isSkipping ? { skip: wanted } : 'nowait'))
    if (!isSkipping) return keys
    return yield* this.#ask((locks) => {
      const tried: (ByteString | null)[] = []
      let left = most
      for (const key of keys) {
        const isHeld = hasProvisionalKey(table, key) || locks.holds?.(rowLock(key, strength))
        tried.push(isHeld ? key : null)
        if (isHeld && --left === 0) break
      }
      return tried
    })
  }

  /** Stored locks can be read only in a local run, which a poll otherwise does without. */
  *#ask<T>(question: (locks: Pick<LockCheck, 'holds' | 'isBlocked'>) => T): Pauses<T> {
    const { call } = this.#runs
    const holder = holderOf(call.transaction.host, call.session)
    if (!holder.group.state.locks.hasStoredLocks) return question(holder)
    const options = { isFresh: true, nowMicros: 0 }
    return yield* this.#runs.request(runLocally(call, ({ locks }) => question(locks), options))
  }
}

// Key changes (P15). A statement locks the rows of its snapshot by their primary keys, so it loses a row that another
// transaction has given a new one. If one of its rows is gone or newer, and a key in that table has changed, it throws
// Restart('keys') and searches again.

/** False above read committed, where a changed row is a serialization failure and a new search would find the same. */
export function hasKeyChanges({ transaction }: TransactionCall, table: number, sinceSeq: number): boolean {
  return transaction.snapshot === null && transaction.host.group.state.tables.keyChangeSeqOf(table) > sinceSeq
}

/** Whether another transaction has written the row with this `_seq` since the snapshot. */
export function isCommittedAfter(seq: number, snapshotSeq: number): boolean {
  return seq > snapshotSeq && seq < PROVISIONAL_SEQ
}
