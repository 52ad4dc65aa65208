/**
 * Audit log writer. A record is written atomically with the change that it describes. The log is bounded so that no
 * user can evict the records of others: admins have a share of their own, and every other user keeps their latest
 * records up to a per-user limit. When such a user repeats an action within an hour, the existing record counts it.
 *
 *   totals    0 u32 | 0x0a | 'audit' | share u8            ─► u64 lower bound of the oldest number, u64 records,
 *                                                             u64 bytes
 *   per user  0 u32 | 0x0a | 'audit' | 02 | u32 size, name | 00               ─► the user's totals
 *                                                          | 01 | number u64 BE   ─► nothing
 *                                                          | 02 | CRC-64 of note  ─► u64 number of its newest record
 */

import { must } from '../../lib/assert.ts'
import { bigEndian32, bigEndian64 } from '../../lib/big-endian.ts'
import { type ByteString, readU64, toByteString, writeU64 } from '../../lib/bytes.ts'
import { crc64 } from '../../lib/crc64.ts'
import { limits } from '../../protocol/limits.ts'
import type { StorageKeyRange } from '../../sql/rows/storage-keys.ts'
import type { CommandContext } from '../context.ts'
import { addToOutbox, OutboxKind } from '../shards/outbox.ts'
import type { Rows } from '../state/rows.ts'
import { accountKey, isAtLeast, roleIn } from './account.ts'
import { actorIn, encodeRecord, noteIn, numberAt, occurrencesIn, recordKey } from './audit.ts'

const START = `${bigEndian32(0)}\x0aaudit`
const NOTHING = Buffer.alloc(0)
const TALLY_SIZE = 24
/** Repetitions within this time of the first occurrence share one record. */
const COALESCE_MS = 60 * 60 * 1000

/** A group of records with common limits. */
interface Pool {
  readonly tally: ByteString
  /** The range of keys that end with the numbers of its records, from `first` on. */
  readonly range: (first: number) => StorageKeyRange
  readonly bounds: Omit<PoolTotals, 'first'>
}

interface PoolTotals {
  readonly first: number
  readonly records: number
  readonly bytes: number
}

const ADMINS = 0
const OTHERS = 1
const SHARES = [ADMINS, OTHERS].map((share): Pool => {
  return {
    tally: START + String.fromCharCode(share),
    range: (first) => ({ from: recordKey(share, first), to: recordKey(share + 1, 0) }),
    bounds: { records: limits.auditRecords, bytes: limits.auditBytes },
  }
})

/** The records of one user who is not an admin. */
class UserPool implements Pool {
  readonly bounds = { records: limits.auditUserRecords, bytes: limits.auditUserBytes }
  readonly tally: ByteString
  readonly #start: ByteString

  constructor(actor: string) {
    const name = Buffer.from(actor)
    this.#start = `${START}\x02${bigEndian32(name.length)}${toByteString(name)}`
    this.tally = `${this.#start}\0`
  }

  range(first: number): StorageKeyRange {
    return { from: this.indexKey(first), to: `${this.#start}\x02` }
  }

  indexKey(number: number): ByteString {
    return `${this.#start}\x01${bigEndian64(number)}`
  }

  alike(note: Buffer): ByteString {
    return `${this.#start}\x02${toByteString(crc64(note))}`
  }
}

/** The rows that writeAuditRecord() always reads. */
export function auditKeys(note: Buffer): ByteString[] {
  const actor = actorIn(note)
  const own = new UserPool(actor)
  return [accountKey(actor), own.tally, own.alike(note), ...SHARES.map(({ tally }) => tally)]
}

