/** Codec of the schema section of the `commit` command (P21). */

import type { KvIdempotency } from '../../protocol/kv.ts'
import { decodeIdempotency, encodeIdempotency } from '../../protocol/once.ts'
import type { SequenceCounter } from '../expression/sequence-access.ts'
import { readOptional, writeOptional } from '../write-format/codec.ts'
import { encodeSection, sectionReader } from '../write-format/commit-request.ts'
import { readCounter, writeCounter } from '../write-format/draw-request.ts'
import type { Definitions } from './definition.ts'
import { decodeSchemaChange, encodeSchemaChange, type SchemaChange } from './schema-change.ts'

export interface SchemaCommit {
  /** Its definitions have their OIDs and table ids, which were reserved. It has no epoch, because locks protect it. */
  readonly change: Omit<SchemaChange, 'epoch'>
  /** By OID: the counters of the sequences that the transaction created or restarted. */
  readonly counters: readonly (readonly [number, SequenceCounter])[]
  /** The audit note of each statement. */
  readonly notes: readonly Buffer[]
  /** For a transaction that is one statement of a request with an idempotency key. */
  readonly idempotency: KvIdempotency | null
}

export function encodeSchemaCommit({ change, counters, notes, idempotency }: SchemaCommit): Buffer {
  return encodeSection('schema', (writer) => {
    writer.bytes(encodeSchemaChange({ ...change, epoch: 0 }))
    writer.list(counters, ([oid, counter]) => {
      writer.u32(oid)
      writeCounter(writer, counter)
    })
    writer.list(notes, (note) => writer.bytes(note))
    writeOptional(writer, idempotency, (key) => writer.bytes(encodeIdempotency(key)))
  })
}

export function decodeSchemaCommit(section: Buffer): SchemaCommit {
  const reader = sectionReader(section)
  const { epoch: _, ...change } = decodeSchemaChange(reader.bytes())
  const counters = reader.list(() => [reader.u32(), readCounter(reader)] as const)
  const notes = reader.list(() => reader.bytes())
  const idempotency = readOptional(reader, () => decodeIdempotency(reader.bytes()))
  reader.end()
  return { change, counters, notes, idempotency }
}

/**
 * Adapts the change of a draft to what can happen to a table despite its exclusive lock. A pending change can end,
 * which does not matter if the table is dropped. And an index that the transaction began to build and then abandoned
 * is listed as dropped, and must stay listed until its entries are removed.
 */
export function rebased(change: SchemaChange, definitions: Definitions): SchemaChange {
  const tables = change.tables.map((replacement) => {
    const { id, after } = replacement
    const table = definitions.tableById(id)
    if (table === null) return replacement
    if (after === null) return { ...replacement, before: table.version }
    const abandoned = table.indexes.filter(
      (index) =>
        after.id === id && index.state === 'dropped' && after.indexes.every((own) => own.id !== index.id),
    )
    if (abandoned.length === 0) return replacement
    return { ...replacement, after: { ...after, indexes: [...after.indexes, ...abandoned] } }
  })
  return { ...change, tables }
}
