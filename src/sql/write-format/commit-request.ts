/**
 * Codec of the `commit` command (P11). The first argument is the header of a write plan. Each further one is a section,
 * whose first byte is its kind. Sections are applied in the order of the arguments.
 */

import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { type Meter, RECORD_TOKENS } from '../../protocol/cost-meter.ts'
import type { KvIdempotency } from '../../protocol/kv.ts'
import { decodeIdempotency, encodeIdempotency } from '../../protocol/once.ts'
import type { StorageKeyRange } from '../rows/storage-keys.ts'

/** These numbers are stored, and must never change. */
export const SECTIONS = {
  reads: 1,
  schema: 2,
  rows: 3,
  notifications: 4,
  answer: 5,
  privateTable: 6,
  finalInsert: 7,
  layer: 8,
  messages: 9,
  keyChanges: 10,
} as const

export interface CommittedRow {
  /** The primary key. That of a new row in a table without one is provisional. */
  readonly key: ByteString
  /** The `_seq` of the version that it replaces; 0 for a new row. */
  readonly replacedSeq: number
  /** The encoded row, with a provisional `_seq`; null if it is deleted. */
  readonly bytes: Buffer | null
}

export interface CommittedTable {
  readonly table: number
  readonly rows: readonly CommittedRow[]
  /** P12: uncommitted versions of rows that have lost a key, to which committed rows may still refer. */
  readonly lost: readonly KeyedRow[]
  /** D3: the rows of a logged table that were inserted and deleted again. From cluster version 18 on. */
  readonly discarded?: readonly KeyedRow[]
}

interface KeyedRow {
  readonly key: ByteString
  readonly bytes: Buffer
}

/** D1: a message of pg_logical_emit_message(). */
export interface LogicalMessage {
  /** The OID of the database whose slots get it. */
  readonly database: number
  readonly prefix: string
  readonly content: Buffer
}

/** P23: a table whose rows were all staged. The schema section gives it its definition. */
export interface CommittedPrivateTable {
  readonly table: number
  readonly rows: number
}

/** L6: what a layer changes in one table. */
export interface LayeredTable {
  readonly table: number
  readonly insertedRows: number
  readonly deletedRows: number
  /** These include the other two. */
  readonly changedRows: number
  /** The primary key and `_seq` of one of the rows that it replaces, if there are any. */
  readonly replaced: { readonly key: ByteString; readonly seq: number } | null
  /** Of the sources of topics that its messages were built for. */
  readonly routesChecksum: number
  /** L14: the layer has its entries for the replication log. */
  readonly isLogged: boolean
}

export interface StagedLayer {
  readonly id: ByteString
  readonly blocks: number
  /** How many provisional `_seq` values its records use. */
  readonly seqCount: number
  /** L14: the size of its chunks for the replication log. */
  readonly logBytes: number
  readonly tables: readonly LayeredTable[]
}

/** P17: what a serializable transaction has read of one table. */
export interface TableReads {
  readonly table: number
  /** The last `_seq` of its snapshot. */
  readonly seq: number
  /** Ranges of rows and index entries, sorted and disjoint. Null stands for the whole table. */
  readonly ranges: readonly StorageKeyRange[] | null
}

/** R13: the reply that repeats of an HTTP request get. */
export interface CommittedAnswer {
  readonly idempotency: KvIdempotency
  readonly reply: Buffer
}

const NOTHING = Buffer.alloc(0)

export function encodeSection(
  kind: keyof typeof SECTIONS,
  write: (writer: ByteWriter) => void,
  memory?: Buffer,
): Buffer {
  const writer = new ByteWriter(memory)
  writer.u8(SECTIONS[kind])
  write(writer)
  return writer.finish()
}

export function sectionReader(section: Buffer): ByteReader {
  return new ByteReader(section, 1)
}

/** The lengths and the `_seq` of a row. The head of its section takes less. */
const FRAMING_BYTES = 16

export function encodeCommittedTable(
  { table, rows, lost, discarded = [] }: CommittedTable,
  meter?: Meter,
): Buffer {
  // A buffer that grows would copy the rows of a large commit several times.
  const size = rows.reduce(
    (sum, { key, bytes }) => sum + FRAMING_BYTES + key.length + (bytes?.length ?? 0),
    FRAMING_BYTES,
  )
  const write = (writer: ByteWriter): void => {
    writer.u32(table)
    writer.list(rows, ({ key, replacedSeq, bytes }) => {
      writer.byteString(key)
      writer.u64(replacedSeq)
      writer.bytes(bytes ?? NOTHING)
      meter?.progress?.(RECORD_TOKENS)
    })
    for (const list of discarded.length > 0 ? [lost, discarded] : lost.length > 0 ? [lost] : [])
      writer.list(list, ({ key, bytes }) => {
        writer.byteString(key)
        writer.bytes(bytes)
      })
  }
  return encodeSection('rows', write, Buffer.allocUnsafe(size))
}

