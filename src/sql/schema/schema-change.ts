/**
 * Schema changes as commands carry them: the new definitions, and the preconditions under which they are valid (Q5).
 */

import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Definitions, NamespaceDefinition, TableDefinition } from './definition.ts'
import { decodeNamespace, decodeTable, encodeNamespace, encodeTable } from './definition-codec.ts'
import { decodeObject, encodeObject } from './object-codec.ts'
import type { SchemaObject } from './objects.ts'
import type { SchemaLimit } from './schema-usage.ts'

export interface NamespaceReplacement {
  readonly name: string
  /** The expected revision; 0 if the namespace must not exist. */
  readonly before: number
  /** Null drops the namespace, which must be empty by then. */
  readonly after: NamespaceDefinition | null
}

export interface TableReplacement {
  /** 0 = a new table. */
  readonly id: number
  /** The expected schema version. */
  readonly before: number
  /** Null drops the table. The id and times are assigned when the change is applied. */
  readonly after: TableDefinition | null
  /** Truncates the table atomically, by giving it a new id. */
  readonly isEmptied: boolean
  /** A precondition: the table must have no rows. */
  readonly isEmpty: boolean
  /** D1: set by TRUNCATE, to the bits of TRUNCATION. From cluster version 18 on. */
  readonly truncation?: number
  /** D4: set in a commit that has copied the table's rows to its new id. From cluster version 18 on. */
  readonly rewrite?: RewriteKind
}

/** The options of TRUNCATE, as pgoutput numbers them. */
export const TRUNCATION = { cascade: 1, restartIdentity: 2 } as const

/** Whether the transaction has also changed rows of the table. Indexes into this list are stored. */
const REWRITE_KINDS = [undefined, 'alone', 'with writes'] as const
export type RewriteKind = NonNullable<(typeof REWRITE_KINDS)[number]>

/** Whether it creates a table whose query or policies can use other tables, whose versions do not show that. */
export function isNewWithQueries({ id, after }: TableReplacement): boolean {
  return id === 0 && (after?.materialized ?? after?.rowSecurity) !== undefined
}

export interface ObjectReplacement {
  readonly oid: number
  /** Null drops the object. */
  readonly after: SchemaObject | null
}

export interface SchemaChange {
  readonly namespaces: readonly NamespaceReplacement[]
  readonly tables: readonly TableReplacement[]
  /** Requires `epoch`. */
  readonly objects?: readonly ObjectReplacement[]
  /**
   * From cluster version 12 on: the epoch of the schema that the change was planned with. A change of objects
   * requires that nothing has changed since, and any other change that no object has. Dependencies, names and new OIDs
   * that the gateway node has checked therefore still hold at apply.
   */
  readonly epoch?: number
  /**
   * M8: set if the meta group has already made the change, with these counters as a result. A shard then follows it
   * without preconditions or limits. Only catalog records encode it.
   */
  readonly recorded?: Readonly<Record<'epoch' | 'objectEpoch' | 'rulesEpoch' | 'nextOid', number>>
}

const NOTHING = Buffer.alloc(0)

const LIMIT_NAMES: Readonly<Record<SchemaLimit, string>> = {
  sqlNamespaces: 'namespaces in the cluster',
  sqlTables: 'tables in the cluster',
  sqlSchemaBytes: 'bytes in schema definitions',
  sqlObjects: 'databases, views, sequences and types in the cluster',
  sqlTemporaryObjects: 'temporary objects in the cluster',
  sqlTemporarySchemaBytes: 'bytes in the definitions of temporary objects',
}

export function limitFailure(limit: SchemaLimit, definitions: Definitions): SqlFailure {
  return schemaLimit(limitName(limit, definitions), limit)
}

/** `what` says what the limit counts. */
export function schemaLimit(what: string, limit: keyof typeof limits, at = -1): SqlFailure {
  return new SqlFailure('SCHEMA_LIMIT', [what, `${limits[limit]}`, limit], at)
}

/** M7: it explains why a sharded cluster reaches the limit on bytes with a smaller schema. */
export function limitName(limit: SchemaLimit, { copies }: Definitions): string {
  const hasCopies = limit === 'sqlSchemaBytes' && copies > 1
  return LIMIT_NAMES[limit] + (hasCopies ? `, counting the copy in each of the ${copies} Raft groups` : '')
}

/** Why a change was refused. 'again' means that its preconditions no longer hold (Q5). */
export type SchemaRefusal = 'again' | SchemaLimit

export function encodeSchemaChange({ namespaces, tables, objects = [], epoch }: SchemaChange): Buffer {
  const writer = new ByteWriter()
  writer.list(namespaces, ({ name, before, after }) => {
    writer.text(name)
    writer.u32(before)
    writer.bytes(after === null ? NOTHING : encodeNamespace(after))
  })
  writer.list(tables, ({ id, before, after, isEmptied, isEmpty, truncation, rewrite }) => {
    writer.u32(id)
    writer.u32(before)
    const truncated = truncation === undefined ? 0 : 4 | (truncation << 3)
    writer.u8((isEmptied ? 1 : 0) | (isEmpty ? 2 : 0) | truncated | (REWRITE_KINDS.indexOf(rewrite) << 5))
    writer.bytes(after === null ? NOTHING : encodeTable(after))
  })
  if (epoch === undefined) return writer.finish()
  writer.u64(epoch)
  writer.list(objects, ({ oid, after }) => {
    writer.u32(oid)
    writer.bytes(after === null ? NOTHING : encodeObject(after))
  })
  return writer.finish()
}

export function decodeSchemaChange(bytes: Buffer): SchemaChange {
  const reader = new ByteReader(bytes)
  const namespaces = reader.list(() => {
    const [name, before, after] = [reader.text(), reader.u32(), reader.bytes()]
    return { name, before, after: after.length === 0 ? null : decodeNamespace(after) }
  })
  const tables = reader.list(() => {
    const [id, before, flags, after] = [reader.u32(), reader.u32(), reader.u8(), reader.bytes()]
    const isEmptied = (flags & 1) !== 0
    const rewrite = REWRITE_KINDS[flags >> 5]
    return {
      id,
      before,
      after: after.length === 0 ? null : decodeTable(after),
      isEmptied,
      isEmpty: (flags & 2) !== 0,
      ...((flags & 4) !== 0 && { truncation: (flags >> 3) & 3 }),
      ...(rewrite && { rewrite }),
    }
  })
  const rest = reader.rest()
  return rest.length === 0 ? { namespaces, tables } : { namespaces, tables, ...decodeObjects(rest) }
}

function decodeObjects(bytes: Buffer): Pick<SchemaChange, 'epoch' | 'objects'> {
  const reader = new ByteReader(bytes)
  const epoch = reader.u64()
  const objects = reader.list(() => {
    const [oid, after] = [reader.u32(), reader.bytes()]
    return { oid, after: after.length === 0 ? null : decodeObject(after) }
  })
  reader.end()
  return { epoch, objects }
}
