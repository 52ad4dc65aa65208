/** Definition codec: encodes namespace and table definitions for commands and for the saved state. */

import { assert, must } from '../../lib/assert.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { unpooledCopy } from '../../lib/bytes.ts'
import { readExpression, writeExpression } from '../expression/codec.ts'
import type { TypeIdentity } from '../types/sql-type.ts'
import { readType, writeType } from '../types/type-codec.ts'
import { readValue, writeValue } from '../types/value-codec.ts'
import type { Access, ColumnGrants, Grant } from './access.ts'
import {
  ACCESS_LEVELS,
  type CheckDefinition,
  COMPRESSIONS,
  type ColumnDefinition,
  type Compression,
  type DomainConstraint,
  type ForeignKeyDefinition,
  foreignKeysOf,
  type IndexDefinition,
  type IndexKeyDefinition,
  isOwned,
  type Materialization,
  type NamespaceDefinition,
  type SourceReference,
  type StoredExpression,
  type TableDefinition,
  type TableOptions,
  type TriggerDefinition,
  withForeignKeys,
  withoutPending,
} from './definition.ts'
import {
  COLUMN_COMPRESSIONS,
  COLUMN_STORAGES,
  type ColumnTuning,
  EXCLUSION_OPERATORS,
  type GatewayExpression,
  type GatewayTraits,
  type IndexTuning,
  KEY_ACTIONS,
  KEY_TIMINGS,
  type TableTuning,
  TOKEN_EXTRACTORS,
  TRIGGER_EVENTS,
  TRIGGER_MODES,
  VECTOR_METRICS,
} from './definition-parts.ts'
import {
  BOOLEAN,
  COLLATION,
  DEPENDENCY,
  DIALECT,
  type FieldCodec,
  LOCALE,
  listOf,
  oneOf,
  readFields,
  readFieldsInto,
  recordOf,
  STRING,
  type TaggedFields,
  TYPE,
  U32,
  writeFields,
} from './field-codec.ts'
import type { RoutineSetting } from './objects.ts'
import { PARTITION_LINK, PARTITIONING } from './partition-codec.ts'
import { CONDITION, ROW_SECURITY } from './policy-codec.ts'
import { TRAINED_CELLS } from './trained-cells.ts'

const FORMAT = 1
/** For tables whose rows have owners: FORMAT, followed by the table kind and the TTL fields. */
const OWNED_FORMAT = 2
/** A table with a pending change: both of its definitions. Used from cluster version 10 on. */
const PENDING_FORMAT = 3
/** A definition in FORMAT or OWNED_FORMAT, followed by its optional fields. Used from cluster version 12 on. */
const EXTENDED_FORMAT = 4
/** Flags of a column. */
const NULLABLE = 1
const BOUNDED = 2
const ALWAYS_GENERATED = 4
/** Indexes into these lists are stored, so their order must never change. */
const KINDS: readonly TableDefinition['kind'][] = ['shared', 'user', 'stream']
const COMPRESSION_CODES: readonly Compression[] = ['', ...COMPRESSIONS]
const INDEX_STATES: readonly IndexDefinition['state'][] = [
  'filling',
  'ready',
  'failed',
  'dropped',
  'computing',
]
const CHECK_STATES: readonly CheckDefinition['state'][] = ['checking', 'ready', 'failed', 'not valid']

const REFERENCE = recordOf<SourceReference>({
  at: [1, U32],
  column: [2, U32],
  oid: [3, U32],
  type: [4, TYPE],
  field: [5, U32],
})
const STORED_FIELDS: TaggedFields<StoredExpression> = {
  source: [1, STRING, 'note'],
  dependsOn: [2, listOf(DEPENDENCY), 'note'],
  references: [3, listOf(REFERENCE), 'note'],
  gateway: [
    4,
    recordOf<GatewayTraits>({
      author: [1, U32],
      isMutable: [2, BOOLEAN],
      path: [3, listOf(U32)],
      collation: [4, COLLATION],
    }),
  ],
  clusterVersion: [5, U32, 'note'],
}
export const STORED: FieldCodec<StoredExpression> = {
  write: (writer, stored) => {
    writeStored(writer, stored)
    writeFields(writer, stored, STORED_FIELDS)
  },
  read: (reader) => readFieldsInto(reader, STORED_FIELDS, must(readStored(reader), 'expression')),
}
const INDEX_KEY = recordOf<IndexKeyDefinition>({
  isDescending: [1, BOOLEAN],
  isNullsFirst: [2, BOOLEAN],
  order: [9, STRING],
  expression: [3, STORED],
  collation: [8, COLLATION],
})