export function readCommittedTable(reader: ByteReader): CommittedTable {
  const table = reader.u32()
  const rows = reader.list(() => {
    const [key, replacedSeq, bytes] = [reader.byteString(), reader.u64(), reader.bytes()]
    return { key, replacedSeq, bytes: bytes.length === 0 ? null : bytes }
  })
  const optionalRows = (): KeyedRow[] =>
    reader.isAtEnd ? [] : reader.list(() => ({ key: reader.byteString(), bytes: reader.bytes() }))
  const [lost, discarded] = [optionalRows(), optionalRows()]
  return { table, rows, lost, ...(discarded.length > 0 && { discarded }) }
}

export function encodePrivateTable({ table, rows }: CommittedPrivateTable): Buffer {
  return encodeSection('privateTable', (writer) => {
    writer.u32(table)
    writer.u64(rows)
  })
}

export function readPrivateTable(reader: ByteReader): CommittedPrivateTable {
  return { table: reader.u32(), rows: reader.u64() }
}

/** This section must follow all that read or change tables. */
export function encodeLayer({ id, blocks, seqCount, logBytes, tables }: StagedLayer): Buffer {
  return encodeSection('layer', (writer) => {
    writer.byteString(id)
    writer.u64(blocks)
    writer.u64(seqCount)
    writer.u64(logBytes)
    writer.list(
      tables,
      ({ table, insertedRows, deletedRows, changedRows, replaced, routesChecksum, isLogged }) => {
        writer.u32(table)
        writer.u32(routesChecksum)
        writer.u8(Number(isLogged))
        for (const count of [insertedRows, deletedRows, changedRows]) writer.u64(count)
        writer.u8(Number(replaced !== null))
        if (replaced === null) return
        writer.byteString(replaced.key)
        writer.u64(replaced.seq)
      },
    )
  })
}

export function readLayer(reader: ByteReader): StagedLayer {
  return {
    id: reader.byteString(),
    blocks: reader.u64(),
    seqCount: reader.u64(),
    logBytes: reader.u64(),
    tables: reader.list(() => ({
      table: reader.u32(),
      routesChecksum: reader.u32(),
      isLogged: reader.u8() === 1,
      insertedRows: reader.u64(),
      deletedRows: reader.u64(),
      changedRows: reader.u64(),
      replaced: reader.u8() === 0 ? null : { key: reader.byteString(), seq: reader.u64() },
    })),
  }
}

export function encodeMessages(messages: readonly LogicalMessage[]): Buffer {
  return encodeSection('messages', (writer) =>
    writer.list(messages, ({ database, prefix, content }) => {
      writer.u32(database)
      writer.text(prefix)
      writer.bytes(content)
    }),
  )
}

export function readMessages(reader: ByteReader): readonly LogicalMessage[] {
  return reader.list(() => ({ database: reader.u32(), prefix: reader.text(), content: reader.bytes() }))
}

/** P15: the tables in which a primary key was changed. The rows alone show that only as a delete and an insert. */
export function encodeKeyChanges(tables: readonly number[]): Buffer {
  return encodeSection('keyChanges', (writer) => writer.list(tables, (id) => writer.u32(id)))
}

export function readKeyChanges(reader: ByteReader): readonly number[] {
  return reader.list(() => reader.u32())
}

export function encodeTableReads({ table, seq, ranges }: TableReads): Buffer {
  return encodeSection('reads', (writer) => {
    writer.u32(table)
    writer.u64(seq)
    writer.list(ranges ?? [], ({ from, to }) => {
      writer.byteString(from)
      writer.byteString(to)
    })
  })
}

export function readTableReads(reader: ByteReader): TableReads {
  const [table, seq] = [reader.u32(), reader.u64()]
  const ranges = reader.list(() => ({ from: reader.byteString(), to: reader.byteString() }))
  return { table, seq, ranges: ranges.length === 0 ? null : ranges }
}

export function encodeAnswer({ idempotency, reply }: CommittedAnswer): Buffer {
  return encodeSection('answer', (writer) => {
    writer.bytes(encodeIdempotency(idempotency))
    writer.bytes(reply)
  })
}

/** F6: `args` are those of a command with one write plan. This section must be the last. */
export function encodeFinalInsert(args: readonly Buffer[]): Buffer {
  return encodeSection('finalInsert', (writer) => writer.list(args, (arg) => writer.bytes(arg)))
}

export function readFinalInsert(reader: ByteReader): readonly Buffer[] {
  return reader.list(() => reader.bytes())
}

export function readAnswer(reader: ByteReader): CommittedAnswer {
  return { idempotency: decodeIdempotency(reader.bytes()), reply: reader.bytes() }
}
