/**
 * Lock store: the data of the lock table (P13), with its accounting, undo log (R2) and saved form. The rules that
 * change it are in lock-table.ts.
 *
 * Replicas reach the same state by different paths: some roll a command back and run it again, and some load a saved
 * state. Nothing may therefore depend on the order of a Map. Lists have a canonical order, and holders are sorted.
 */

import { must } from '../../lib/assert.ts'
import type { ByteReader } from '../../lib/byte-reader.ts'
import type { ByteWriter } from '../../lib/byte-writer.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { type Meter, RECORD_TOKENS } from '../../protocol/cost-meter.ts'
import { readClient, readRequest, writeClient, writeRequest } from './lock-codec.ts'
import { LOCK_KINDS, type LockMode, modeCovers } from './lock-request.ts'
import {
  type HolderClient,
  type HolderId,
  type HolderLease,
  type HolderRecord,
  LOCK_SCOPES,
  LOCK_STATUSES,
  type LockClaim,
  type LockResult,
  type LockScope,
  type LockStatus,
  type StoredLockSet,
} from './lock-view.ts'

/** What the limits count for a holder, and for a grant or waiting request besides its name. */
export const HOLDER_BYTES = 512
export const CLAIM_BYTES = 128
/** The rank of the first request in an empty queue. It leaves room at both ends. */
const MIDDLE_RANK = 2 ** 48

export interface StoredClaim extends LockClaim {
  readonly holder: StoredHolder
  readonly lock: StoredLock
  /** While it waits: lower ranks come first in the queue. */
  readonly rank: number
  /** O16: it stands for a stored lock, for as long as the name has a queue. */
  isCopy: boolean
  /** False once it has been removed. */
  isCounted: boolean
}

/** It exists while it has a grant or a waiting request. */
export interface StoredLock {
  readonly name: ByteString
  /** Sorted by holder, and then in the order in which they were granted. */
  grants: StoredClaim[]
  /** Sorted by rank. */
  queue: StoredClaim[]
}

export interface StoredHolder extends HolderRecord {
  result: LockResult
  transactionId: number
  grants: StoredClaim[]
  stored: StoredLockSet | null
  waiting: StoredClaim | null
  waitingSinceMs: number
  /** The number of its grants and waiting requests, and their size. */
  claims: number
  bytes: number
}

interface SessionHolders extends HolderLease {
  renewedMs: number
  readonly byNumber: Map<number, StoredHolder>
}

const NO_RESULT: LockResult = { command: 0, status: 'done', index: 0, cycle: [] }

export class LockStore {
  readonly #locks = new Map<ByteString, StoredLock>()
  readonly #sessions = new Map<number, SessionHolders>()
  /** Of limited accounts only. */
  readonly #accountBytes = new Map<string, number>()
  readonly totals = { holders: 0, claims: 0, waiters: 0, bytes: 0, limitedBytes: 0 }
  readonly transactionIds = new Set<number>()
  /** The holders that have stored locks, sorted. */
  storing: readonly StoredHolder[] = []
  #lastSetNumber = 0
  /** It never decreases, not even in a rollback. */
  exclusiveObjectGrants = 0
  /** Reverts the changes since commit(), oldest first. */
  #undo: (() => void)[] = []

  lock(name: ByteString): StoredLock | null {
    return this.#locks.get(name) ?? null
  }

  holder(session: number, number: number): StoredHolder | null {
    return this.#sessions.get(session)?.byNumber.get(number) ?? null
  }

  holders(session: number): StoredHolder[] {
    return [...(this.#sessions.get(session)?.byNumber.values() ?? [])].sort(compareHolders)
  }

  lease(session: number): HolderLease | null {
    return this.#sessions.get(session) ?? null
  }

  leases(): readonly HolderLease[] {
    return [...this.#sessions.values()].sort((a, b) => a.session - b.session)
  }

  bytesOf(account: string): number {
    return this.#accountBytes.get(account) ?? 0
  }

  /** It is never rolled back, because a command that fails also shows that its node is alive. */
  renew(session: number, stampMs: number): void {
    const holders = this.#sessions.get(session)
    if (holders !== undefined) holders.renewedMs = stampMs
  }

  addHolder({ session, number }: HolderId, peerId: number, client: HolderClient): StoredHolder {
    const holder: StoredHolder = {
      session,
      number,
      peerId,
      client,
      result: NO_RESULT,
      transactionId: 0,
      grants: [],
      stored: null,
      waiting: null,
      waitingSinceMs: 0,
      claims: 0,
      bytes: 0,
    }
    const holders = this.#sessions.get(session) ?? { session, renewedMs: 0, byNumber: new Map() }
    this.#enter(holders, holder)
    this.#undo.push(() => this.#leave(holders, holder))
    return holder
  }

  /** The holder must have no claims left. */
  removeHolder(holder: StoredHolder): void {
    const holders = this.#sessions.get(holder.session) as SessionHolders
    this.setTransactionId(holder, 0)
    this.#leave(holders, holder)
    this.#undo.push(() => this.#enter(holders, holder))
  }

  setResult(holder: StoredHolder, result: LockResult): void {
    const before = holder.result
    holder.result = result
    this.#undo.push(() => {
      holder.result = before
    })
  }

  /** 0 ends the holder's transaction. */
  setTransactionId(holder: StoredHolder, id: number): void {
    const before = holder.transactionId
    if (id === before) return
    this.#replaceTransactionId(holder, id)
    this.#undo.push(() => this.#replaceTransactionId(holder, before))
  }

  #replaceTransactionId(holder: StoredHolder, id: number): void {
    this.transactionIds.delete(holder.transactionId)
    holder.transactionId = id
    if (id !== 0) this.transactionIds.add(id)
  }

