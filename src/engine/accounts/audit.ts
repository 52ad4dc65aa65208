/**
 * Audit record format: who did what to accounts, the schema and other users' rows. audit-log.ts writes the records and
 * limits their number.
 *
 *   record   0 u32 | 0x09 | share u8 | number u64 BE   ─► u8 format (1), u64 stamp, u64 last stamp, u32 times, note
 *   note     texts actor, action, subject, target, details, address
 */

import { assert } from '../../lib/assert.ts'
import { bigEndian32, bigEndian64, readBigEndian64 } from '../../lib/big-endian.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import type { ByteString } from '../../lib/bytes.ts'

const FORMAT = 1
const PREFIX = `${bigEndian32(0)}\x09`
const NOTE_AT = 21

/** The key range of all records, grouped by share, oldest first. */
export const AUDIT_RANGE = { from: PREFIX, to: `${bigEndian32(0)}\x0a` } as const

/** An empty string means none. A note must never contain a password. */
export interface AuditNote {
  readonly actor: string
  readonly action: string
  /** The user whose rows or account were affected. */
  readonly subject: string
  readonly target: string
  readonly details: string
  /** The client's address, without the port. */
  readonly address: string
}

/** How often the action was repeated, and when (in log time). */
export interface Occurrences {
  readonly firstMs: number
  readonly lastMs: number
  readonly times: number
}

export interface AuditRecord extends AuditNote, Occurrences {
  readonly number: number
}

const FIELDS = ['actor', 'action', 'subject', 'target', 'details', 'address'] as const

export function encodeNote(note: AuditNote): Buffer {
  const writer = new ByteWriter()
  for (const field of FIELDS) writer.text(note[field])
  return writer.finish()
}

export function actorIn(note: Buffer): string {
  return new ByteReader(note).text()
}

export function recordKey(share: number, number: number): ByteString {
  return PREFIX + String.fromCharCode(share) + bigEndian64(number)
}

/** Reads the record number at the end of a key. */
export function numberAt(key: ByteString): number {
  return readBigEndian64(key, key.length - 8)
}

export function encodeRecord({ firstMs, lastMs, times }: Occurrences, note: Buffer): Buffer {
  const writer = new ByteWriter()
  writer.u8(FORMAT)
  writer.u64(firstMs)
  writer.u64(lastMs)
  writer.u32(times)
  writer.raw(note)
  return writer.finish()
}

export function occurrencesIn(row: Buffer): Occurrences {
  return occurrences(new ByteReader(row))
}

/** A view of the row. */
export function noteIn(row: Buffer): Buffer {
  return row.subarray(NOTE_AT)
}

export function decodeRecord(key: ByteString, row: Buffer): AuditRecord {
  const reader = new ByteReader(row)
  const { firstMs, lastMs, times } = occurrences(reader)
  const note = Object.fromEntries(FIELDS.map((field) => [field, reader.text()])) as unknown as AuditNote
  reader.end()
  return { ...note, firstMs, lastMs, times, number: numberAt(key) }
}

function occurrences(reader: ByteReader): Occurrences {
  const format = reader.u8()
  assert(format === FORMAT, () => `Audit record has format ${format}`)
  return { firstMs: reader.u64(), lastMs: reader.u64(), times: reader.u32() }
}
