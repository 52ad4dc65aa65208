/** The messages of a replication stream, as far as a simulated subscriber needs them. */

import { ByteReader } from '../../../lib/byte-reader.ts'
import { Violation } from '../violation.ts'

export type SentTuple = readonly (string | null)[]

export interface SentRelation {
  readonly kind: 'relation'
  readonly oid: number
  readonly name: string
  /** Its old rows have all columns. */
  readonly isWhole: boolean
  readonly columns: readonly string[]
}

/** An update that keeps the key has its new row as `old`. TRUNCATE has neither. */
export interface SentChange {
  readonly kind: 'insert' | 'update' | 'delete' | 'truncate'
  readonly oids: readonly number[]
  readonly old: SentTuple | null
  readonly row: SentTuple | null
}

export type SentMessage =
  | SentRelation
  | SentChange
  | { readonly kind: 'begin'; readonly xid: number }
  | { readonly kind: 'commit'; readonly position: number }
  | { readonly kind: 'keepalive'; readonly position: number }
  | { readonly kind: 'message'; readonly content: string }

/** A tag, two positions and a time. */
const DATA_HEADER_BYTES = 25

/** Reads the contents of a CopyData message. */
export function readStreamFrame(bytes: Buffer): SentMessage {
  if (bytes.toString('latin1', 0, 1) === 'w') return readStreamMessage(bytes.subarray(DATA_HEADER_BYTES))
  return { kind: 'keepalive', position: Number(bytes.readBigUInt64BE(1)) }
}

/** Reads a message of pgoutput. */
export function readStreamMessage(bytes: Buffer): SentMessage {
  const reader = new ByteReader(bytes)
  const letter = (): string => String.fromCharCode(reader.u8())
  const int = (size: number): number => reader.raw(size).readUIntBE(0, size)
  const name = (): string => `${reader.raw(bytes.indexOf(0, reader.offset) - reader.offset + 1)}`.slice(0, -1)
  const many = <T>(length: number, read: () => T): T[] => Array.from({ length }, read)
  const tuple = (): SentTuple => {
    letter()
    return many(int(2), () => (letter() === 't' ? `${reader.raw(int(4))}` : null))
  }
  const tag = letter()
  switch (tag) {
    case 'B':
      return { kind: 'begin', xid: bytes.readUInt32BE(17) }
    case 'C':
      return { kind: 'commit', position: Number(bytes.readBigUInt64BE(10)) }
    case 'M':
      reader.raw(9)
      name()
      return { kind: 'message', content: `${reader.raw(int(4))}` }
    case 'R': {
      const [oid, _schema, table, identity] = [int(4), name(), name(), letter()]
      const columns = many(int(2), () => [int(1), name(), reader.raw(8)] as const).map(([, column]) => column)
      return { kind: 'relation', oid, name: table, isWhole: identity === 'f', columns }
    }
    case 'T': {
      const [count, _options] = [int(4), int(1)]
      return { kind: 'truncate', oids: many(count, () => int(4)), old: null, row: null }
    }
    case 'I':
      return { kind: 'insert', oids: [int(4)], old: null, row: tuple() }
    case 'D':
      return { kind: 'delete', oids: [int(4)], old: tuple(), row: null }
    case 'U': {
      const [oid, old] = [int(4), tuple()]
      return { kind: 'update', oids: [oid], old, row: reader.isAtEnd ? old : tuple() }
    }
    default:
      throw new Violation(`Unexpected message ${tag} in a stream`)
  }
}