/** `atMs` is the log time of the action. A shard sends the note to the meta group, which has the log (M13). */
export function writeAuditRecord(context: CommandContext, note: Buffer, atMs = context.stampMs): void {
  const { rows, tables, stampMs, sharding } = context
  if (sharding.isShard) return addToOutbox(context, OutboxKind.audit, note)
  rows.need(auditKeys(note))
  const actor = actorIn(note)
  const own = isAdmin(rows, actor) ? null : new UserPool(actor)
  if (own !== null && countAgain(rows, own.alike(note), atMs, note)) return
  const share = own === null ? ADMINS : OTHERS
  const number = tables.takeIds(stampMs, 1)
  const row = encodeRecord({ firstMs: atMs, lastMs: atMs, times: 1 }, note)
  rows.put(recordKey(share, number), row)
  if (own !== null) {
    rows.putIndex(own.indexKey(number), NOTHING)
    rows.putIndex(own.alike(note), numberBytes(number))
    count(rows, own, 1, row.length)
    keepWithin(rows, own, share)
  }
  const pool = SHARES[share] as Pool
  count(rows, pool, 1, row.length)
  keepWithin(rows, pool, share)
}

/** A dropped user keeps the role that they had. */
export function isAdmin(rows: Rows, actor: string): boolean {
  const account = rows.get(accountKey(actor))
  return actor === 'root' || (account !== null && isAtLeast(roleIn(account), 'dba'))
}

/** Counts a repetition in an existing record. False if there is no recent record with the same note. */
function countAgain(rows: Rows, alike: ByteString, atMs: number, note: Buffer): boolean {
  const number = rows.get(alike)
  const key = number === null ? null : recordKey(OTHERS, readU64(number, 0))
  const row = key === null ? null : rows.get(key)
  if (key === null || row === null || !noteIn(row).equals(note)) return false
  const { firstMs, lastMs, times } = occurrencesIn(row)
  if (atMs - firstMs >= COALESCE_MS) return false
  rows.put(key, encodeRecord({ firstMs, lastMs: Math.max(lastMs, atMs), times: times + 1 }, note))
  return true
}

/** Removes the oldest records until the pool is within its limits. */
function keepWithin(rows: Rows, pool: Pool, share: number): void {
  for (;;) {
    const { first, records, bytes } = tallyOf(rows, pool)
    if (records <= pool.bounds.records && bytes <= pool.bounds.bytes) return
    const { from, to } = pool.range(first)
    const [oldest] = rows.range(from, to, 1, 0)
    drop(rows, share, numberAt(must(oldest, 'record').key), pool)
  }
}

/** The record is the oldest in the pool `oldestOf`. It is always the oldest of its user, too. */
function drop(rows: Rows, share: number, number: number, oldestOf: Pool): void {
  const key = recordKey(share, number)
  const row = must(rows.get(key), 'record')
  rows.put(key, null)
  const pool = SHARES[share] as Pool
  count(rows, pool, -1, -row.length, oldestOf === pool ? number + 1 : 0)
  if (share === OTHERS) {
    const note = noteIn(row)
    const own = new UserPool(actorIn(note))
    rows.putIndex(own.indexKey(number), null)
    const alike = rows.get(own.alike(note))
    if (alike !== null && readU64(alike, 0) === number) rows.putIndex(own.alike(note), null)
    count(rows, own, -1, -row.length, number + 1)
  }
}

function tallyOf(rows: Rows, { tally }: Pool): PoolTotals {
  const row = rows.get(tally)
  if (row === null) return { first: 0, records: 0, bytes: 0 }
  return { first: readU64(row, 0), records: readU64(row, 8), bytes: readU64(row, 16) }
}

/** `first` is a new lower bound for the number of the oldest record; 0 leaves the bound unchanged. */
function count(rows: Rows, pool: Pool, records: number, bytes: number, first = 0): void {
  const before = tallyOf(rows, pool)
  const after = { records: before.records + records, bytes: before.bytes + bytes }
  if (after.records === 0) return void rows.put(pool.tally, null)
  const row = Buffer.allocUnsafe(TALLY_SIZE)
  writeU64(row, 0, Math.max(first, before.first))
  writeU64(row, 8, after.records)
  writeU64(row, 16, after.bytes)
  rows.put(pool.tally, row)
}

function numberBytes(number: number): Buffer {
  const bytes = Buffer.allocUnsafe(8)
  writeU64(bytes, 0, number)
  return bytes
}
