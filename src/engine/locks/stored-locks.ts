/**
 * Stored locks (O16): the row locks of a transaction that has too many for memory. Each name is one record, with the
 * first command number of each mode:
 *
 *   00000000 63 | number of the set u64 BE | lock name   ─►   (mode u8 | command u48 BE)…
 *
 * The set's number is never used again. Whether a dropped record is still in a file depends on a replica's compactions,
 * so no command may read one. All other reads can miss (R2), and are therefore possible only inside a command.
 */

import { bigEndian32, bigEndian64, readBigEndian32 } from '../../lib/big-endian.ts'
import { type ByteString, fromByteString } from '../../lib/bytes.ts'
import { sha2 } from '../../lib/digests.ts'
import { RecordBatch } from '../../lib/record-batch.ts'
import type { Meter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { SHARED_START } from '../../sql/rows/storage-keys.ts'
import type { Rows } from '../state/rows.ts'
import { LOCK_KINDS, LOCK_MODES, type LockMode, type LockRequest } from './lock-request.ts'
import type { LockStore, StoredHolder } from './lock-store.ts'
import type { LockClaim, StoredLockSet } from './lock-view.ts'

const PREFIX = `${bigEndian32(0)}\x63`
const COMMAND_SIZE = 6
const MODE_SIZE = 1 + COMMAND_SIZE
/** Names are cut to this length, because spans and the indexes of SSTables are in memory. */
const BOUND_SIZE = 128
/** Fewer requests do not repay a record batch. */
const BATCHED_LOCKS = 8
/** Meter charge for looking at the spans of one set. */
const SPAN_COST = 50

/** A stored lock in one mode. */
export interface StoredGrant extends LockClaim {
  readonly holder: StoredHolder
}

export interface LockStorage {
  readonly rows: Pick<
    Rows,
    'get' | 'getUncharged' | 'needEach' | 'miss' | 'put' | 'putAtCommit' | 'chargeNew' | 'dropRange'
  >
  readonly growthRefused: boolean
}

export const NO_STORED_GRANTS: readonly StoredGrant[] = []

export class StoredLocks {
  readonly #store: LockStore
  readonly #storage: LockStorage
  readonly #meter: Meter
  /** Most locks of a command have the same record. */
  #last: { readonly claim: LockClaim; readonly record: Buffer } | null = null
  /** Where the current command's locks go, if it cannot need to read them again. */
  #batch: RecordBatch | null = null

  constructor(store: LockStore, storage: LockStorage, meter: Meter) {
    this.#store = store
    this.#storage = storage
    this.#meter = meter
  }

  /** The stored locks of all holders on a name. A local run is not charged, because its commit will not be. */
  on(name: ByteString, isCharged = true): readonly StoredGrant[] {
    const { storing } = this.#store
    if (storing.length === 0 || name[0] !== LOCK_KINDS.row) return NO_STORED_GRANTS
    if (isCharged) this.#meter.charge(SPAN_COST * storing.length)
    const { rows } = this.#storage
    const bound = name.slice(0, BOUND_SIZE)
    let found = NO_STORED_GRANTS
    let suffix: ByteString | undefined
    for (const holder of storing) {
      const set = holder.stored as StoredLockSet
      const span = set.spans.get(spanOf(name))
      if (span === undefined || bound > span.high || bound < span.low) continue
      suffix ??= suffixOf(name)
      const key = set.prefix + suffix
      const record = isCharged ? rows.get(key) : rows.getUncharged(key)
      if (record !== null) found = found.concat(decode(record, holder, name))
    }
    return found
  }

  /** Precedes the add() calls of a command. Many names in order bypass the overlay, which halves their cost. */
  begin(requests: readonly LockRequest[]): void {
    this.#batch = requests.length >= BATCHED_LOCKS && haveAscendingRows(requests) ? new RecordBatch() : null
  }

  /** After a miss, looks up the other requests too, so that one fetch brings them all. */
  prefetch(requests: readonly LockRequest[]): void {
    const { rows } = this.#storage
    if (rows.miss !== null) rows.needEach(requests, ({ name }) => this.on(name))
  }

  /** `found` is what on() returns for the name. A void number is not among those, and is thereby replaced. */
  add(holder: StoredHolder, claim: LockClaim, found: readonly StoredGrant[]): void {
    const { name, mode, command } = claim
    const set = holder.stored?.lastCommand === command ? holder.stored : this.#extend(holder, command)
    const bound = name.slice(0, BOUND_SIZE)
    const span = set.spans.get(spanOf(name))
    if (span === undefined) set.spans.set(spanOf(name), { low: bound, high: bound })
    else if (bound > span.high) span.high = bound
    else if (bound < span.low) span.low = bound
    if (this.#last?.claim.command !== command || this.#last.claim.mode !== mode)
      this.#last = { claim, record: encode([claim]) }
    const record =
      found.length === 0 ? this.#last.record : encode([...found.filter((it) => it.holder === holder), claim])
    const { rows } = this.#storage
    const batch = this.#batch
    const suffix = suffixOf(name)
    if (batch === null) return void rows.put(set.prefix + suffix, record)
    if (batch.count === 0) rows.putAtCommit((put) => put(batch.written))
    rows.chargeNew(set.prefix.length + suffix.length, record.length)
    batch.begin()
    batch.byteString(set.prefix)
    batch.byteString(suffix)
    batch.endKey()
    batch.raw(record, 0, record.length)
    batch.endValue()
  }

  remove(holder: StoredHolder, requests: readonly LockRequest[]): void {
    const { rows } = this.#storage
    rows.needEach(requests, ({ name, mode }) => {
      const own = this.on(name).filter((grant) => grant.holder === holder)
      const kept = own.filter((grant) => grant.mode !== mode)
      if (holder.stored !== null && kept.length < own.length)
        rows.put(holder.stored.prefix + suffixOf(name), kept.length === 0 ? null : encode(kept))
    })
  }

  /**
   * Releases the locks that the commands from `from` to `to` have stored, without reading any. Returns false if they
   * stay, because the holder's record has no room for another range.
   */
  release(holder: StoredHolder, from: number, to: number): boolean {
    const set = holder.stored
    if (set === null || from > set.lastCommand) return true
    if (from <= set.firstCommand) {
      this.#storage.rows.dropRange({ from: set.prefix, to: `${set.prefix}\xff` })
      this.#store.setStored(holder, null)
      return true
    }
    const earlier = set.voided.filter(([start]) => start < from)
    if (earlier.length >= limits.sqlVoidLockRanges) return false
    this.#store.setStored(holder, { ...set, lastCommand: from - 1, voided: [...earlier, [from, to]] })
    return true
  }

  /** A copy of the holder's set for one command, which can then widen the spans in place and still be rolled back. */
  #extend(holder: StoredHolder, command: number): StoredLockSet {
    const {
      prefix = PREFIX + bigEndian64(this.#store.takeSetNumber()),
      firstCommand = command,
      voided = [],
      spans: before = [],
    } = holder.stored ?? {}
    const spans = new Map([...before].map(([id, span]) => [id, { ...span }]))
    this.#meter.charge(SPAN_COST * (spans.size + this.#store.storing.length))
    const set = { prefix, firstCommand, lastCommand: command, voided, spans }
    this.#store.setStored(holder, set)
    return set
  }
}

/** A long name has its SHA-256 in place of its end. */
function suffixOf(name: ByteString): ByteString {
  if (name.length <= BOUND_SIZE) return name
  return name.slice(0, BOUND_SIZE) + sha2(fromByteString(name), 256).toString('latin1')
}

/** The table, and in a shared one the kind of record. Rows often come in order even if their unique values do not. */
function spanOf(name: ByteString): number {
  return 256 * readBigEndian32(name, 1) + (name.charCodeAt(SHARED_START) || 0)
}

function haveAscendingRows(requests: readonly LockRequest[]): boolean {
  let last = ''
  for (const { name } of requests) {
    if (name[0] !== LOCK_KINDS.row) continue
    if (name <= last) return false
    last = name
  }
  return true
}

function encode(claims: readonly LockClaim[]): Buffer {
  const record = Buffer.allocUnsafe(MODE_SIZE * claims.length)
  for (const [i, { mode, command }] of claims.entries()) {
    record[MODE_SIZE * i] = LOCK_MODES.indexOf(mode)
    record.writeUIntBE(command, MODE_SIZE * i + 1, COMMAND_SIZE)
  }
  return record
}

function decode(record: Buffer, holder: StoredHolder, name: ByteString): StoredGrant[] {
  const grants: StoredGrant[] = []
  for (let at = 0; at < record.length; at += MODE_SIZE) {
    const command = record.readUIntBE(at + 1, COMMAND_SIZE)
    if (holder.stored?.voided.some(([from, to]) => from <= command && command <= to)) continue
    const mode = LOCK_MODES[record[at] as number] as LockMode
    grants.push({ name, mode, scope: 'transaction', command, holder })
  }
  return grants
}
