/**
 * Stored scripts for EVALSHA. They are replicated rows, so a client finds them on every node and after a failover.
 * Their number and size are bounded, and the oldest script is evicted first.
 *
 *   script row     0 u32 | 0x04 | SHA-1, 20 bytes   ->  u64 sequence, text
 *   sequence row   0 u32 | 0x05 | sequence u64 BE   ->  SHA-1
 *   counters row   0 u32 | 0x06                     ->  u64 first, u64 next, u64 bytes
 *
 * Every sequence in [first, next) has a row.
 */

import { bigEndian32, bigEndian64 } from '../../lib/big-endian.ts'
import { type ByteString, readU64, toByteString, writeU64 } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import type { CommandContext } from '../context.ts'

const SYSTEM_DATABASE = 0
const SCRIPT_PREFIX = `${bigEndian32(SYSTEM_DATABASE)}\x04`
const SEQUENCE_PREFIX = `${bigEndian32(SYSTEM_DATABASE)}\x05`
const COUNTERS_ROW = `${bigEndian32(SYSTEM_DATABASE)}\x06`
/** The size charged per script, in addition to its text. */
const ROW_COST = 128
const SHA_DIGITS = /^[0-9a-f]{40}$/i
const SHA_BYTES = 20
const scratchKey = Buffer.from(SCRIPT_PREFIX.padEnd(SCRIPT_PREFIX.length + SHA_BYTES), 'latin1')
/** The last result of scriptRow(). Clients tend to send one script many times in a row. */
let last: { readonly sha: string; readonly key: ByteString | null } = { sha: '', key: null }
/** One row gives one buffer of its text, so that compiledScript() compares it only once. */
const texts = new WeakMap<Buffer, Buffer>()

interface Counters {
  first: number
  next: number
  bytes: number
}

/** The text of a script by its case-insensitive hexadecimal digest; null if it is not stored. */
export function storedScript(context: CommandContext, sha: string): Buffer | null {
  const key = scriptRow(sha)
  if (key === null) return null
  // Only one row is remembered, and the write of an account has used that for the account's row.
  const isRepeated = context.spec.kind === 'write' && context.account === ''
  const row = isRepeated ? context.rows.getRepeated(key) : context.rows.get(key)
  if (row === null) return null
  if (!texts.has(row)) texts.set(row, row.subarray(8))
  return texts.get(row) as Buffer
}

/** Stores the script, unless it is stored already. */
export function storeScript(context: CommandContext, sha: string, text: Buffer): void {
  const key = scriptRow(sha)
  if (key === null || context.rows.get(key) !== null) return
  const counters = readCounters(context)
  while (isFull(counters, text.length)) dropFirst(context, counters)
  const sequence = counters.next++
  counters.bytes += ROW_COST + text.length
  const row = Buffer.allocUnsafe(8 + text.length)
  writeU64(row, 0, sequence)
  text.copy(row, 8)
  context.rows.put(key, row)
  context.rows.put(sequenceRow(sequence), Buffer.from(sha, 'hex'))
  writeCounters(context, counters)
}

/** Removes all stored scripts. */
export function flushScripts(context: CommandContext): void {
  const counters = readCounters(context)
  while (counters.first < counters.next) dropFirst(context, counters)
  writeCounters(context, counters)
}

function isFull({ first, next, bytes }: Counters, size: number): boolean {
  if (first === next) return false
  return next - first >= limits.scripts || bytes + ROW_COST + size > limits.scriptCacheBytes
}

function dropFirst(context: CommandContext, counters: Counters): void {
  const sequence = counters.first++
  const sha = context.rows.get(sequenceRow(sequence))
  context.rows.put(sequenceRow(sequence), null)
  const key = sha === null ? null : scriptRow(sha.toString('hex'))
  const row = key === null ? null : context.rows.get(key)
  if (key === null || row === null) return
  counters.bytes -= ROW_COST + row.length - 8
  context.rows.put(key, null)
}

function readCounters(context: CommandContext): Counters {
  const row = context.rows.get(COUNTERS_ROW)
  if (row === null) return { first: 0, next: 0, bytes: 0 }
  return { first: readU64(row, 0), next: readU64(row, 8), bytes: readU64(row, 16) }
}

function writeCounters(context: CommandContext, { first, next, bytes }: Counters): void {
  const row = Buffer.allocUnsafe(24)
  writeU64(row, 0, first)
  writeU64(row, 8, next)
  writeU64(row, 16, bytes)
  context.rows.put(COUNTERS_ROW, row)
}

function scriptRow(sha: string): ByteString | null {
  if (sha === last.sha) return last.key
  if (!SHA_DIGITS.test(sha)) return null
  scratchKey.write(sha, SCRIPT_PREFIX.length, 'hex')
  last = { sha, key: toByteString(scratchKey) }
  return last.key
}

function sequenceRow(sequence: number): ByteString {
  return SEQUENCE_PREFIX + bigEndian64(sequence)
}
