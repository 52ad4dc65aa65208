/**
 * Write plan codec: encodes write plans as the arguments of a command.
 *
 *   0           the header: u8 format, u8 flags, u32 handle by which the gateway node collects rows (0: no rows),
 *               u64 wall time of NOW() in ms (0: the entry's time), the acting user
 *               Format 2, for tables whose rows have owners: then the owner of the rows that it accesses
 *               Format 3, from cluster version 10 on: the owner or '', then the results section: the memo, and for
 *               each statement an optional result query
 *               Last, each if its flag is set: u64 rules epoch, u64 schema epoch, the gateway's times as two u64
 *   1, 3, 5 …   the template of a statement; from cluster version 18 on, it may end with the checks of policies
 *   2, 4, 6 …   its inputs
 *
 * Equal templates have equal bytes, so replicas can cache their compiled form.
 */

import { assert } from '../../lib/assert.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { readExpression, writeExpression } from '../expression/codec.ts'
import type { Expression } from '../expression/expression.ts'
import type { Value } from '../types/value.ts'
import { readValue, writeValue } from '../types/value-codec.ts'
import type {
  ColumnAssignment,
  InsertedRow,
  OnConflictRule,
  WriteInputs,
  WritePlan,
  WriteTarget,
  WriteTemplate,
} from './write-plan.ts'

const FORMAT = 1
const OWNED_FORMAT = 2
const RESULTS_FORMAT = 3
/** Flags of the header. */
const KEPT = 1
const POSTGRES = 2
const RULES_EPOCH = 4
const USES_GRANTS = 8
const SCHEMA_EPOCH = 16
const BOUNDED = 32
const TIMES = 64
const KINDS = ['insert', 'update', 'delete', 'select'] as const

export interface WritePlanHeader {
  /** If false, all statements are executed and then rolled back. */
  readonly isKept: boolean
  /** P1: an update writes its rows even if they stay the same, and violations are reported as PostgreSQL does. */
  readonly isPostgres?: boolean
  /** The handle by which the gateway node collects the rows; 0 if it needs none. */
  readonly rowsFor: number
  /** 0 means the timestamp of the log entry. */
  readonly nowMs: number
  readonly user: string
  /** '' if only shared rows are accessed. */
  readonly owner: string
  /** If present, the replicas compute the results, and the reply has the format of results-reply.ts. */
  readonly results?: ResultsSection | undefined
  /** F2: that of the schema which the gateway node planned with. The default is 0. */
  readonly rulesEpoch?: number
  /** F2: grants may have authorized it, so no other epoch will do. From cluster version 17 on. */
  readonly usesGrants?: boolean
  /** F2: if present, the plans are refused once the schema has a higher epoch. From cluster version 18 on. */
  readonly schemaEpoch?: number | undefined
  /** L4: the lower row limit applies, because the gateway has another route. From cluster version 18 on. */
  readonly isBounded?: boolean
  /** From cluster version 19 on. */
  readonly times?: GatewayTimes | undefined
}

/** What the replicas cannot tell from the time of the entry, in microseconds. Either can be 0. */
export interface GatewayTimes {
  /** The last clock_timestamp() of the gateway node, which later ones must follow. */
  readonly lastTick: number
  /** statement_timestamp(), unless it equals NOW(). */
  readonly statementMicros: number
}

export interface ResultsSection {
  /** Opaque to replicas, which copy it into the reply. */
  readonly memo: Buffer
  /** For each statement its encoded result query (result-query.ts), or null. */
  readonly queries: readonly (Buffer | null)[]
}

/** Each write takes only its exact size from the buffer pool, which is slow to refill. */
const SCRATCH = Buffer.allocUnsafeSlow(4096)