  takeSetNumber(): number {
    this.#undo.push(() => this.#lastSetNumber--)
    return ++this.#lastSetNumber
  }

  setStored(holder: StoredHolder, set: StoredLockSet | null): void {
    const { storing } = this
    const { stored } = holder
    holder.stored = set
    if (set === null) this.storing = storing.filter((other) => other !== holder)
    else if (stored === null) this.storing = [...storing, holder].sort(compareHolders)
    this.#undo.push(() => {
      holder.stored = stored
      this.storing = storing
    })
  }

  /** `known` is what lock() returns for the request. */
  grantAtOnce(holder: StoredHolder, request: LockClaim, known: StoredLock | null, isCopy = false): void {
    const claim = this.#claim(holder, known ?? this.#create(request.name), request, 0)
    claim.isCopy = isCopy
    this.#addGrant(claim)
  }

  /** Adds a request to the queue of its lock. */
  enqueue(holder: StoredHolder, request: LockClaim, isFirst: boolean, stampMs: number): void {
    const lock = this.#open(request.name)
    const rank = (isFirst ? lock.queue[0] : lock.queue.at(-1))?.rank ?? MIDDLE_RANK
    const claim = this.#claim(holder, lock, request, isFirst ? rank - 1 : rank + 1)
    this.#setClaims(lock, lock.grants, isFirst ? [claim, ...lock.queue] : [...lock.queue, claim])
    this.#setWaiting(holder, claim, stampMs)
  }

  /** Turns waiting requests of one lock into grants. */
  grant(lock: StoredLock, claims: readonly StoredClaim[]): void {
    for (const claim of claims) {
      this.#setWaiting(claim.holder, null)
      this.#addGrant(claim)
    }
    this.#setClaims(lock, lock.grants, lock.queue.filter(isWaiting))
  }

  /** Removes the holders' waiting requests and the grants that `isReleased` selects. Returns the locks that had any. */
  remove(
    holders: readonly StoredHolder[],
    isReleased: (grant: StoredClaim) => boolean,
    meter: Meter,
    keepsWaiting = false,
  ): Set<StoredLock> {
    const removed: StoredClaim[] = []
    for (const holder of holders) {
      const { waiting, grants } = holder
      if (waiting !== null && !keepsWaiting) {
        removed.push(waiting)
        this.#setWaiting(holder, null)
      }
      holder.grants = []
      for (const grant of grants) (isReleased(grant) ? removed : holder.grants).push(grant)
      this.#undo.push(() => {
        holder.grants = grants
      })
    }
    const locks = new Set<StoredLock>()
    for (const claim of removed) {
      meter.progress?.(1)
      locks.add(claim.lock)
      this.#count(claim, -1)
    }
    this.#undo.push(() => {
      for (const claim of removed) this.#count(claim, 1)
    })
    for (const lock of locks) {
      meter.progress?.(RECORD_TOKENS)
      const { grants, queue } = lock
      this.#setClaims(lock, grants.filter(isCounted), queue.length > 0 ? queue.filter(isCounted) : queue)
      if (lock.grants.length > 0 || lock.queue.length > 0) continue
      this.#locks.delete(lock.name)
      this.#undo.push(() => this.#locks.set(lock.name, lock))
    }
    return locks
  }

  commit(): void {
    if (this.#undo.length > 0) this.#undo = []
  }

  rollBack(): void {
    for (let undo = this.#undo.pop(); undo !== undefined; undo = this.#undo.pop()) undo()
  }

  save(writer: ByteWriter, hasTransactionIds = true, hasStoredLocks = true): void {
    writer.list(this.leases(), ({ session, renewedMs }) => {
      writer.u64(session)
      writer.u64(renewedMs)
      writer.list(this.holders(session), (holder) => saveHolder(writer, holder, hasTransactionIds))
    })
    if (!hasStoredLocks) return
    writer.u64(this.#lastSetNumber)
    writer.list(this.storing, (holder) => saveStored(writer, holder))
  }

  /** `reader` is null if the saved state predates the lock table. */
  load(reader: ByteReader | null, hasTransactionIds = true, hasStoredLocks = true): void {
    for (const map of [this.#locks, this.#sessions, this.#accountBytes, this.transactionIds]) map.clear()
    Object.assign(this.totals, { holders: 0, claims: 0, waiters: 0, bytes: 0, limitedBytes: 0 })
    reader?.list(() => {
      const [session, renewedMs] = [reader.u64(), reader.u64()]
      reader.list(() => this.#loadHolder(reader, session, hasTransactionIds))
      this.renew(session, renewedMs)
    })
    for (const { queue } of this.#locks.values()) queue.sort((a, b) => a.rank - b.rank)
    this.#lastSetNumber = reader !== null && hasStoredLocks ? reader.u64() : 0
    this.storing = reader !== null && hasStoredLocks ? reader.list(() => this.#loadStored(reader)) : []
    this.commit()
  }

  #loadStored(reader: ByteReader): StoredHolder {
    const holder = must(this.holder(reader.u64(), reader.u64()), 'holder of stored locks')
    holder.stored = {
      prefix: reader.byteString(),
      firstCommand: reader.u64(),
      lastCommand: reader.u64(),
      voided: reader.list(() => [reader.u64(), reader.u64()] as const),
      spans: new Map(
        reader.list(() => [reader.u64(), { low: reader.byteString(), high: reader.byteString() }] as const),
      ),
    }
    for (const grant of holder.grants) grant.isCopy = reader.u8() === 1
    return holder
  }

  #loadHolder(reader: ByteReader, session: number, hasTransactionId: boolean): void {
    const holder = this.addHolder({ session, number: reader.u64() }, reader.u64(), readClient(reader))
    if (hasTransactionId) this.setTransactionId(holder, reader.u64())
    holder.result = {
      command: reader.u64(),
      status: LOCK_STATUSES[reader.u8()] as LockStatus,
      index: reader.u32(),
      cycle: reader.list(() => reader.u32()),
    }
    const loadClaim = (rank: number): StoredClaim => {
      const { name, mode } = readRequest(reader)
      const request = { name, mode, scope: LOCK_SCOPES[reader.u8()] as LockScope, command: reader.u64() }
      return this.#claim(holder, this.#open(name), request, rank)
    }
    reader.list(() => this.#addGrant(loadClaim(0)))
    if (reader.u8() === 1) {
      const sinceMs = reader.u64()
      const claim = loadClaim(reader.u64())
      claim.lock.queue.push(claim)
      this.#setWaiting(holder, claim, sinceMs)
    }
    this.commit()
  }

  #open(name: ByteString): StoredLock {
    return this.#locks.get(name) ?? this.#create(name)
  }

  #create(name: ByteString): StoredLock {
    const lock = { name, grants: [], queue: [] }
    this.#locks.set(name, lock)
    this.#undo.push(() => this.#locks.delete(name))
    return lock
  }

  #claim(
    holder: StoredHolder,
    lock: StoredLock,
    { mode, scope, command }: LockClaim,
    rank: number,
  ): StoredClaim {
    const claim = {
      name: lock.name,
      mode,
      scope,
      command,
      holder,
      lock,
      rank,
      isCopy: false,
      isCounted: false,
    }
    this.#count(claim, 1)
    this.#undo.push(() => this.#count(claim, -1))
    return claim
  }

  #addGrant(claim: StoredClaim): void {
    const { lock, holder } = claim
    const at = endOfGrants(lock, holder)
    // Most locks have one grant, and an array that has grown reserves room for many.
    if (lock.grants.length === 0) lock.grants = [claim]
    else if (at === lock.grants.length) lock.grants.push(claim)
    else lock.grants.splice(at, 0, claim)
    holder.grants.push(claim)
    if (claim.mode === 'exclusive' && claim.name.startsWith(LOCK_KINDS.object)) this.exclusiveObjectGrants++
    this.#undo.push(() => {
      lock.grants.splice(at, 1)
      holder.grants.pop()
    })
  }

  #setWaiting(holder: StoredHolder, claim: StoredClaim | null, sinceMs = 0): void {
    const { waiting, waitingSinceMs } = holder
    if (waiting === claim) return
    const added = claim === null ? -1 : 1
    this.totals.waiters += added
    holder.waiting = claim
    holder.waitingSinceMs = sinceMs
    this.#undo.push(() => {
      this.totals.waiters -= added
      holder.waiting = waiting
      holder.waitingSinceMs = waitingSinceMs
    })
  }

  #setClaims(lock: StoredLock, newGrants: StoredClaim[], newQueue: StoredClaim[]): void {
    const { grants, queue } = lock
    lock.grants = newGrants
    lock.queue = newQueue
    this.#undo.push(() => {
      lock.grants = grants
      lock.queue = queue
    })
  }

  #enter(holders: SessionHolders, holder: StoredHolder): void {
    holders.byNumber.set(holder.number, holder)
    this.#sessions.set(holders.session, holders)
    this.totals.holders++
    this.#countBytes(holder, HOLDER_BYTES)
  }

  #leave(holders: SessionHolders, holder: StoredHolder): void {
    holders.byNumber.delete(holder.number)
    if (holders.byNumber.size === 0) this.#sessions.delete(holders.session)
    this.totals.holders--
    this.#countBytes(holder, -HOLDER_BYTES)
  }

  #count(claim: StoredClaim, sign: 1 | -1): void {
    const { holder, name } = claim
    claim.isCounted = sign === 1
    holder.claims += sign
    this.totals.claims += sign
    this.#countBytes(holder, sign * (CLAIM_BYTES + name.length))
  }

  #countBytes(holder: StoredHolder, bytes: number): void {
    holder.bytes += bytes
    this.totals.bytes += bytes
    const { account, isLimited } = holder.client
    if (!isLimited) return
    this.totals.limitedBytes += bytes
    const sum = this.bytesOf(account) + bytes
    if (sum === 0) this.#accountBytes.delete(account)
    else this.#accountBytes.set(account, sum)
  }
}

