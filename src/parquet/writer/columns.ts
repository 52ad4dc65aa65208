/**
 * The Parquet schema of a table: its current columns, each with its permanent id, followed by `_seq` and `_deleted`.
 * The table's non-key columns are optional, because only the key of a deleted row is known. A reader of several files
 * must take the row with the highest `_seq` for each key.
 */

import type { SchemaElement } from 'hyparquet'
import {
  type ColumnDefinition,
  DELETED_COLUMN,
  liveColumns,
  SEQ_COLUMN,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { MAX_PRECISION, powerOfTen } from '../../sql/types/decimal.ts'
import { descriptors } from '../../sql/types/descriptors.ts'
import { isNonFinite } from '../../sql/types/non-finite.ts'
import { asPostgresType } from '../../sql/types/postgres/builtin-types.ts'
import { outputText } from '../../sql/types/postgres/text-form.ts'
import { isPgvectorKind, type PlainType, type SqlType } from '../../sql/types/sql-type.ts'
import {
  DATE_INFINITY,
  DATE_MINUS_INFINITY,
  TIMESTAMP_INFINITY,
  TIMESTAMP_MINUS_INFINITY,
} from '../../sql/types/times.ts'
import type { Decimal, Integer, Value } from '../../sql/types/value.ts'

/** A value as Parquet stores it, before encoding. */
export type PhysicalValue = null | boolean | number | bigint | string | Uint8Array | readonly PhysicalValue[]

/** The key column of tables without a primary key. */
const ROW_COLUMN = 65_533
const KEY_ROW: ColumnDefinition = {
  id: ROW_COLUMN,
  name: '_row_id',
  type: { kind: 'bigint' },
  isNullable: false,
  default: null,
  addedIn: 1,
  initial: null,
  maxLength: 0,
  isAlwaysGenerated: false,
  droppedIn: 0,
  earlier: [],
}

export interface FileColumn {
  readonly id: number
  readonly name: string
  /** The column's position in the primary key, or -1. */
  readonly keyAt: number
  /** One element, or several for a list. */
  readonly elements: readonly SchemaElement[]
  readonly physical: (value: Value) => PhysicalValue
}

export function columnsOf(table: TableDefinition): readonly FileColumn[] {
  const own = withFreeNames(liveColumns(table))
  const columns = table.primaryKey.length === 0 ? [KEY_ROW, ...own] : own
  return [
    ...columns.map((column) => fileColumnOf(column, keyAt(table, column.id))),
    system(SEQ_COLUMN, '_seq', { kind: 'bigint' }),
    system(DELETED_COLUMN, '_deleted', { kind: 'boolean' }),
  ]
}

/** A column from `postgres` may have the name of a system column. In files, it gets underscores at the end. */
function withFreeNames(columns: readonly ColumnDefinition[]): readonly ColumnDefinition[] {
  const taken = new Set(columns.map(({ name }) => name))
  return columns.map((column) => {
    if (!/^_(?:seq|deleted|row_id)$/i.test(column.name)) return column
    let name = `${column.name}_`
    while (taken.has(name)) name += '_'
    return { ...column, name }
  })
}

/** The root element, followed by the elements of all columns. */
export function schemaOf(columns: readonly FileColumn[]): SchemaElement[] {
  return [{ name: 'root', num_children: columns.length }, ...columns.flatMap(({ elements }) => elements)]
}

function keyAt({ primaryKey }: TableDefinition, id: number): number {
  return id === ROW_COLUMN ? 0 : primaryKey.indexOf(id)
}

export function fileColumnOf(
  { id, name, type }: Pick<ColumnDefinition, 'id' | 'name' | 'type'>,
  keyIndex = -1,
): FileColumn {
  const { elements, physical } = physicalTypeOf(type, keyIndex >= 0)
  const repetition_type = keyIndex >= 0 ? 'REQUIRED' : 'OPTIONAL'
  const [first, ...others] = elements
  return {
    id,
    name,
    keyAt: keyIndex,
    elements: [{ name, field_id: id, repetition_type, ...first }, ...others],
    physical: (value) => (value === null ? null : physical(value)),
  }
}

function system(id: number, name: string, type: SqlType): FileColumn {
  const { elements, physical } = physicalTypeOf(type)
  return {
    id,
    name,
    keyAt: -1,
    elements: [{ name, field_id: id, repetition_type: 'REQUIRED', ...elements[0] }],
    physical: (value) => physical(value as NonNullable<Value>),
  }
}

interface PhysicalType {
  /** The first element lacks the column's name, id and repetition type. */
  readonly elements: readonly [Omit<SchemaElement, 'name'>, ...SchemaElement[]]
  readonly physical: (value: NonNullable<Value>) => PhysicalValue
}

const same = (value: NonNullable<Value>): PhysicalValue => value as PhysicalValue
const wide = (value: NonNullable<Value>): PhysicalValue => BigInt(value as Integer)
/** Parquet has no infinite times. DuckDB reads the largest integer and its negation as such. */
const micros: PhysicalType['physical'] = (value) =>
  value === TIMESTAMP_MINUS_INFINITY ? -TIMESTAMP_INFINITY : wide(value)
const days: PhysicalType['physical'] = (value) =>
  value === DATE_MINUS_INFINITY ? -DATE_INFINITY : same(value)
const TEXT: PhysicalType = { elements: [{ type: 'BYTE_ARRAY', converted_type: 'UTF8' }], physical: same }

function physicalTypeOf(type: SqlType, isKey = false): PhysicalType {
  // Lists do not nest. A column has one type, so an array with several dimensions becomes the list of its elements.
  if (type.kind === 'array')
    return listType(
      isPgvectorKind(type.element.kind) ? printedType(type.element) : physicalTypeOf(type.element),
    )
  if (type.kind === 'oid' && type.variant === 'regconfig') return printedType(type)
  switch (descriptors[type.kind].parquet) {
    case 'boolean':
      return { elements: [{ type: 'BOOLEAN' }], physical: same }
    case 'int16':
      return { elements: [{ type: 'INT32', converted_type: 'INT_16' }], physical: same }
    case 'int32':
      return { elements: [{ type: 'INT32' }], physical: same }
    case 'int64':
      return { elements: [{ type: 'INT64' }], physical: wide }
    case 'float':
      return { elements: [{ type: 'FLOAT' }], physical: (value) => Math.fround(value as number) }
    case 'double':
      return { elements: [{ type: 'DOUBLE' }], physical: same }
    case 'decimal': {
      const [precision = 0, scale = -1] = (asPostgresType(type) as PlainType).modifiers ?? []
      const fits = precision <= MAX_PRECISION && scale >= 0 && scale <= precision
      return fits ? decimalType({ kind: 'decimal', precision, scale }, isKey) : printedType(type)
    }
    case 'bytes':
      return { elements: [{ type: 'BYTE_ARRAY' }], physical: same }
    case 'timestamp': {
      const isAdjustedToUTC = type.kind === 'datetime'
      const logical_type = { type: 'TIMESTAMP', isAdjustedToUTC, unit: 'MICROS' } as const
      return { elements: [{ type: 'INT64', logical_type }], physical: micros }
    }
    case 'date':
      return { elements: [{ type: 'INT32', converted_type: 'DATE' }], physical: days }
    case 'time': {
      const logical_type = { type: 'TIME', isAdjustedToUTC: false, unit: 'MICROS' } as const
      return { elements: [{ type: 'INT64', logical_type }], physical: wide }
    }
    case 'uuid': {
      const element = {
        type: 'FIXED_LEN_BYTE_ARRAY',
        type_length: 16,
        logical_type: { type: 'UUID' },
      } as const
      return {
        elements: [element],
        physical: (value) => Buffer.from((value as string).replaceAll('-', ''), 'hex'),
      }
    }
    case 'embedding':
      return {
        elements: [
          { num_children: 1, converted_type: 'LIST' },
          { name: 'list', repetition_type: 'REPEATED', num_children: 1 },
          { name: 'element', type: 'FLOAT', repetition_type: 'REQUIRED' },
        ],
        physical: (value) => [...(value as Float32Array)],
      }
    case 'text':
      return TEXT
    default:
      return printedType(type)
  }
}

/** For a type that Parquet cannot hold exactly. */
function printedType(type: SqlType): PhysicalType {
  return { ...TEXT, physical: (value) => outputText(value, type, 'UTC') }
}

function listType({ elements: [element], physical }: PhysicalType): PhysicalType {
  return {
    elements: [
      { num_children: 1, converted_type: 'LIST' },
      { name: 'list', repetition_type: 'REPEATED', num_children: 1 },
      { name: 'element', repetition_type: 'OPTIONAL', ...element },
    ],
    physical: (value) => (value as readonly Value[]).map((item) => (item === null ? null : physical(item))),
  }
}

/** Uses the smallest physical type that holds the precision. */
function decimalType({ precision, scale }: SqlType & { kind: 'decimal' }, isKey: boolean): PhysicalType {
  const element = { converted_type: 'DECIMAL', precision, scale } as const
  // Parquet has no decimal NaN. A key cannot be NULL, so it gets the first number that is too large for the column.
  const nan = isKey ? powerOfTen(precision) : null
  const physical = (value: NonNullable<Value>): PhysicalValue =>
    isNonFinite(value as Decimal) ? nan : (value as Decimal).units
  if (precision <= 9) return { elements: [{ type: 'INT32', ...element }], physical }
  if (precision <= 18) return { elements: [{ type: 'INT64', ...element }], physical }
  return { elements: [{ type: 'FIXED_LEN_BYTE_ARRAY', type_length: 16, ...element }], physical }
}
