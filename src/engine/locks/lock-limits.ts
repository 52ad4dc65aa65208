/**
 * Lock limits (P13, O16): which requests the lock table has room for.
 *
 * Row locks that find no room are stored, if that is possible. Other requests must not fail either, but if all
 * transactions waited for room, none might ever finish. One of them at a time may therefore go on, under the overdraft
 * lock. The others wait for that lock like for any other, so timeouts and the deadlock search apply. Small holders and
 * limited accounts do not queue there, because a reserve is kept for them.
 */

import { limits } from '../../protocol/limits.ts'
import { LOCK_KINDS, OVERDRAFT_LOCK } from './lock-request.ts'
import { CLAIM_BYTES, HOLDER_BYTES, hasGrant, type LockStore, type StoredHolder } from './lock-store.ts'
import type { HolderClient, LockClaim, LockLimit } from './lock-view.ts'

/** Limited accounts can fill only this share of the table, so that together they cannot lock the others out. */
const LIMITED_SHARE = 0.75
/** The size of the table with its reserve, relative to sqlLockTableBytes. */
const WITH_RESERVE = 1.5
/** A holder is small while it has at most this share of the table, which is about a hundred locks. */
const SMALL_SHARE = 1 / 1024
/** A holder may exceed its limits by this factor, for table locks and for the rows that it has to wait for. */
export const HOLDER_HEADROOM = 1.25

export class LockLimits {
  readonly #store: LockStore
  /** False below LARGE_COMMITS_LEVEL, where there is no reserve, headroom or overdraft. */
  readonly #hasReserve: () => boolean

  constructor(store: LockStore, hasReserve: () => boolean) {
    this.#store = store
    this.#hasReserve = hasReserve
  }

  admitsHolder(client: HolderClient): boolean {
    if (this.#store.totals.holders >= limits.sqlLockHolders * shareOf(client)) return false
    // It needs a record in order to wait.
    return this.#mayOverdraw(client) || this.#sharedLimit(client, HOLDER_BYTES, true) === null
  }

  /** Whether a row lock can stay in memory, without the headroom or the overdraft. */
  hasRoomFor(holder: StoredHolder, { name }: LockClaim): boolean {
    const bytes = CLAIM_BYTES + name.length
    if (holder.claims >= limits.sqlHolderLocks || holder.bytes + bytes > limits.sqlHolderLockBytes)
      return false
    return this.#sharedLimit(holder.client, bytes, isSmall(holder, bytes)) === null
  }

  /**
   * A request counts from when it is queued, so granting it later cannot exceed a limit. A holder that `canStore` its
   * row locks needs little else, and may use the reserve for that.
   */
  exceededBy(holder: StoredHolder, { name, scope }: LockClaim, canStore: boolean): LockLimit | null {
    const bytes = CLAIM_BYTES + name.length
    const headroom = this.#hasReserve() ? HOLDER_HEADROOM : 1
    if (
      holder.claims >= headroom * limits.sqlHolderLocks ||
      holder.bytes + bytes > headroom * limits.sqlHolderLockBytes
    )
      return 'holder'
    const usesReserve = isSmall(holder, bytes) || (canStore && name[0] !== LOCK_KINDS.advisory)
    const limit = this.#sharedLimit(holder.client, bytes, usesReserve)
    // A session lock would outlast the overdraft.
    if (limit === null || scope === 'session' || !this.#mayOverdraw(holder.client)) return limit
    return name === OVERDRAFT_LOCK.name || this.#hasOverdraft(holder) ? null : limit
  }

  #mayOverdraw({ isLimited }: HolderClient): boolean {
    return !isLimited && this.#hasReserve()
  }

  #hasOverdraft(holder: StoredHolder): boolean {
    const lock = this.#store.lock(OVERDRAFT_LOCK.name)
    return hasGrant(lock, holder)
  }

  #sharedLimit(client: HolderClient, bytes: number, usesReserve: boolean): LockLimit | null {
    const { isLimited, account } = client
    const { totals } = this.#store
    if (isLimited && this.#store.bytesOf(account) + bytes > limits.sqlUserLockBytes) return 'account'
    const share = (totals.bytes + bytes) / limits.sqlLockTableBytes
    if (share <= shareOf(client)) return null
    const mayUseReserve = isLimited
      ? totals.limitedBytes + bytes <= LIMITED_SHARE * limits.sqlLockTableBytes
      : usesReserve
    return this.#hasReserve() && mayUseReserve && share <= WITH_RESERVE ? null : 'cluster'
  }
}

function isSmall(holder: StoredHolder, addedBytes: number): boolean {
  return holder.bytes + addedBytes <= SMALL_SHARE * limits.sqlLockTableBytes
}

function shareOf({ isLimited }: HolderClient): number {
  return isLimited ? LIMITED_SHARE : 1
}