export function compareHolders(a: HolderId, b: HolderId): number {
  return a.session - b.session || a.number - b.number
}

/**
 * Whether the holder has a grant that makes one in `mode` unnecessary, or without a mode any. Each mode of a session
 * lock is released separately, so there only the same mode will do. A table's lock may have a grant for every holder,
 * so this is a binary search.
 */
export function hasGrant(
  lock: StoredLock | null,
  holder: HolderId,
  mode?: LockMode,
  scope?: LockScope,
): boolean {
  if (lock === null) return false
  for (let at = endOfGrants(lock, holder) - 1; at >= 0; at--) {
    const grant = lock.grants[at] as StoredClaim
    if (compareHolders(grant.holder, holder) !== 0) break
    if (mode === undefined) return true
    if (grant.scope === scope && (scope === 'session' ? grant.mode === mode : modeCovers(grant.mode, mode)))
      return true
  }
  return false
}

function endOfGrants({ grants }: StoredLock, holder: HolderId): number {
  let low = 0
  let high = grants.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (compareHolders((grants[middle] as StoredClaim).holder, holder) <= 0) low = middle + 1
    else high = middle
  }
  return low
}

function isCounted(claim: StoredClaim): boolean {
  return claim.isCounted
}

function isWaiting(claim: StoredClaim): boolean {
  return claim.holder.waiting === claim
}

