/** NeededLocks (P13): collects the locks that one attempt of a local run needs, and those of them that it lacks. */

import {
  LOCK_KINDS,
  type LockCheck,
  type LockRequest,
  modeCovers,
  objectLock,
  ownerLockOf,
  rowLock,
} from '../../engine/locks/lock-request.ts'
import type { StoredLocks } from '../../engine/locks/stored-locks.ts'
import { hasProvisionalKey } from '../../engine/write-plans/private-context.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { type TableKeyspace, tableAt } from '../../sql/rows/storage-keys.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { Holder } from '../locks/holder.ts'

export class NeededLocks implements LockCheck {
  readonly isChecking = true
  /** By name, in the order in which they were first needed. */
  missing = new Map<ByteString, LockRequest>()
  readonly #required = new Set<ByteString>()
  #momentary: Set<ByteString> | null = null
  readonly #holder: Holder
  readonly #definitions: Definitions
  readonly #stored: StoredLocks
  #hasSkippedWork = false
  #hasWaived = false

  constructor(holder: Holder, definitions: Definitions, stored: StoredLocks) {
    this.#stored = stored
    this.#holder = holder
    this.#definitions = definitions
  }

  get isMissingSome(): boolean {
    this.#hasSkippedWork ||= this.missing.size > 0
    return this.missing.size > 0
  }

  /** O15: whether the attempt could have gone differently with other grants. */
  get hasAffectedAttempt(): boolean {
    return this.#hasSkippedWork || this.#hasWaived || this.#momentary !== null
  }

  holds(request: LockRequest): boolean {
    return this.#holder.holds(request, 'transaction', this.#stored)
  }

  isBlocked(request: LockRequest): boolean {
    return this.#holder.isBlocked(request, this.#stored)
  }

  removeGranted(): void {
    const requests = this.missing.values()
    this.missing = new Map()
    for (const request of requests) if (!this.holds(request)) this.missing.set(request.name, request)
  }

  require(request: LockRequest, isMomentary = false): void {
    const { name, mode } = request
    const owner = this.#holder.group.state.locks.hasOwnerLocks ? ownerLockOf(request) : null
    if (owner !== null) this.require(owner)
    if (isMomentary) this.#momentary = (this.#momentary ?? new Set<ByteString>()).add(name)
    else this.#required.add(name)
    const known = this.missing.get(name)
    if (known !== undefined && modeCovers(known.mode, mode)) return
    if (name.startsWith(LOCK_KINDS.row) && this.#isPrivate(name.slice(1))) return
    if (this.holds(request) || (isMomentary && !this.isBlocked(request))) return
    this.missing.set(name, request)
  }

  coversRows(keyspace: TableKeyspace): boolean {
    return this.#holder.escalation.covers(rowLock(keyspace.row(''), 'update'))
  }

  requireIfFree(requests: readonly LockRequest[]): void {
    if (!requests.some((request) => this.isBlocked(request)))
      for (const request of requests) this.require(request)
  }

  waiveIfFree(): void {
    if (this.missing.size === 0 || this.missing.values().some((request) => this.isBlocked(request))) return
    this.missing.clear()
    this.#hasWaived = true
  }

  /** Whether locks keep all these keys from changing, so that a lagging node has read their newest versions. */
  protect(keys: Iterable<ByteString> | null): boolean {
    if (keys === null || this.#hasWaived) return false
    for (const key of keys) {
      const lock = rowLock(key, 'share')
      if (!this.#required.has(lock.name) && !this.#holder.holds(lock) && !this.#isPrivate(key)) return false
    }
    return true
  }

  /**
   * Whether a lock that an earlier attempt took can go. As in PostgreSQL, a row that no longer matches stays locked,
   * but not one that has disappeared or that was only a duplicate.
   */
  isUnneeded({ name }: LockRequest, exists: (storageKey: ByteString) => boolean): boolean {
    if (!name.startsWith(LOCK_KINDS.row) || this.#required.has(name)) return false
    return this.#momentary?.has(name) || !exists(name.slice(1))
  }

  /** No other session can lock or change a new row's hidden key, or a table that this one has locked exclusively. */
  #isPrivate(storageKey: ByteString): boolean {
    const table = this.#definitions.tableById(tableAt(storageKey))
    if (table?.oid === undefined) return false
    return hasProvisionalKey(table, storageKey) || this.#holder.holds(objectLock(table.oid, 'exclusive'))
  }
}