/** Tags below 8 are reserved for fields that several kinds of definitions have. */
const DESCRIBED = { dialect: [1, DIALECT, 'note'], comment: [2, STRING, 'note'] } as const
const NUMBERED = { ...DESCRIBED, oid: [3, U32, 'note'] } as const
export const GRANT = recordOf<Grant>({
  grantee: [1, U32],
  grantor: [2, U32],
  privileges: [3, U32],
  options: [4, U32],
})
const COLUMN_GRANTS = recordOf<ColumnGrants>({ column: [1, U32], grants: [2, listOf(GRANT)] })
export const ACCESS = recordOf<Access>({
  owner: [1, U32],
  grants: [2, listOf(GRANT)],
  columns: [3, listOf(COLUMN_GRANTS)],
})
export const SETTING = { name: [1, STRING], value: [2, STRING] } as const
export const SETTINGS = listOf(recordOf<RoutineSetting>(SETTING))
const NAMESPACE_FIELDS: TaggedFields<NamespaceDefinition> = {
  ...NUMBERED,
  isDropped: [8, BOOLEAN],
  access: [9, ACCESS],
  databaseAccess: [10, ACCESS],
  databaseLocale: [12, LOCALE],
  clusterSettings: [11, SETTINGS],
}
const FOREIGN_KEY = recordOf<ForeignKeyDefinition>({
  ...NUMBERED,
  name: [8, STRING],
  columns: [9, listOf(U32)],
  parent: [10, U32],
  parentColumns: [11, listOf(U32)],
  parentIndex: [12, U32],
  isMatchFull: [13, BOOLEAN],
  onUpdate: [14, oneOf(KEY_ACTIONS)],
  onDelete: [15, oneOf(KEY_ACTIONS)],
  deleteColumns: [16, listOf(U32)],
  timing: [17, oneOf(KEY_TIMINGS)],
  state: [18, oneOf(['checking', 'ready', 'not valid'])],
  inheritedFrom: [19, U32],
})
const GATEWAY_EXPRESSION = recordOf<GatewayExpression>({
  source: [1, STRING],
  dependsOn: [2, listOf(DEPENDENCY)],
  references: [3, listOf(REFERENCE)],
})
export const TRIGGER = recordOf<TriggerDefinition>({
  comment: NUMBERED.comment,
  oid: NUMBERED.oid,
  name: [8, STRING],
  timing: [9, oneOf(['before', 'after', 'instead'])],
  level: [10, oneOf(['row', 'statement'])],
  events: [11, listOf(oneOf(TRIGGER_EVENTS))],
  columns: [12, listOf(U32)],
  condition: [13, GATEWAY_EXPRESSION],
  routine: [14, U32],
  args: [15, listOf(STRING)],
  mode: [16, oneOf(TRIGGER_MODES)],
  author: [17, U32],
  oldTable: [18, STRING],
  newTable: [19, STRING],
  constraintTiming: [20, oneOf(KEY_TIMINGS)],
  isInherited: [21, BOOLEAN],
})
const INDEX_TUNING = {
  storageParameters: [22, listOf(STRING), 'note'],
  isClustered: [29, BOOLEAN],
  isReplicaIdentity: [30, BOOLEAN],
} as const
const TABLE_TUNING = recordOf<TableTuning>({
  parameters: [1, listOf(STRING)],
  isUnlogged: [2, BOOLEAN],
  replicaIdentity: [3, oneOf(['full', 'nothing', 'index'])],
  primaryKey: [4, recordOf<IndexTuning>(INDEX_TUNING)],
})
const COLUMN_TUNING = recordOf<ColumnTuning>({
  parameters: [1, listOf(STRING)],
  statistics: [2, U32],
  storage: [3, oneOf(COLUMN_STORAGES)],
  compression: [4, oneOf(COLUMN_COMPRESSIONS)],
})
const TABLE_FIELDS: TaggedFields<TableDefinition> = {
  ...NUMBERED,
  primaryKeyName: [8, STRING],
  primaryKeyComment: [9, STRING, 'note'],
  primaryKeyIndexComment: [10, STRING, 'note'],
  foreignKeys: [11, listOf(FOREIGN_KEY)],
  primaryKeyIncluded: [12, listOf(U32)],
  triggers: [13, listOf(TRIGGER)],
  defersKeys: [14, BOOLEAN],
  access: [15, ACCESS, 'note'],
  rowSecurity: [16, ROW_SECURITY],
  onCommit: [17, oneOf(['delete', 'drop'])],
  partitioning: [19, PARTITIONING],
  partitionOf: [20, PARTITION_LINK],
  tuning: [30, TABLE_TUNING],
  materialized: [23, recordOf<Materialization>({ query: [1, CONDITION], isPopulated: [2, BOOLEAN] })],
}
const COLUMN_FIELDS: TaggedFields<ColumnDefinition> = {
  ...DESCRIBED,
  generated: [8, STORED],
  identity: [9, oneOf(['always', 'by default'])],
  metric: [10, oneOf(VECTOR_METRICS)],
  domain: [
    11,
    recordOf<Omit<TypeIdentity, 'parent'>>({
      oid: [1, U32],
      arrayOid: [2, U32],
      owner: [3, U32],
      name: [4, STRING],
    }),
  ],
  hasDomainDefault: [12, BOOLEAN],
  isHidden: [13, BOOLEAN],
  trailerId: [14, U32],
  isVirtual: [15, BOOLEAN],
  dimensions: [16, U32, 'note'],
  tuning: [20, COLUMN_TUNING],
}
const INDEX_FIELDS: TaggedFields<IndexDefinition> = {
  ...NUMBERED,
  isConstraint: [8, BOOLEAN, 'note'],
  constraintComment: [9, STRING, 'note'],
  keys: [10, listOf(INDEX_KEY)],
  predicate: [11, STORED],
  included: [12, listOf(U32)],
  isHash: [13, BOOLEAN],
  operatorClasses: [15, listOf(STRING), 'note'],
  isHidden: [14, BOOLEAN],
  extractors: [20, listOf(oneOf(TOKEN_EXTRACTORS))],
  declaredMethod: [21, oneOf(['gin', 'gist', 'brin', 'hnsw', 'ivfflat', 'spgist'])],
  ...INDEX_TUNING,
  dependsOn: [23, listOf(DEPENDENCY), 'note'],
  timing: [24, oneOf(['deferrable', 'deferred', 'immediate'])],
  companionOf: [34, U32],
  isBackground: [35, BOOLEAN],
  cells: [37, TRAINED_CELLS],
  parentIndex: [26, U32],
  isNullUnique: [27, BOOLEAN],
  isExclusion: [28, BOOLEAN],
  exclusionOperators: [36, listOf(oneOf(EXCLUSION_OPERATORS))],
}
const CHECK_FIELDS: TaggedFields<CheckDefinition> = {
  ...NUMBERED,
  copyOf: [
    8,
    recordOf<DomainConstraint>({
      column: [1, U32],
      oid: [2, U32],
      name: [3, STRING],
      domain: [4, STRING],
      path: [5, STRING],
    }),
  ],
  isBound: [9, BOOLEAN],
}