function saveHolder(writer: ByteWriter, holder: StoredHolder, hasTransactionId: boolean): void {
  const { result, waiting } = holder
  writer.u64(holder.number)
  writer.u64(holder.peerId)
  writeClient(writer, holder.client)
  if (hasTransactionId) writer.u64(holder.transactionId)
  writer.u64(result.command)
  writer.u8(LOCK_STATUSES.indexOf(result.status))
  writer.u32(result.index)
  writer.list(result.cycle, (processId) => writer.u32(processId))
  writer.list(holder.grants, (grant) => saveClaim(writer, grant))
  writer.u8(waiting === null ? 0 : 1)
  if (waiting === null) return
  writer.u64(holder.waitingSinceMs)
  writer.u64(waiting.rank)
  saveClaim(writer, waiting)
}

function saveStored(writer: ByteWriter, { session, number, stored, grants }: StoredHolder): void {
  const { prefix, firstCommand, lastCommand, voided, spans } = stored as StoredLockSet
  writer.u64(session)
  writer.u64(number)
  writer.byteString(prefix)
  writer.u64(firstCommand)
  writer.u64(lastCommand)
  writer.list(voided, ([from, to]) => {
    writer.u64(from)
    writer.u64(to)
  })
  writer.list([...spans], ([id, { low, high }]) => {
    writer.u64(id)
    writer.byteString(low)
    writer.byteString(high)
  })
  for (const { isCopy } of grants) writer.u8(isCopy ? 1 : 0)
}

function saveClaim(writer: ByteWriter, claim: LockClaim): void {
  writeRequest(writer, claim)
  writer.u8(LOCK_SCOPES.indexOf(claim.scope))
  writer.u64(claim.command)
}
