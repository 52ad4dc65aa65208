/**
 * The decoder of a logical replication stream (D8): its frames, and the messages of pgoutput's version 1 with values in
 * text form. It has no I/O and no state. Results do not refer to the input, whose buffer the caller may reuse.
 */

/** A column that an update has not changed, and whose value is stored out of line. The source does not send it. */
export const UNCHANGED = Symbol('unchanged')

export type StreamValue = string | null | typeof UNCHANGED
export type StreamTuple = readonly StreamValue[]

export interface StreamColumn {
  readonly name: string
  /** Whether it is a part of the replica identity. */
  readonly isKey: boolean
  readonly typeOid: number
  readonly typeModifier: number
}

/** An old tuple has either all columns, or only those of the key and NULL in the others. */
export type StreamChange =
  | { readonly kind: 'insert'; readonly oid: number; readonly row: StreamTuple }
  | {
      readonly kind: 'update'
      readonly oid: number
      readonly old: StreamTuple | null
      readonly row: StreamTuple
    }
  | { readonly kind: 'delete'; readonly oid: number; readonly old: StreamTuple }
  | { readonly kind: 'truncate'; readonly oids: readonly number[]; readonly options: number }

/** Times are microseconds since the year 2000. */
export type DecodedMessage =
  | StreamChange
  | { readonly kind: 'begin'; readonly commitLsn: bigint; readonly time: bigint; readonly xid: number }
  | { readonly kind: 'commit'; readonly commitLsn: bigint; readonly endLsn: bigint; readonly time: bigint }
  | {
      readonly kind: 'relation'
      readonly oid: number
      readonly schema: string
      readonly name: string
      /** The letter of `pg_class.relreplident`. */
      readonly identity: string
      readonly columns: readonly StreamColumn[]
    }
  | { readonly kind: 'type'; readonly oid: number; readonly schema: string; readonly name: string }
  | { readonly kind: 'origin'; readonly lsn: bigint; readonly name: string }
  | {
      readonly kind: 'message'
      readonly isTransactional: boolean
      readonly lsn: bigint
      readonly prefix: string
      readonly content: Buffer
    }

/** A keepalive says that all transactions which commit before its LSN have been sent. */
export type DecodedFrame =
  DecodedMessage | { readonly kind: 'keepalive'; readonly lsn: bigint; readonly needsReply: boolean }

const YEAR_2000_MS = Date.UTC(2000, 0, 1)
/** The tag, two positions and a time. */
const DATA_HEADER_BYTES = 25

/** Decodes the contents of a CopyData message. Throws if they are malformed. */
export function decodeFrame(bytes: Buffer): DecodedFrame {
  const fields = new FieldReader(bytes)
  const tag = fields.letter()
  if (tag === 'w') return decodeMessage(bytes.subarray(DATA_HEADER_BYTES))
  if (tag !== 'k') throw malformed(`a frame of the type "${tag}"`)
  const [lsn] = [fields.uint64(), fields.int64()]
  return { kind: 'keepalive', lsn, needsReply: fields.byte() === 1 }
}

/** Decodes one message of pgoutput. Throws if it is malformed. */
export function decodeMessage(bytes: Buffer): DecodedMessage {
  const fields = new FieldReader(bytes)
  const message = messageIn(fields)
  if (!fields.isAtEnd) throw malformed(`bytes after the end of a ${message.kind} message`)
  return message
}

/** The contents of the CopyData message that confirms `lsn`. */
export function statusFrame(lsn: bigint, nowMs: number, needsReply: boolean): Buffer {
  const bytes = Buffer.alloc(34)
  bytes.write('r')
  for (const at of [1, 9, 17]) bytes.writeBigUInt64BE(lsn, at)
  bytes.writeBigInt64BE(BigInt(nowMs - YEAR_2000_MS) * 1000n, 25)
  bytes[33] = Number(needsReply)
  return bytes
}