export function encodeNamespace(definition: NamespaceDefinition): Buffer {
  const writer = new ByteWriter()
  writer.u8(EXTENDED_FORMAT)
  writer.u8(FORMAT)
  writer.text(definition.name)
  writer.u32(definition.revision)
  writer.u64(definition.createdMs)
  writer.u8(definition.isPlain ? 1 : 0)
  writer.list(Object.entries(definition.options), ([name, value]) => {
    writer.text(name)
    writer.text(value)
  })
  return finishWith(writer, (fields) => writeFields(fields, definition, NAMESPACE_FIELDS))
}

/** `writer` starts with EXTENDED_FORMAT, which is cut off again if `write` finds no optional field. */
function finishWith(writer: ByteWriter, write: (writer: ByteWriter) => number): Buffer {
  const fields = new ByteWriter()
  if (write(fields) === 0) return writer.finish().subarray(1)
  writer.raw(fields.finish())
  return writer.finish()
}

export function decodeNamespace(bytes: Buffer): NamespaceDefinition {
  const reader = new ByteReader(Buffer.from(bytes))
  const isExtended = bytes[0] === EXTENDED_FORMAT
  if (isExtended) reader.u8()
  const format = reader.u8()
  assert(format === FORMAT, () => `Unknown definition format ${format}`)
  const [name, revision, createdMs, isPlain] = [reader.text(), reader.u32(), reader.u64(), reader.u8() === 1]
  const options = Object.fromEntries(reader.list(() => [reader.text(), reader.text()]))
  const fields = isExtended ? readFields(reader, NAMESPACE_FIELDS) : {}
  reader.end()
  return { name, revision, createdMs, options, isPlain, ...fields }
}

/** A cache, which is safe because definitions are immutable. */
const encoded = new WeakMap<TableDefinition, Buffer>()

