/**
 * The reply to a write plan that has a results section (codec.ts). Replicas store it for repeats of the request, so the
 * encoding is permanent. It is an array of one bulk string:
 *
 *   list   for each statement the number of changed rows: u8, or 255 and u32
 *   bytes  the memo of the request
 *   u8 1   followed by the rows of each result query; u8 0 when they are too large to be stored
 *   list   from cluster version 18, if it has a memo and has drawn: the OID and the last value of each sequence
 */

import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { limits } from '../../protocol/limits.ts'
import type { Integer, Value } from '../types/value.ts'
import { readValue, writeValue } from '../types/value-codec.ts'
import { readOptional, writeOptional } from './codec.ts'

export type ResultRows = readonly (readonly Value[])[]

export interface ResultsReply {
  readonly counts: readonly number[]
  readonly memo: Buffer
  /** One for each result query. Null when the reply would be too large to be stored. */
  readonly results: readonly ResultRows[] | null
  readonly drawn?: ReadonlyMap<number, Integer>
}

export const NO_MEMO: Buffer = Buffer.alloc(0)

const HEAD = '*1\r\n$'
const [ARRAY, NEWLINE] = [0x2a, 0x0a] as const
const LINE_END = Buffer.from('\r\n')
const LONG_COUNT = 255

/** Leaves the rows out if the reply is too large to be stored. Only a reply with `drawn` may then keep its memo. */
export function encodeResultsReply(reply: ResultsReply): Buffer {
  const stored = wholeResultsReply(reply) ?? (reply.drawn && wholeResultsReply({ ...reply, results: null }))
  return stored ?? encode({ counts: reply.counts, memo: NO_MEMO, results: null })
}

/** The row limit of a command leaves room for only a few counts in the long form. */
export function mostCountBytes(statements: number): number {
  return statements + 4 * Math.min(statements, Math.floor(limits.sqlCommitRows / LONG_COUNT))
}

/** Null: it would be too large to be stored. */
export function wholeResultsReply(reply: ResultsReply): Buffer | null {
  let least = reply.memo.length
  for (const rows of reply.results ?? []) least += leastBytes(rows)
  if (least > limits.keptReplyBytes) return null
  const bytes = encode(reply)
  return bytes.length <= limits.keptReplyBytes ? bytes : null
}

function encode({ counts, memo, results, drawn }: ResultsReply): Buffer {
  const writer = new ByteWriter()
  writer.list(counts, (count) => {
    writer.u8(Math.min(count, LONG_COUNT))
    if (count >= LONG_COUNT) writer.u32(count)
  })
  writer.bytes(memo)
  writeOptional(writer, results, (all) => writer.list(all, (rows) => writeRows(writer, rows)))
  if (drawn?.size)
    writer.list([...drawn], ([oid, value]) => {
      writer.u32(oid)
      writeValue(writer, value)
    })
  const body = writer.finish()
  return Buffer.concat([Buffer.from(`${HEAD}${body.length}\r\n`, 'latin1'), body, LINE_END])
}

/** Returns null for the other replies of a write plan, none of which is an array. */
export function decodeResultsReply(reply: Buffer): ResultsReply | null {
  if (reply[0] !== ARRAY) return null
  const reader = new ByteReader(reply.subarray(reply.indexOf(NEWLINE, HEAD.length) + 1, -2))
  return {
    counts: reader.list(() => {
      const count = reader.u8()
      return count === LONG_COUNT ? reader.u32() : count
    }),
    memo: reader.bytes(),
    results: readOptional(reader, () => reader.list(() => readRows(reader))),
    drawn: new Map(reader.isAtEnd ? [] : reader.list(() => [reader.u32(), readValue(reader) as Integer])),
  }
}

/** A lower bound on the encoded size of the rows. It stops counting above the size that can be stored. */
export function leastBytes(rows: ResultRows): number {
  let bytes = 0
  for (const row of rows) {
    for (const value of row) bytes += 1 + lengthOf(value)
    if (bytes > limits.keptReplyBytes) break
  }
  return bytes
}

/** The characters, bytes or numbers in a value; 0 for types of a fixed size. */
export function lengthOf(value: Value): number {
  return typeof value === 'string' || ArrayBuffer.isView(value) ? value.length : 0
}

export function writeRows(writer: ByteWriter, rows: ResultRows): void {
  writer.u32(rows[0]?.length ?? 0)
  writer.list(rows, (row) => {
    for (const value of row) writeValue(writer, value)
  })
}

export function readRows(reader: ByteReader): ResultRows {
  const length = reader.u32()
  return reader.list(() => {
    const row: Value[] = []
    while (row.length < length) row.push(readValue(reader))
    return row
  })
}