export function encodeHeader(header: WritePlanHeader): Buffer {
  const writer = new ByteWriter(SCRATCH)
  const { owner, results, rulesEpoch = 0, schemaEpoch, times } = header
  const format = results !== undefined ? RESULTS_FORMAT : owner === '' ? FORMAT : OWNED_FORMAT
  writer.u8(format)
  writer.u8(
    (header.isKept ? KEPT : 0) |
      (header.isPostgres === true ? POSTGRES : 0) |
      (rulesEpoch > 0 ? RULES_EPOCH : 0) |
      (header.usesGrants === true ? USES_GRANTS : 0) |
      (schemaEpoch === undefined ? 0 : SCHEMA_EPOCH) |
      (header.isBounded === true ? BOUNDED : 0) |
      (times === undefined ? 0 : TIMES),
  )
  writer.u32(header.rowsFor)
  writer.u64(header.nowMs)
  writer.text(header.user)
  if (format !== FORMAT) writer.text(owner)
  if (results !== undefined) {
    writer.bytes(results.memo)
    writer.list(results.queries, (query) => writeOptional(writer, query, (bytes) => writer.bytes(bytes)))
  }
  if (rulesEpoch > 0) writer.u64(rulesEpoch)
  if (schemaEpoch !== undefined) writer.u64(schemaEpoch)
  if (times !== undefined) {
    writer.u64(times.lastTick)
    writer.u64(times.statementMicros)
  }
  return writer.copy()
}

/** Returns the two arguments of a statement. Throws SqlFailure. */
export function encodeWritePlan({ template, inputs }: WritePlan): readonly [Buffer, Buffer] {
  return [encodeTemplate(template), encodeInputs(inputs)]
}

export function decodeHeader(bytes: Buffer): WritePlanHeader {
  const reader = new ByteReader(bytes)
  const format = reader.u8()
  assert(format >= FORMAT && format <= RESULTS_FORMAT, () => `Unknown write plan format ${format}`)
  const flags = reader.u8()
  return {
    isKept: (flags & KEPT) !== 0,
    isPostgres: (flags & POSTGRES) !== 0,
    rowsFor: reader.u32(),
    nowMs: reader.u64(),
    user: reader.text(),
    owner: format === FORMAT ? '' : reader.text(),
    results: format === RESULTS_FORMAT ? readResults(reader) : undefined,
    rulesEpoch: (flags & RULES_EPOCH) === 0 ? 0 : reader.u64(),
    usesGrants: (flags & USES_GRANTS) !== 0,
    schemaEpoch: (flags & SCHEMA_EPOCH) === 0 ? undefined : reader.u64(),
    isBounded: (flags & BOUNDED) !== 0,
    times: (flags & TIMES) === 0 ? undefined : { lastTick: reader.u64(), statementMicros: reader.u64() },
  }
}

function readResults(reader: ByteReader): ResultsSection {
  return { memo: reader.bytes(), queries: reader.list(() => readOptional(reader, () => reader.bytes())) }
}

/** Cached plans reuse their templates, so each is encoded only once. */
const encoded = new WeakMap<WriteTemplate, Buffer>()

function encodeTemplate(template: WriteTemplate): Buffer {
  const known = encoded.get(template)
  if (known !== undefined) return known
  const bytes = Buffer.from(writeTemplate(template))
  encoded.set(template, bytes)
  return bytes
}

function writeTemplate(template: WriteTemplate): Buffer {
  const writer = new ByteWriter()
  writer.u8(KINDS.indexOf(template.kind))
  if (template.kind === 'insert') {
    writer.u32(template.table)
    writer.u32(template.version)
    writer.list(template.forms, (form) => writeAssignments(writer, form))
    writeOptional(writer, template.conflict, ({ arbiter, assignments, condition }) => {
      writer.u32(arbiter)
      writeOptional(writer, assignments, (list) => writeAssignments(writer, list))
      writeCondition(writer, condition)
    })
    writeOptional(writer, template.source, (source) => writeTarget(writer, source))
    writeOptional(writer, template.basis, ({ table, version }) => {
      writer.u32(table)
      writer.u32(version)
    })
  } else {
    writeTarget(writer, template.target)
    if (template.kind === 'update') writeAssignments(writer, template.assignments)
  }
  if ('checks' in template)
    writer.list(template.checks, ({ name, condition }) => {
      writer.text(name)
      writeExpression(writer, condition)
    })
  return writer.finish()
}

