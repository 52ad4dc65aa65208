/** Codec of the `draw` command (P6): what a query did to sequences, and the counters that the command found. */

import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { bulkReply } from '../../protocol/reply.ts'
import type { SequenceCounter } from '../expression/sequence-access.ts'
import { BIGINT } from '../schema/field-codec.ts'
import { readOptional, writeOptional } from './codec.ts'

/** The flags of an encoded counter. */
const IS_CALLED = 1
const HAS_GENERATION = 2

const LINE_FEED = 0x0a

export interface SequenceDraw {
  readonly oid: number
  /** The encoded definition. If it has changed, the statement must be planned again. */
  readonly definition: Buffer
  /** The command changes nothing unless each expected counter is current, with its generation if it has one. */
  readonly expected: SequenceCounter | null
  /** Replaces the counter. Otherwise it advances by `count` values, or to its end. */
  readonly replacement: SequenceCounter | null
  readonly count: number
}

export interface DrawReply {
  readonly isApplied: boolean
  /** The counters before the command, in the order of the request. */
  readonly counters: readonly SequenceCounter[]
}

export function encodeDraws(draws: readonly SequenceDraw[]): Buffer {
  const writer = new ByteWriter()
  writer.list(draws, ({ oid, definition, expected, replacement, count }) => {
    writer.u32(oid)
    writer.bytes(definition)
    for (const counter of [expected, replacement])
      writeOptional(writer, counter, (one) => writeCounter(writer, one))
    writer.u32(count)
  })
  return writer.finish()
}

export function decodeDraws(bytes: Buffer): readonly SequenceDraw[] {
  const reader = new ByteReader(bytes)
  return reader.list(() => ({
    oid: reader.u32(),
    definition: reader.bytes(),
    expected: readOptional(reader, () => readCounter(reader)),
    replacement: readOptional(reader, () => readCounter(reader)),
    count: reader.u32(),
  }))
}

export function encodeDrawReply({ isApplied, counters }: DrawReply): Buffer {
  const writer = new ByteWriter()
  writer.u8(isApplied ? 1 : 0)
  writer.list(counters, (counter) => writeCounter(writer, counter))
  return bulkReply(writer.finish())
}

export function decodeDrawReply(reply: Buffer): DrawReply {
  const reader = new ByteReader(reply, reply.indexOf(LINE_FEED) + 1, reply.length - 2)
  return { isApplied: reader.u8() === 1, counters: reader.list(() => readCounter(reader)) }
}

export function writeCounter(writer: ByteWriter, { value, isCalled, generation }: SequenceCounter): void {
  BIGINT.write(writer, value)
  writer.u8((isCalled ? IS_CALLED : 0) | (generation === undefined ? 0 : HAS_GENERATION))
  if (generation !== undefined) writer.u32(generation)
}

export function readCounter(reader: ByteReader): SequenceCounter {
  const value = BIGINT.read(reader)
  const flags = reader.u8()
  const counter = { value, isCalled: (flags & IS_CALLED) !== 0 }
  return flags & HAS_GENERATION ? { ...counter, generation: reader.u32() } : counter
}

/** False if the counter is only read. */
export function changesCounter({ replacement, count }: Pick<SequenceDraw, 'replacement' | 'count'>): boolean {
  return replacement !== null || count > 0
}