function messageIn(fields: FieldReader): DecodedMessage {
  const tag = fields.letter()
  switch (tag) {
    case 'B':
      return { kind: 'begin', commitLsn: fields.uint64(), time: fields.int64(), xid: fields.uint32() }
    case 'C':
      fields.byte()
      return { kind: 'commit', commitLsn: fields.uint64(), endLsn: fields.uint64(), time: fields.int64() }
    case 'R':
      return relationIn(fields)
    case 'Y':
      return { kind: 'type', oid: fields.uint32(), schema: fields.name(), name: fields.name() }
    case 'O':
      return { kind: 'origin', lsn: fields.uint64(), name: fields.name() }
    case 'M': {
      const head = { isTransactional: fields.byte() === 1, lsn: fields.uint64(), prefix: fields.name() }
      return { kind: 'message', ...head, content: Buffer.from(fields.counted()) }
    }
    case 'I':
      return { kind: 'insert', oid: fields.uint32(), row: tupleIn(fields, 'N') }
    case 'U': {
      const oid = fields.uint32()
      const old = fields.nextLetter === 'N' ? null : tupleIn(fields, 'KO')
      return { kind: 'update', oid, old, row: tupleIn(fields, 'N') }
    }
    case 'D':
      return { kind: 'delete', oid: fields.uint32(), old: tupleIn(fields, 'KO') }
    case 'T': {
      const [count, options] = [fields.uint32(), fields.byte()]
      return { kind: 'truncate', oids: repeated(count, () => fields.uint32()), options }
    }
    default:
      throw malformed(`a message of the type "${tag}"`)
  }
}

function relationIn(fields: FieldReader): DecodedMessage {
  const head = { oid: fields.uint32(), schema: fields.name(), name: fields.name(), identity: fields.letter() }
  const columns = repeated(fields.uint16(), () => ({
    isKey: fields.byte() === 1,
    name: fields.name(),
    typeOid: fields.uint32(),
    typeModifier: fields.uint32() | 0,
  }))
  return { kind: 'relation', ...head, columns }
}

function tupleIn(fields: FieldReader, tags: string): StreamTuple {
  const tag = fields.letter()
  if (!tags.includes(tag)) throw malformed(`a tuple of the type "${tag}"`)
  return repeated<StreamValue>(fields.uint16(), () => {
    const form = fields.letter()
    if (form === 't') return fields.text()
    if (form === 'n') return null
    if (form === 'u') return UNCHANGED
    throw malformed(`a value of the type "${form}"`)
  })
}

function repeated<T>(count: number, read: () => T): T[] {
  const items: T[] = []
  while (items.length < count) items.push(read())
  return items
}

function malformed(what: string): Error {
  return new Error(`The replication stream has ${what}`)
}

class FieldReader {
  readonly #bytes: Buffer
  #at = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length
  }

  get nextLetter(): string {
    return String.fromCharCode(this.#bytes[this.#at] ?? 0)
  }

  byte(): number {
    return this.#bytes[this.#skip(1)] as number
  }

  letter(): string {
    return String.fromCharCode(this.byte())
  }

  uint16(): number {
    return this.#bytes.readUInt16BE(this.#skip(2))
  }

  uint32(): number {
    return this.#bytes.readUInt32BE(this.#skip(4))
  }

  uint64(): bigint {
    return this.#bytes.readBigUInt64BE(this.#skip(8))
  }

  int64(): bigint {
    return this.#bytes.readBigInt64BE(this.#skip(8))
  }

  /** A string that ends with a zero byte. */
  name(): string {
    const end = this.#bytes.indexOf(0, this.#at)
    if (end < 0) throw malformed('a truncated message')
    return this.#bytes.toString('utf8', this.#skip(end + 1 - this.#at), end)
  }

  /** Bytes that follow their length. */
  counted(): Buffer {
    return this.#bytes.subarray(this.#skip(this.uint32()), this.#at)
  }

  text(): string {
    return this.#bytes.toString('utf8', this.#skip(this.uint32()), this.#at)
  }

  /** Returns the offset of the skipped bytes. */
  #skip(length: number): number {
    this.#at += length
    if (this.#at > this.#bytes.length) throw malformed('a truncated message')
    return this.#at - length
  }
}