export function encodeTable(table: TableDefinition): Buffer {
  const known = encoded.get(table)
  if (known !== undefined) return known
  // The bytes are cached, so copy them out of the writer's oversized buffer.
  const bytes = unpooledCopy(
    table.pending === undefined ? encodeCurrent(table, true) : encodeBoth(table, table.pending),
  )
  encoded.set(table, bytes)
  return bytes
}

/** For comparing definitions: it leaves out OIDs, comments and other notes, and a pending change. */
export function encodeTableShape(table: TableDefinition): Buffer {
  const keys = foreignKeysOf(table).map(({ oid, dialect, comment, ...key }) =>
    key.parent === table.oid ? { ...key, parent: 0 } : key,
  )
  return encodeCurrent(withForeignKeys(table, keys), false)
}

function encodeBoth(table: TableDefinition, pending: TableDefinition): Buffer {
  const writer = new ByteWriter()
  writer.u8(PENDING_FORMAT)
  writer.bytes(encodeTable(withoutPending(table)))
  writer.bytes(encodeTable(pending))
  return writer.finish()
}

function encodeCurrent(table: TableDefinition, hasNotes: boolean): Buffer {
  const writer = new ByteWriter()
  writer.u8(EXTENDED_FORMAT)
  writeTable(writer, table)
  return finishWith(writer, (to) => {
    // The text of a gateway expression is its meaning, and no mere note.
    const writeStoredFields = (stored: StoredExpression): number =>
      writeFields(to, stored, STORED_FIELDS, hasNotes || stored.gateway !== undefined)
    let count = writeFields(to, table, TABLE_FIELDS, hasNotes)
    for (const column of table.columns) {
      count += writeFields(to, column, COLUMN_FIELDS, hasNotes)
      if (column.default !== null) count += writeStoredFields(column.default)
    }
    for (const index of table.indexes) count += writeFields(to, index, INDEX_FIELDS, hasNotes)
    for (const check of table.checks) {
      count += writeFields(to, check, CHECK_FIELDS, hasNotes)
      count += writeStoredFields(check.condition)
    }
    return count
  })
}

function readExtended(reader: ByteReader): TableDefinition {
  const table = readFieldsInto(reader, TABLE_FIELDS, readTable(reader, reader.u8()))
  for (const column of table.columns) {
    readFieldsInto(reader, COLUMN_FIELDS, column)
    if (column.default !== null) readFieldsInto(reader, STORED_FIELDS, column.default)
  }
  for (const index of table.indexes) readFieldsInto(reader, INDEX_FIELDS, index)
  for (const check of table.checks) {
    readFieldsInto(reader, CHECK_FIELDS, check)
    readFieldsInto(reader, STORED_FIELDS, check.condition)
  }
  return table
}

function writeTable(writer: ByteWriter, table: TableDefinition): void {
  writer.u8(isOwned(table) ? OWNED_FORMAT : FORMAT)
  writer.u32(table.id)
  writer.text(table.namespace)
  writer.text(table.name)
  writer.u32(table.version)
  writer.list(table.columns, (one) => writeColumn(writer, one))
  writer.list(table.primaryKey, (id) => writer.u32(id))
  writer.list(table.indexes, (one) => writeIndex(writer, one))
  writer.list(table.checks, (one) => writeCheck(writer, one))
  const { options } = table
  writer.text(options.storage)
  writer.u32(options.flushRows)
  writer.u32(options.flushSeconds)
  writer.u32(options.deletedRetentionHours)
  // Four bits each.
  writer.u8(
    ACCESS_LEVELS.indexOf(options.accessLevel) | (COMPRESSION_CODES.indexOf(options.compression) << 4),
  )
  writer.u64(table.floorSeq)
  writer.u64(table.createdMs)
  writer.u64(table.updatedMs)
  if (isOwned(table)) {
    writer.u8(KINDS.indexOf(table.kind))
    writer.u32(options.ttlSeconds)
    writer.u64(table.expiredSeq)
  }
}

export function decodeTable(bytes: Buffer): TableDefinition {
  // Copy the bytes, because decoded values may be views of them and are retained.
  const own = unpooledCopy(bytes)
  const reader = new ByteReader(own)
  const format = reader.u8()
  const table =
    format === PENDING_FORMAT
      ? { ...decodeTable(reader.bytes()), pending: decodeTable(reader.bytes()) }
      : format === EXTENDED_FORMAT
        ? readExtended(reader)
        : readTable(reader, format)
  reader.end()
  // The encoding is canonical: encoding the table again would give the same bytes.
  encoded.set(table, own)
  return table
}