export function decodeTemplate(bytes: Buffer): WriteTemplate {
  const reader = new ByteReader(bytes)
  const template = readTemplate(reader)
  if (reader.isAtEnd) return template
  assert(template.kind === 'insert' || template.kind === 'update', 'Only new rows have checks')
  const checks = reader.list(() => ({ name: reader.text(), condition: readExpression(reader) }))
  reader.end()
  return { ...template, checks }
}

function readTemplate(reader: ByteReader): WriteTemplate {
  const kind = KINDS[reader.u8()]
  assert(kind !== undefined, 'Unknown write plan kind')
  if (kind === 'insert') {
    return {
      kind,
      table: reader.u32(),
      version: reader.u32(),
      forms: reader.list(() => readAssignments(reader)),
      conflict: readOptional(reader, () => readConflict(reader)),
      source: readOptional(reader, () => readTarget(reader)),
      basis: readOptional(reader, () => ({ table: reader.u32(), version: reader.u32() })),
    }
  }
  const target = readTarget(reader)
  return kind === 'update' ? { kind, target, assignments: readAssignments(reader) } : { kind, target }
}

function encodeInputs({ values, rows, keys, found }: WriteInputs): Buffer {
  const writer = new ByteWriter(SCRATCH)
  writeValues(writer, values)
  writer.list(rows, (row) => {
    writer.u32(row.form)
    writeValues(writer, row.values)
  })
  writer.list(keys, (key) => writer.byteString(key))
  writeOptional(writer, found, ({ seq, changes }) => {
    writer.u64(seq)
    writer.u64(changes)
  })
  return writer.copy()
}

export function decodeInputs(bytes: Buffer): WriteInputs {
  const reader = new ByteReader(bytes)
  const inputs: WriteInputs = {
    values: readValues(reader),
    rows: reader.list((): InsertedRow => ({ form: reader.u32(), values: readValues(reader) })),
    keys: reader.list(() => reader.byteString()),
    found: readOptional(reader, () => ({ seq: reader.u64(), changes: reader.u64() })),
  }
  reader.end()
  return inputs
}

function writeTarget(writer: ByteWriter, { table, version, condition }: WriteTarget): void {
  writer.u32(table)
  writer.u32(version)
  writeCondition(writer, condition)
}

function readTarget(reader: ByteReader): WriteTarget {
  return { table: reader.u32(), version: reader.u32(), condition: readCondition(reader) }
}

function readConflict(reader: ByteReader): OnConflictRule {
  return {
    arbiter: reader.u32(),
    assignments: readOptional(reader, () => readAssignments(reader)),
    condition: readCondition(reader),
  }
}

function writeAssignments(writer: ByteWriter, assignments: readonly ColumnAssignment[]): void {
  writer.list(assignments, ({ column, value }) => {
    writer.u32(column)
    writeCondition(writer, value)
  })
}

function readAssignments(reader: ByteReader): ColumnAssignment[] {
  return reader.list(() => ({ column: reader.u32(), value: readCondition(reader) }))
}

function writeCondition(writer: ByteWriter, expression: Expression | null): void {
  writeOptional(writer, expression, (one) => writeExpression(writer, one))
}

function readCondition(reader: ByteReader): Expression | null {
  return readOptional(reader, () => readExpression(reader))
}

export function writeValues(writer: ByteWriter, values: readonly Value[]): void {
  writer.list(values, (value) => writeValue(writer, value))
}

export function readValues(reader: ByteReader): Value[] {
  return reader.list(() => readValue(reader))
}

export function writeOptional<T>(writer: ByteWriter, item: T | null, write: (item: T) => void): void {
  writer.u8(item === null ? 0 : 1)
  if (item !== null) write(item)
}

export function readOptional<T>(reader: ByteReader, read: () => T): T | null {
  return reader.u8() === 0 ? null : read()
}