function readTable(reader: ByteReader, format: number): TableDefinition {
  assert(format === FORMAT || format === OWNED_FORMAT, () => `Unknown definition format ${format}`)
  const shared: TableDefinition = {
    id: reader.u32(),
    namespace: reader.text(),
    name: reader.text(),
    kind: 'shared',
    version: reader.u32(),
    columns: reader.list(() => readColumn(reader)),
    primaryKey: reader.list(() => reader.u32()),
    indexes: reader.list(() => readIndex(reader)),
    checks: reader.list(() => readCheck(reader)),
    options: readOptions(reader),
    floorSeq: reader.u64(),
    expiredSeq: 0,
    createdMs: reader.u64(),
    updatedMs: reader.u64(),
  }
  return format === FORMAT ? shared : readOwned(shared, reader)
}

function readOwned(table: TableDefinition, reader: ByteReader): TableDefinition {
  const kind = must(KINDS[reader.u8()], 'kind of a table')
  const options = { ...table.options, ttlSeconds: reader.u32() }
  return { ...table, kind, options, expiredSeq: reader.u64() }
}

function readOptions(reader: ByteReader): TableOptions {
  const [storage, flushRows, flushSeconds] = [reader.text(), reader.u32(), reader.u32()]
  const [deletedRetentionHours, packed] = [reader.u32(), reader.u8()]
  const accessLevel = must(ACCESS_LEVELS[packed & 0x0f], 'access level of a table')
  const compression = must(COMPRESSION_CODES[packed >> 4], 'compression of a table')
  return { storage, flushRows, flushSeconds, deletedRetentionHours, accessLevel, compression, ttlSeconds: 0 }
}

function writeColumn(writer: ByteWriter, column: ColumnDefinition): void {
  writer.u32(column.id)
  writer.text(column.name)
  writeType(writer, column.type)
  writer.list(column.earlier, ({ type, before }) => {
    writeType(writer, type)
    writer.u32(before)
  })
  const { isNullable, maxLength, isAlwaysGenerated } = column
  const generated = isAlwaysGenerated ? ALWAYS_GENERATED : 0
  writer.u8((isNullable ? NULLABLE : 0) | (maxLength > 0 ? BOUNDED : 0) | generated)
  if (maxLength > 0) writer.u32(maxLength)
  writeStored(writer, column.default)
  writer.u32(column.addedIn)
  writeValue(writer, column.initial)
  writer.u32(column.droppedIn)
}

function readColumn(reader: ByteReader): ColumnDefinition {
  const [id, name, type] = [reader.u32(), reader.text(), readType(reader)]
  const earlier = reader.list(() => ({ type: readType(reader), before: reader.u32() }))
  const flags = reader.u8()
  return {
    id,
    name,
    type,
    earlier,
    isNullable: (flags & NULLABLE) !== 0,
    maxLength: (flags & BOUNDED) === 0 ? 0 : reader.u32(),
    isAlwaysGenerated: (flags & ALWAYS_GENERATED) !== 0,
    default: readStored(reader),
    addedIn: reader.u32(),
    initial: readValue(reader),
    droppedIn: reader.u32(),
  }
}

function writeIndex(writer: ByteWriter, index: IndexDefinition): void {
  writer.u32(index.id)
  writer.text(index.name)
  writer.list(index.columns, (id) => writer.u32(id))
  writer.u8(index.isUnique ? 1 : 0)
  writer.u8(INDEX_STATES.indexOf(index.state))
  writer.text(index.problem)
}

function readIndex(reader: ByteReader): IndexDefinition {
  return {
    id: reader.u32(),
    name: reader.text(),
    columns: reader.list(() => reader.u32()),
    isUnique: reader.u8() === 1,
    state: must(INDEX_STATES[reader.u8()], 'state of an index'),
    problem: reader.text(),
  }
}

function writeCheck(writer: ByteWriter, check: CheckDefinition): void {
  writer.text(check.name)
  writeStored(writer, check.condition)
  writer.u8(CHECK_STATES.indexOf(check.state))
  writer.text(check.problem)
}

function readCheck(reader: ByteReader): CheckDefinition {
  return {
    name: reader.text(),
    condition: must(readStored(reader), 'condition of a check'),
    state: must(CHECK_STATES[reader.u8()], 'state of a check'),
    problem: reader.text(),
  }
}

function writeStored(writer: ByteWriter, stored: StoredExpression | null): void {
  writer.u8(stored === null ? 0 : 1)
  if (stored === null) return
  writeExpression(writer, stored.expression)
  writer.list(stored.values, (one) => writeValue(writer, one))
}

function readStored(reader: ByteReader): StoredExpression | null {
  if (reader.u8() === 0) return null
  return { expression: readExpression(reader), values: reader.list(() => readValue(reader)) }
}
